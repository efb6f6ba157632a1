#include "broker/coordinator/group/streams/streams_group.h"

#include <algorithm>
#include <vector>

#include "broker/coordinator/group/streams/limits.h"
#include "broker/coordinator/group/streams/records.h"

namespace penstock::coordinator {

using kafka::ErrorCode;

namespace {

constexpr std::int16_t kFirstOffsetCommitWithMemberEpoch = 9;

std::int64_t bytes_of_tasks(std::size_t count) {
  return static_cast<std::int64_t>(count) * StreamsGroup::kTaskBytes;
}

// A task that a member holds is also in the index of holders, with the member's process id.
std::int64_t bytes_of_member(const std::string& member_id, const StreamsMember& member) {
  const std::size_t held = member.assignment.assigned.size() + member.assignment.revoking.size();
  return StreamsGroup::bytes_of(member_id, member.metadata) + bytes_of_tasks(2 * held) +
         static_cast<std::int64_t>(held * member.metadata.process_id.size());
}

}  // namespace

std::shared_ptr<const ResolvedTopology> resolve_topology(const StreamsTopology& topology,
                                                         const TopicView& topics,
                                                         std::shared_ptr<const ResolvedTopology> known) {
  const auto& names = topology.required_topics();
  const std::int64_t hash = topics.metadata_hash({names.begin(), names.end()});
  if (known != nullptr && known->metadata_hash == hash) return known;
  const auto partition_count = [&](std::string_view name) -> std::optional<std::int32_t> {
    const metadata::Topic* topic = topics.find(name);
    if (topic == nullptr || topic->partitions.empty()) return std::nullopt;
    return static_cast<std::int32_t>(topic->partitions.size());
  };
  return std::make_shared<const ResolvedTopology>(
      ResolvedTopology{hash, configure_topology(topology, partition_count)});
}

StreamsGroup::StreamsGroup(std::string group_id, SharedBytes::Total& member_bytes)
    : Group(kType, std::move(group_id), member_bytes) {}

StreamsGroup::Metadata StreamsGroup::initial_metadata() {
  Metadata metadata;
  metadata.epoch = 1;
  return metadata;
}

// The member id and the instance id are also keys of indexes and timers.
std::int64_t StreamsGroup::bytes_of(const std::string& member_id, const StreamsMemberMetadata& metadata) {
  std::size_t bytes = 7 * member_id.size() + metadata.client_id.size() + metadata.client_host.size() +
                      metadata.process_id.size();
  if (metadata.instance_id) bytes += 2 * metadata.instance_id->size();
  if (metadata.rack_id) bytes += metadata.rack_id->size();
  if (metadata.user_endpoint) bytes += metadata.user_endpoint->host.size();
  for (const auto& tag : metadata.client_tags) bytes += sizeof(tag) + tag.key.size() + tag.value.size();
  return kMemberBytes + static_cast<std::int64_t>(bytes);
}

const StreamsMember* StreamsGroup::member(const std::string& member_id) const {
  const auto found = members_.find(member_id);
  return found == members_.end() ? nullptr : &found->second;
}

const std::string* StreamsGroup::static_member_id(const std::string& instance_id) const {
  const auto found = static_members_.lower_bound({instance_id, std::string()});
  return found == static_members_.end() || found->first != instance_id ? nullptr : &found->second;
}

const StreamsTasks* StreamsGroup::target(const std::string& member_id) const {
  const auto found = targets_.find(member_id);
  return found == targets_.end() ? nullptr : &found->second;
}

void StreamsGroup::set_topology(std::optional<StreamsTopology> topology) {
  if (topology_) add_member_bytes(-topology_->memory_bytes());
  topology_ = std::move(topology);
  if (topology_) add_member_bytes(topology_->memory_bytes());
  resolved_.reset();
}

StreamsMember& StreamsGroup::unindex(const std::string& member_id) {
  const auto [entry, is_new] = members_.try_emplace(member_id);
  StreamsMember& member = entry->second;
  if (is_new) return member;
  holders_.remove(member.metadata.process_id, member.assignment);
  if (member.metadata.instance_id) static_members_.erase({*member.metadata.instance_id, member_id});
  add_member_bytes(-bytes_of_member(member_id, member));
  return member;
}

void StreamsGroup::index(const std::string& member_id, const StreamsMember& member) {
  holders_.add(member.metadata.process_id, member.assignment);
  if (member.metadata.instance_id) static_members_.emplace(*member.metadata.instance_id, member_id);
  add_member_bytes(bytes_of_member(member_id, member));
}

void StreamsGroup::set_member(const std::string& member_id, StreamsMemberMetadata metadata) {
  StreamsMember& member = unindex(member_id);
  member.metadata = std::move(metadata);
  index(member_id, member);
}

void StreamsGroup::set_assignment(const std::string& member_id, TaskAssignment assignment) {
  StreamsMember& member = unindex(member_id);
  member.assignment = std::move(assignment);
  index(member_id, member);
}

void StreamsGroup::set_target(const std::string& member_id, std::optional<StreamsTasks> tasks) {
  if (const auto old = targets_.extract(member_id)) add_member_bytes(-bytes_of_tasks(old.mapped().size()));
  if (!tasks) return;
  add_member_bytes(bytes_of_tasks(tasks->size()));
  targets_.emplace(member_id, std::move(*tasks));
}

void StreamsGroup::remove_member(const std::string& member_id) {
  report_offsets(member_id, TaskOffsets(), TaskOffsets());
  unindex(member_id);
  members_.erase(member_id);
  if (members_.empty()) shutdown_requester_.reset();
}

std::shared_ptr<const ResolvedTopology> StreamsGroup::resolve(const TopicView& topics) const {
  if (resolved_ == nullptr || resolved_version_ != topics.version())
    resolved_ = resolve_topology(*topology_, topics, resolved_);
  resolved_version_ = topics.version();
  return resolved_;
}

void StreamsGroup::report_offsets(const std::string& member_id, std::optional<TaskOffsets> offsets,
                                  std::optional<TaskOffsets> end_offsets) {
  const auto found = members_.find(member_id);
  if (found == members_.end()) return;
  const auto replace = [this](TaskOffsets& kept, std::optional<TaskOffsets>& reported) {
    if (!reported) return;
    offset_count_ -= kept.size();
    if (offset_count_ + reported->size() > kTaskOffsetsPerGroupMax) reported->clear();
    offset_count_ += reported->size();
    add_member_bytes(bytes_of_tasks(reported->size()) - bytes_of_tasks(kept.size()));
    kept = std::move(*reported);
  };
  replace(found->second.task_offsets, offsets);
  replace(found->second.task_end_offsets, end_offsets);
}

void StreamsGroup::request_shutdown(const std::string& member_id) {
  if (!shutdown_requester_ && !members_.empty())
    shutdown_requester_ = member_id.substr(0, kStreamsNameBytesMax);
}

std::string_view StreamsGroup::state_name() const {
  if (members_.empty()) return "Empty";
  if (!topology_ || topology_->epoch() != metadata_.validated_topology_epoch) return "NotReady";
  const std::int32_t target_epoch = target_metadata().assignment_epoch;
  if (metadata_.epoch > target_epoch) return "Assigning";
  const bool is_stable = std::ranges::all_of(
      members_, [&](const auto& entry) { return entry.second.assignment.is_reconciled_to(target_epoch); });
  return is_stable ? "Stable" : "Reconciling";
}

ErrorCode StreamsGroup::check_commit(const Committer& committer) const {
  if (committer.epoch < 0 && members_.empty()) return ErrorCode::kNone;
  // A transactional producer need not name a member.
  if (committer.is_transactional && committer.epoch == -1 && committer.member_id.empty() &&
      !committer.instance_id)
    return ErrorCode::kNone;
  const StreamsMember* found = member(committer.member_id);
  if (found == nullptr) return ErrorCode::kUnknownMemberId;
  if (!committer.is_transactional && committer.version < kFirstOffsetCommitWithMemberEpoch)
    return ErrorCode::kUnsupportedVersion;
  return committer.epoch > found->assignment.epoch ? ErrorCode::kStaleMemberEpoch : ErrorCode::kNone;
}

// A commit with an older epoch is valid for the tasks that the member has held since that epoch (KIP-1251).
ErrorCode StreamsGroup::check_partition_commit(const Committer& committer, const std::string& topic,
                                               const base::Uuid& /*topic_id*/, std::int32_t partition) const {
  const StreamsMember* found = member(committer.member_id);
  if (found == nullptr || committer.epoch == found->assignment.epoch) return ErrorCode::kNone;
  const StreamsTopology::Subtopology* consumer = topology_ ? topology_->consumer_of(topic) : nullptr;
  if (consumer == nullptr) return ErrorCode::kStaleMemberEpoch;
  for (const StreamsTasks* tasks : {&found->assignment.assigned, &found->assignment.revoking}) {
    const auto task = tasks->find({TaskRole::kActive, consumer->subtopology_id, partition});
    if (task != tasks->end() && committer.epoch >= task->second) return ErrorCode::kNone;
  }
  return ErrorCode::kStaleMemberEpoch;
}

ErrorCode StreamsGroup::check_offset_fetch(const std::optional<std::string>& member_id,
                                           std::int32_t epoch) const {
  if (!member_id && epoch < 0) return ErrorCode::kNone;
  const StreamsMember* found = member_id ? member(*member_id) : nullptr;
  if (found == nullptr) return ErrorCode::kUnknownMemberId;
  return epoch == found->assignment.epoch ? ErrorCode::kNone : ErrorCode::kStaleMemberEpoch;
}

// Without a topology, nothing proves that the members do not use the topic.
bool StreamsGroup::is_subscribed_to(const std::string& topic) const {
  return !members_.empty() && (!topology_ || topology_->consumer_of(topic) != nullptr);
}

// The removal of the last member raises the group epoch, so that record shows when the group became empty.
std::int64_t StreamsGroup::retention_start_ms(std::int64_t commit_ms) const {
  return is_empty() ? std::max(commit_ms, metadata_written_ms_) : commit_ms;
}

void StreamsGroup::add_tombstones(RecordList& records) const {
  StreamsRecords out(group_id(), records);
  for (const auto& [member_id, tasks] : targets_) {
    if (!members_.contains(member_id)) out.delete_member(member_id);
  }
  for (const auto& [member_id, member] : members_) out.delete_member(member_id);
  out.delete_group();
}

void StreamsGroup::add_records(RecordList& records) const {
  StreamsRecords out(group_id(), records);
  for (const auto& [member_id, member] : members_) out.put_member(member_id, member.metadata);
  if (topology_) out.put_topology(*topology_);
  out.put_group(metadata_);
  for (const auto& [member_id, tasks] : targets_) out.put_target(member_id, tasks);
  if (target_metadata_)
    out.put_target_epoch(target_metadata_->assignment_epoch, target_metadata_->assignment_timestamp);
  for (const auto& [member_id, member] : members_) {
    if (member.assignment != TaskAssignment()) out.put_assignment(member_id, member.assignment);
  }
}

}  // namespace penstock::coordinator
