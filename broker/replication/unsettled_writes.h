// The writes that were still waiting when this broker was replaced as their leader, and whose retry would
// duplicate their records. Each is answered once the new leader has shown whether its records survived.
//
// OffsetForLeaderEpoch shows how much of an epoch the new leader has, and ListOffsets shows its log start and
// high watermark. All name the new leader's epoch, so they describe the same log. A write that survived
// succeeds, one that did not gets NOT_LEADER_OR_FOLLOWER, and one whose fate is unknown gets
// REQUEST_TIMED_OUT.
//
// It is a deterministic core. SurvivalChecker sends its requests.
//
// Threads: It belongs to the partitions' reactor.
// Bounds: It has only requests that were already waiting, and their timeouts still apply. A partition whose
// new leader gives no usable response for kSilenceMax is given up.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/clock.h"
#include "broker/replication/commit_waiter.h"
#include "broker/replication/types.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/messages/offset_for_leader_epoch_request.h"
#include "kafka/messages/offset_for_leader_epoch_response.h"

namespace penstock::replication {

class UnsettledWrites {
 public:
  static constexpr base::Duration kSilenceMax = base::seconds(3);

  // One exchange with a leader, about all of its partitions.
  struct Round {
    struct Question {
      PartitionKey key;
      kafka::LeaderEpoch leader_epoch;
      kafka::LeaderEpoch record_epoch;
    };
    std::map<std::pair<std::string, std::int32_t>, Question> questions;  // The key has the topic's name.
    kafka::OffsetForLeaderEpochRequest epoch_ends;
    kafka::ListOffsetsRequest log_starts;
    kafka::ListOffsetsRequest high_watermarks;
  };
  // The requests are sent in this order. The response to one that has failed is empty.
  struct Responses {
    kafka::OffsetForLeaderEpochResponse epoch_ends{};
    kafka::ListOffsetsResponse log_starts{};
    kafka::ListOffsetsResponse high_watermarks{};
  };

  // `ask` is called with each leader for which there is new work. It must not call back at once.
  explicit UnsettledWrites(std::function<void(kafka::NodeId)> ask) : ask_(std::move(ask)) {}
  ~UnsettledWrites() { give_up(); }
  UnsettledWrites(const UnsettledWrites&) = delete;
  UnsettledWrites& operator=(const UnsettledWrites&) = delete;

  // Takes the waiter over. Call set_leader() afterwards. REQUIRES: it has a record_epoch.
  void add(const PartitionKey& key, std::string_view topic, CommitWaiter& waiter);
  // Notes the partition's current leader. It does nothing if no write waits for that partition.
  void set_leader(const PartitionKey& key, kafka::NodeId leader, kafka::LeaderEpoch epoch);

  // Returns nullopt if no write waits for that leader.
  std::optional<Round> begin_round(kafka::NodeId leader, kafka::NodeId self, base::MonoTime now);
  void end_round(const Round& round, const Responses& responses, base::MonoTime now);
  void give_up();

 private:
  struct Entry {
    std::string topic;
    kafka::NodeId leader = kafka::kNoNode;
    kafka::LeaderEpoch leader_epoch = kafka::kNoLeaderEpoch;
    std::optional<base::MonoTime> give_up_at;
    CommitWaiters waiters;
  };

  const std::function<void(kafka::NodeId)> ask_;
  std::map<PartitionKey, Entry> entries_;
};

}  // namespace penstock::replication
