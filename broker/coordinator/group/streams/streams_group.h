// The state of one streams group (KIP-1071). The set_ and remove_ methods are for replay only. They accept
// records in any order that compaction can leave them in.
//
// Lifetime: owned by a GroupTable. Threads: the shard's reactor.
// Bounds: the topology, members and tasks count toward GroupTable::kMemberBytesMax.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "broker/coordinator/group/common/group.h"
#include "broker/coordinator/group/common/topic_view.h"
#include "broker/coordinator/group/streams/configured_topology.h"
#include "broker/coordinator/group/streams/member.h"
#include "kafka/messages/streams_group_metadata_value.h"
#include "kafka/messages/streams_group_target_assignment_metadata_value.h"

namespace penstock::coordinator {

// A topology, applied to the topics that have `metadata_hash`.
struct ResolvedTopology {
  std::int64_t metadata_hash = 0;
  std::expected<ConfiguredTopology, std::string> configured;
};

// Returns `known` if the topology's topics have not changed since it was resolved. `known` may be null.
std::shared_ptr<const ResolvedTopology> resolve_topology(const StreamsTopology& topology,
                                                         const TopicView& topics,
                                                         std::shared_ptr<const ResolvedTopology> known);

class StreamsGroup final : public Group {
 public:
  static constexpr GroupType kType = GroupType::kStreams;
  // These estimate the memory of a member without its strings, and of one task in one set.
  static constexpr std::int64_t kMemberBytes = 1'024;
  static constexpr std::int64_t kTaskBytes = 160;
  using Metadata = kafka::StreamsGroupMetadataValue;
  using TargetMetadata = kafka::StreamsGroupTargetAssignmentMetadataValue;

  StreamsGroup(std::string group_id, SharedBytes::Total& member_bytes);

  // A group starts at epoch 1 with an empty target, so its first member joins at epoch 2.
  static Metadata initial_metadata();
  static std::int64_t bytes_of(const std::string& member_id, const StreamsMemberMetadata& metadata);

  const Metadata& metadata() const { return metadata_; }
  TargetMetadata target_metadata() const { return target_metadata_.value_or(TargetMetadata{1, 0}); }
  const StreamsTopology* topology() const { return topology_ ? &*topology_ : nullptr; }
  const std::map<std::string, StreamsMember>& members() const { return members_; }
  const TaskHolders& holders() const { return holders_; }
  // These return null if there is none.
  const StreamsMember* member(const std::string& member_id) const;
  const std::string* static_member_id(const std::string& instance_id) const;
  const StreamsTasks* target(const std::string& member_id) const;

  void set_metadata(Metadata metadata, std::int64_t written_ms) {
    metadata_ = std::move(metadata);
    metadata_written_ms_ = written_ms;
  }
  void set_target_metadata(std::optional<TargetMetadata> metadata) { target_metadata_ = metadata; }
  void set_topology(std::optional<StreamsTopology> topology);
  void set_member(const std::string& member_id, StreamsMemberMetadata metadata);
  void set_assignment(const std::string& member_id, TaskAssignment assignment);
  void set_target(const std::string& member_id, std::optional<StreamsTasks> tasks);
  void remove_member(const std::string& member_id);

  // The state from here to the overrides is not stored, and starts afresh with each coordinator.

  // Returns the topology as it applies to these topics. It is computed again only when they have changed.
  // REQUIRES: topology() is not null.
  std::shared_ptr<const ResolvedTopology> resolve(const TopicView& topics) const;
  // Replaces the offsets that are given. Beyond kTaskOffsetsPerGroupMax, it forgets the member's instead.
  void report_offsets(const std::string& member_id, std::optional<TaskOffsets> offsets,
                      std::optional<TaskOffsets> end_offsets);
  // The first request is kept until the group is empty.
  void request_shutdown(const std::string& member_id);
  const std::optional<std::string>& shutdown_requester() const { return shutdown_requester_; }
  std::int32_t endpoint_epoch() const { return endpoint_epoch_; }
  void advance_endpoint_epoch() { endpoint_epoch_ = endpoint_epoch_ % INT32_MAX + 1; }

  std::string_view state_name() const override;
  std::string_view protocol_type_name() const override { return "streams"; }
  std::size_t member_count() const override { return members_.size(); }
  kafka::ErrorCode check_commit(const Committer& committer) const override;
  kafka::ErrorCode check_partition_commit(const Committer& committer, const std::string& topic,
                                          const base::Uuid& topic_id, std::int32_t partition) const override;
  kafka::ErrorCode check_offset_fetch(const std::optional<std::string>& member_id,
                                      std::int32_t epoch) const override;
  bool is_subscribed_to(const std::string& topic) const override;
  std::int64_t retention_start_ms(std::int64_t commit_ms) const override;
  void add_tombstones(RecordList& records) const override;
  void add_records(RecordList& records) const override;

 private:
  // A member is taken out of the indexes and the byte count before it changes, and put back afterwards.
  StreamsMember& unindex(const std::string& member_id);
  void index(const std::string& member_id, const StreamsMember& member);

  Metadata metadata_ = initial_metadata();
  std::int64_t metadata_written_ms_ = 0;
  std::optional<TargetMetadata> target_metadata_;
  std::optional<StreamsTopology> topology_;
  std::map<std::string, StreamsMember> members_;
  std::map<std::string, StreamsTasks> targets_;
  // While a compacted log is loaded, two members can appear to have one instance id.
  std::set<std::pair<std::string, std::string>> static_members_;  // An instance id, then a member id.
  TaskHolders holders_;

  mutable std::shared_ptr<const ResolvedTopology> resolved_;
  mutable std::int64_t resolved_version_ = -1;
  std::size_t offset_count_ = 0;
  std::optional<std::string> shutdown_requester_;
  std::int32_t endpoint_epoch_ = 0;
};

}  // namespace penstock::coordinator
