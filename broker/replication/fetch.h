// A fetch from many partitions on several reactors, with its long poll.
//
// Each reactor gets one FetchShare, made, read and dropped there. A parked fetch is an element in the list of
// each of its partitions and a timer; it costs nothing until one of them changes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/completion.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "broker/replication/idle_partitions.h"
#include "broker/replication/partition.h"
#include "broker/replication/quota_turn.h"
#include "broker/replication/types.h"

namespace penstock::replication {

class PartitionSet;
class ReplicaManager;

// One partition of a Fetch request.
struct FetchItem {
  PartitionKey key;
  ReadRequest request;
  FollowerFetch follower;  // The replica that fetches; none for a consumer.
  // With readers at followers (KIP-392), what the follower was told last: news of it is worth an answer. Else
  // none.
  kafka::Offset known_high_watermark = kafka::kNoOffset;
  std::string rack;  // Of a consumer that a nearer replica may serve (KIP-392); else empty.
};

struct FetchOutcome {
  ReadOutcome read;
  // Who leads, for a reader that asked the wrong broker or with an old epoch.
  kafka::NodeId leader = kafka::kNoNode;
  kafka::LeaderEpoch leader_epoch = kafka::kNoLeaderEpoch;
  std::int32_t bytes_max = 0;  // This was the limit of the read.
  bool has_high_watermark_news = false;
  // A follower's outcome can change unannounced, when the high watermark advances or the throttle ends.
  bool is_provisional = false;
  bool has_more = false;  // Of a disk that is slow. Not to be waited for: the reader asks again.
  // The records are being downloaded from remote storage. The partition announces when they are ready.
  bool is_downloading = false;
  // The leader's replication throttle withholds records until this time.
  base::MonoTime throttled_until = base::MonoTime::max();
  ReplicationThrottle* charged = nullptr;  // The records count against this throttle.
  ReplicationThrottle::Traffic traffic = ReplicationThrottle::Traffic::kInSync;
};

struct FetchPlan {
  std::vector<FetchItem> items;
  std::int64_t bytes_max = 0;  // Of all records together; the first batch may exceed it.
  std::int64_t bytes_min = 0;
  base::MonoTime deadline{};  // Before it, less than bytes_min is not answered, unless something is wrong.
  // These partitions of the session are not among the items. When some change, `take_woken` returns their
  // items, whose outcomes follow those of `items`. The fetch ends when `idle` is closed. Both may be null.
  std::shared_ptr<IdlePartitions> idle{};
  std::function<std::vector<FetchItem>()> take_woken{};
  aio::CancelToken interrupted{};  // It ends the wait, as the deadline does.
};

// Returns whether a rack-aware consumer has to leave this follower and return to the leader.
bool is_stale_follower(const PartitionSet& set, const Partition& partition, const ReadRequest& request);

// The part of a fetch that one reactor serves.
//
// Threads: that reactor.
// Lifetime: shared with its own posts; close() before the last handle goes.
class FetchShare : public std::enable_shared_from_this<FetchShare> {
 public:
  // Called on this reactor, from the reactor's loop, with the bytes that became readable since the last call:
  // as many as are wanted, or when something else has changed.
  using OnChange = std::function<void(std::int64_t bytes)>;

  FetchShare(PartitionSet& set, std::vector<FetchItem> items, OnChange on_change);

  // Appends items for the next read. REQUIRES: no read is under way.
  void add(std::vector<FetchItem> items);
  // Reads every item in order within `bytes_max`. With `is_armed` changes after it are announced.
  // Waits only for cold data.
  aio::Task<std::vector<FetchOutcome>> read(std::int64_t bytes_max, bool is_armed);
  // Fewer bytes than these are only counted from now on. Every read makes it one again.
  void want(std::int64_t bytes);
  // Nothing is announced any more.
  void close();

 private:
  struct Watch final : ChangeWaiter {
    void on_change(std::int64_t bytes, bool must_answer) override { share->changed(bytes, must_answer); }
    FetchShare* share = nullptr;
  };

  void changed(std::int64_t bytes, bool must_answer);
  void announce_if_enough();
  void arm();
  // In the order of the items.
  struct Budget {
    std::int64_t bytes_left = 0;
    bool has_records = false;  // The first batch may exceed it.
  };
  FetchOutcome read_item(std::size_t i, Budget& budget);
  void read_remote(Partition& partition, FetchOutcome& outcome);
  // Reads on the blocking pool what is not in memory. An outcome stays cold if its log changed meanwhile.
  aio::Task<> read_cold(std::vector<FetchOutcome>& outcomes, Budget& budget);
  void note_follower(Partition& partition, std::size_t i, FetchOutcome& outcome);
  void spend_quota(const Partition& partition, const FetchItem& item, FetchOutcome& outcome);
  bool is_throttled(const Partition& partition, const FetchItem& item) const;
  // Returns whether the throttle withholds the outcome's records now, and notes until when.
  bool withhold(FetchOutcome& outcome);

  PartitionSet& set_;
  std::vector<FetchItem> items_;
  OnChange on_change_;
  std::unique_ptr<Watch[]> watches_;  // One per item, made when first armed.
  QuotaTurn throttle_turn_;
  std::int64_t changed_bytes_ = 0;
  std::int64_t wanted_bytes_ = 1;
  bool is_change_posted_ = false;
  std::size_t noted_items_ = 0;  // A fetch reports the follower's position once for each item.
  bool is_closed_ = false;
};

// The whole fetch. Resumes with an outcome per item when bytes_min is there, an item has an error or a
// diverging epoch, the deadline has come, or the reader has gone.
// Threads: `home`, which the caller runs on.
aio::Task<std::vector<FetchOutcome>> fetch(ReplicaManager& replicas, aio::Reactor& home, FetchPlan plan,
                                           aio::CancelToken disconnected);

}  // namespace penstock::replication
