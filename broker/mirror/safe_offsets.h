// Finds the latest offsets of the source's groups that a failover may resume from. A group's offset says that
// the output for all earlier input has been written, to any topic. It is therefore safe only once this
// cluster has every record that the source had when the offset was read, and the outcome of every
// transaction.
//
// Threads: a value.
// Bounds: It keeps two sets of the groups' offsets, and one of the partitions' end offsets.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/mirror/topic_offsets.h"
#include "broker/peers/group_commits.h"

namespace penstock::mirror {

class SafeOffsets {
 public:
  using Topics = std::map<std::string, TopicOffsets>;
  using Position = peers::GroupOffsets::Position;

  // Returns whether this cluster has all that the source had when these offsets were read.
  static bool is_caught_up(const TopicOffsets& topic);

  // `topics` are those that the groups wait for. REQUIRES: `groups` were read before them.
  void observe(const std::vector<peers::GroupOffsets>& groups, const Topics& topics);
  // Returns null if no offset is known to be safe.
  const Position* find(const std::string& group, const std::pair<std::string, std::int32_t>& partition) const;
  // Returns the topics that have held back the groups for 60 observations without any progress.
  std::vector<std::string> stuck_topics() const;

 private:
  using Groups = std::map<std::string, decltype(peers::GroupOffsets::offsets)>;
  struct Candidate {
    Groups groups;
    Topics topics;
  };

  struct Wait {
    std::vector<std::int64_t> stable_offsets{};  // These are of the partitions that are awaited.
    int observations = 0;
  };

  void track_waits(const Topics& topics);
  static void follow_rewinds(Groups& earlier, const Groups& latest);
  bool has_reached_candidate(const Topics& topics);

  Groups safe_;
  std::map<std::string, Wait> waits_;  // The keys are the topics that have not caught up.
  // It is not replaced until it has been reached, so that a copy that is always behind still advances.
  std::optional<Candidate> candidate_;
};

}  // namespace penstock::mirror
