// Decides which transactions a restore as of a time commits, so that each is whole in all partitions or in
// none. It uses only the markers, whose timestamps brokers assign. ADR 0039 gives the reasons.
//
// Give it the commit markers of all partitions, call finish(), and then call includes().
//
// Threads: one at a time.
// Bounds: It has an entry for each producer with a commit after the time or up to 15 minutes before it, and
// up to 100,000 markers within a second of it.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <vector>

#include "kafka/backup/history.h"

namespace penstock::backup {

class TransactionCut {
 public:
  explicit TransactionCut(std::int64_t until_ms) : until_ms_(until_ms) {}

  std::int64_t until_ms() const { return until_ms_; }

  // `partition` is any number that identifies it. `follows_late` says that the partition has an earlier
  // marker of this producer that is after the time, which happens if its coordinator moves to a slower clock.
  void add(std::size_t partition, const CommitMarker& marker, bool follows_late);
  // Adds what another cut with the same time was given.
  void merge(const TransactionCut& other);
  void finish();

  // It also decides on a commit without a producer, by its time alone.
  bool includes(const CommitMarker& marker) const;
  // Counts the producers that lose a transaction although it has a marker at or before the time.
  std::int64_t producers_cut_early() const;
  // Counts the producers whose markers do not show where one transaction ends and the next begins.
  std::int64_t producers_in_doubt() const { return producers_in_doubt_; }

 private:
  // This orders the transactions of one producer.
  struct Rank {
    std::int64_t epoch = 0;
    std::int64_t time_ms = 0;
    friend auto operator<=>(const Rank&, const Rank&) = default;
  };
  struct NearMarker {
    Rank rank;
    std::size_t partition = 0;
    friend auto operator<=>(const NearMarker&, const NearMarker&) = default;
  };
  struct Producer {
    Rank first_excluded{INT64_MAX, INT64_MAX};
    Rank last_early{INT64_MIN, INT64_MIN};
    std::vector<NearMarker> near{};  // These have no epoch of their own, and are close to the time.
  };

  void move_to_boundary(Producer& producer);

  std::int64_t until_ms_;
  std::map<std::int64_t, Producer> producers_;
  std::size_t near_count_ = 0;
  std::int64_t producers_in_doubt_ = 0;
};

}  // namespace penstock::backup
