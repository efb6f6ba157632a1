// Collects what a plan cannot achieve, and words it for users. It is internal to the planner.
//
// Lifetime: a Notes refers to its placement, which must outlive it.
// Threads: one thread.
// Bounds: there is one note for each kind and goal, and a message names at most ten brokers.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "operator/rebalance/planner/placement.h"
#include "operator/rebalance/planner/traffic_map.h"

namespace penstock::planner {

// What has kept count balancing from some moves.
struct CountObstacles {
  bool lacked_space = false;
  bool is_cut_short = false;
  bool is_kept_for_traffic = false;
};

class Notes {
 public:
  explicit Notes(const Placement& placement) : placement_(placement) {}

  void add(NoteKind kind, Goal goal, const PlacedPartition& partition);
  void add_broker(NoteKind kind, Goal goal, int broker);

  // Explains why the counts of replicas or preferred leaders still differ by more than one, if they do.
  void explain_imbalance(const CountObstacles& obstacles, std::span<const int> leaders);
  // Names the brokers that stay hot. `is_withheld` says that a remedy exists, but is not allowed yet.
  HotSpots explain_traffic(const TrafficMap& traffic, bool is_withheld);
  // `gap` must outlive this object. If `pauses_counts`, a second note says whether uneven counts are waiting.
  void explain_unknown_traffic(std::string_view gap, bool pauses_counts, std::span<const int> leaders);

  // Drops the notes that the next round adds again if they still apply.
  void start_round();

  // Returns the notes with their messages, most urgent goal first.
  std::vector<Note> finish();

 private:
  Note& note_for(NoteKind kind, Goal goal);
  bool are_racks_even() const;
  bool are_replicas_even() const;
  bool are_leaders_even(std::span<const int> leaders) const;

  const Placement& placement_;
  std::vector<Note> notes_;
  std::string_view traffic_gap_;
};

}  // namespace penstock::planner
