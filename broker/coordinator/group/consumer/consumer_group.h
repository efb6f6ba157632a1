// ConsumerGroup is the stored state of a group that uses the consumer rebalance protocol (KIP-848).
//
// The group epoch rises whenever members, subscriptions or topics change. The coordinator then computes a
// target assignment, and the assignment epoch follows. Each member moves to its target in its own heartbeats,
// and receives a partition only after the previous owner has released it.
//
// Lifetime: owned by a GroupTable. Threads: the shard's reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "base/clock.h"
#include "broker/coordinator/group/common/group.h"
#include "broker/coordinator/group/consumer/consumer_member.h"
#include "broker/coordinator/group/consumer/subscriptions.h"

namespace penstock::coordinator {

class ConsumerGroup final : public Group {
 public:
  static constexpr GroupType kType = GroupType::kConsumer;
  using Members = std::map<std::string, ConsumerMember, std::less<>>;

  struct Epochs {
    std::int32_t group = 1;
    std::int64_t metadata_hash = 0;  // This is the hash of the subscribed topics in that epoch.
    std::int64_t changed_at_ms = 0;  // This is the timestamp of the group epoch's record.
    std::int32_t assignment = 1;
    std::int64_t assigned_at_ms = 0;  // It is 0 if the next assignment need not wait.
  };

  // This state is not stored, and only saves work.
  struct Pacing {
    std::optional<std::int64_t> hashed_version;  // The metadata hash was checked against this image.
    base::MonoTime next_resolution{};            // No regular expression is resolved before this time.
    base::MonoTime next_assignment{};            // This delays the retry of an oversized assignment.
  };

  ConsumerGroup(std::string group_id, SharedBytes::Total& member_bytes)
      : Group(kType, std::move(group_id), member_bytes) {}

  std::string_view state_name() const override;
  std::string_view protocol_type_name() const override { return "consumer"; }
  std::size_t member_count() const override { return members_.size(); }
  kafka::ErrorCode check_commit(const Committer& committer) const override;
  kafka::ErrorCode check_partition_commit(const Committer& committer, const std::string& topic,
                                          const base::Uuid& topic_id, std::int32_t partition) const override;
  kafka::ErrorCode check_offset_fetch(const std::optional<std::string>& member_id,
                                      std::int32_t epoch) const override;
  bool is_subscribed_to(const std::string& topic) const override { return subscriptions_.includes(topic); }
  bool can_expire_offsets() const override { return !subscriptions_.has_unresolved_regex(); }
  std::int64_t retention_start_ms(std::int64_t commit_ms) const override;
  void add_tombstones(RecordList& records) const override;
  void add_records(RecordList& records) const override;

  const Epochs& epochs() const { return epochs_; }
  std::int32_t next_epoch() const { return epochs_.group == INT32_MAX ? INT32_MAX : epochs_.group + 1; }
  // Returns whether every member has reached the target assignment of the current group epoch.
  bool is_stable() const;
  const Members& members() const { return members_; }
  const ConsumerMember* find_member(std::string_view member_id) const;
  const ConsumerMember* find_static_member(const std::optional<std::string>& instance_id) const;
  const ConsumerSubscriptions& subscriptions() const { return subscriptions_; }
  // Returns whether some member is assigned the partition, or has yet to revoke it.
  bool is_owned(const TopicIdPartition& id) const { return owners_.contains(id); }
  std::size_t classic_member_count() const { return classic_member_count_; }
  bool do_classic_members_support(std::string_view protocol) const;
  bool has_partition_metadata_record() const { return has_partition_metadata_record_; }
  Pacing& pacing() { return pacing_; }

  // Only replay calls these on a group that is in the table. Setting a part of a member creates the member.
  void set_epochs(const Epochs& epochs) { epochs_ = epochs; }
  void set_metadata(const std::string& member_id, ConsumerMetadata metadata);
  void set_target(const std::string& member_id, std::optional<Assignment> target);
  void set_current(const std::string& member_id, CurrentAssignment current);
  void remove_member(const std::string& member_id);
  void set_resolved(const std::string& regex, std::optional<ResolvedRegex> resolved);
  void set_has_partition_metadata_record(bool has_record) { has_partition_metadata_record_ = has_record; }

 private:
  struct PartitionHash {
    std::size_t operator()(const TopicIdPartition& id) const {
      return std::hash<base::Uuid>()(id.topic_id) + static_cast<std::size_t>(id.partition);
    }
  };

  ConsumerMember& find_or_add(const std::string& member_id);
  void index_metadata(const ConsumerMember& member, int by);
  void index_partitions(const CurrentAssignment& current, int by);

  Epochs epochs_;
  Members members_;
  ConsumerSubscriptions subscriptions_;
  std::map<std::string, std::string, std::less<>> static_members_;  // This maps instance IDs to member IDs.
  // A partition can have two owners for a moment while a compacted log is replayed, so owners are counted.
  std::unordered_map<TopicIdPartition, int, PartitionHash> owners_;
  std::size_t classic_member_count_ = 0;
  NameCounts classic_protocols_;
  bool has_partition_metadata_record_ = false;
  Pacing pacing_;
};

}  // namespace penstock::coordinator
