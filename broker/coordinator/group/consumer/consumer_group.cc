#include "broker/coordinator/group/consumer/consumer_group.h"

#include <algorithm>
#include <memory>
#include <set>

#include "broker/coordinator/group/consumer/consumer_records.h"

namespace penstock::coordinator {

using kafka::ErrorCode;

namespace {

// Earlier versions of OffsetCommit cannot report STALE_MEMBER_EPOCH.
constexpr std::int16_t kFirstCommitWithMemberEpoch = 9;

ErrorCode stale_epoch_error(const ConsumerMember& member) {
  return member.is_classic() ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch;
}

// Admin clients, consumers with a manual assignment and producers from before KIP-447 name no member.
bool is_commit_without_member(const Committer& committer, bool is_group_empty) {
  if (committer.epoch < 0 && is_group_empty) return true;
  return committer.is_transactional && committer.epoch == -1 && committer.member_id.empty() &&
         !committer.instance_id;
}

std::int64_t resolved_regex_bytes(const ResolvedRegex* resolved) {
  constexpr std::size_t kTopicOverhead = 128;
  if (resolved == nullptr) return 0;
  std::size_t bytes = 0;
  for (const std::string& topic : resolved->topics) bytes += kTopicOverhead + topic.size();
  return static_cast<std::int64_t>(bytes);
}

}  // namespace

bool ConsumerGroup::is_stable() const {
  return epochs_.group <= epochs_.assignment && std::ranges::all_of(members_, [this](const auto& entry) {
           return entry.second.current.is_reconciled_to(epochs_.assignment);
         });
}

std::string_view ConsumerGroup::state_name() const {
  if (members_.empty()) return "Empty";
  if (epochs_.group > epochs_.assignment) return "Assigning";
  return is_stable() ? "Stable" : "Reconciling";
}

const ConsumerMember* ConsumerGroup::find_member(std::string_view member_id) const {
  const auto found = members_.find(member_id);
  return found == members_.end() ? nullptr : &found->second;
}

const ConsumerMember* ConsumerGroup::find_static_member(const std::optional<std::string>& instance_id) const {
  if (!instance_id) return nullptr;
  const auto found = static_members_.find(*instance_id);
  return found == static_members_.end() ? nullptr : find_member(found->second);
}

bool ConsumerGroup::do_classic_members_support(std::string_view protocol) const {
  const auto found = classic_protocols_.find(protocol);
  return (found == classic_protocols_.end() ? 0 : found->second) == classic_member_count_;
}

ErrorCode ConsumerGroup::check_commit(const Committer& committer) const {
  if (is_commit_without_member(committer, is_empty())) return ErrorCode::kNone;
  const ConsumerMember* member = find_member(committer.member_id);
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  if (!committer.is_transactional && !member->is_classic() && committer.version < kFirstCommitWithMemberEpoch)
    return ErrorCode::kUnsupportedVersion;
  return committer.epoch > member->current.epoch ? stale_epoch_error(*member) : ErrorCode::kNone;
}

// A commit with an older epoch is valid if the member has owned the partition ever since (KIP-1251).
ErrorCode ConsumerGroup::check_partition_commit(const Committer& committer, const std::string&,
                                                const base::Uuid& topic_id, std::int32_t partition) const {
  const ConsumerMember* member = find_member(committer.member_id);
  if (member == nullptr || is_commit_without_member(committer, is_empty())) return ErrorCode::kNone;
  if (committer.epoch == member->current.epoch) return ErrorCode::kNone;
  const OwnedPartition* owned = find_owned(member->current.assigned, {topic_id, partition});
  if (owned == nullptr) owned = find_owned(member->current.revoking, {topic_id, partition});
  return owned != nullptr && committer.epoch >= owned->epoch ? ErrorCode::kNone : stale_epoch_error(*member);
}

ErrorCode ConsumerGroup::check_offset_fetch(const std::optional<std::string>& member_id,
                                            std::int32_t epoch) const {
  if (!member_id && epoch < 0) return ErrorCode::kNone;
  const ConsumerMember* member = member_id ? find_member(*member_id) : nullptr;
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  return epoch == member->current.epoch ? ErrorCode::kNone : stale_epoch_error(*member);
}

// The removal of the last member raises the group epoch, so that record shows when the group became empty.
std::int64_t ConsumerGroup::retention_start_ms(std::int64_t commit_ms) const {
  return is_empty() ? std::max(commit_ms, epochs_.changed_at_ms) : commit_ms;
}

void ConsumerGroup::add_tombstones(RecordList& list) const {
  ConsumerRecords records(group_id(), list);
  for (const auto& [id, member] : members_) records.delete_current(id);
  for (const auto& [id, member] : members_) records.delete_target(id);
  records.delete_assignment_epoch();
  for (const auto& [id, member] : members_) records.delete_metadata(id);
  for (const auto& [regex, resolved] : subscriptions_.resolved()) records.delete_regex(regex);
  records.delete_partition_metadata();
  records.delete_epoch();
}

void ConsumerGroup::add_records(RecordList& list) const {
  ConsumerRecords records(group_id(), list);
  for (const auto& [id, member] : members_) records.set_metadata(id, member.metadata);
  for (const auto& [regex, resolved] : subscriptions_.resolved()) records.set_regex(regex, *resolved);
  records.set_epoch(epochs_.group, epochs_.metadata_hash);
  for (const auto& [id, member] : members_)
    if (member.target) records.set_target(id, *member.target);
  records.set_assignment_epoch(epochs_.assignment, epochs_.assigned_at_ms);
  for (const auto& [id, member] : members_) records.set_current(id, member.current);
}

ConsumerMember& ConsumerGroup::find_or_add(const std::string& member_id) {
  const auto [entry, is_new] = members_.try_emplace(member_id);
  if (is_new) {
    entry->second.id = member_id;
    index_metadata(entry->second, 1);
  }
  return entry->second;
}

void ConsumerGroup::index_metadata(const ConsumerMember& member, int by) {
  const ConsumerMetadata& metadata = member.metadata;
  add_member_bytes(by * consumer_member_bytes(member.id, metadata));
  if (by > 0) {
    subscriptions_.add(metadata);
    if (metadata.instance_id) static_members_.insert_or_assign(*metadata.instance_id, member.id);
  } else {
    subscriptions_.remove(metadata);
    if (find_static_member(metadata.instance_id) == &member) static_members_.erase(*metadata.instance_id);
  }
  if (!member.is_classic()) return;
  classic_member_count_ += static_cast<std::size_t>(by);
  std::set<std::string_view> seen;
  for (const auto& protocol : metadata.classic_member_metadata->supported_protocols)
    if (seen.insert(protocol.name).second) count_name(classic_protocols_, protocol.name, by);
}

void ConsumerGroup::index_partitions(const CurrentAssignment& current, int by) {
  // This covers a partition's entries in the current and target assignments, and in `owners_`.
  constexpr std::int64_t kPartitionBytes = 96;
  for (const OwnedPartitions* partitions : {&current.assigned, &current.revoking}) {
    add_member_bytes(by * kPartitionBytes * std::ssize(*partitions));
    for (const OwnedPartition& owned : *partitions)
      if ((owners_[owned.id] += by) == 0) owners_.erase(owned.id);
  }
}

void ConsumerGroup::set_metadata(const std::string& member_id, ConsumerMetadata metadata) {
  ConsumerMember& member = find_or_add(member_id);
  index_metadata(member, -1);
  member.metadata = std::move(metadata);
  sort_topic_names(member.metadata.subscribed_topic_names);
  index_metadata(member, 1);
}

void ConsumerGroup::set_target(const std::string& member_id, std::optional<Assignment> target) {
  find_or_add(member_id).target = std::move(target);
}

void ConsumerGroup::set_current(const std::string& member_id, CurrentAssignment current) {
  ConsumerMember& member = find_or_add(member_id);
  index_partitions(current, 1);
  index_partitions(member.current, -1);
  member.current = std::move(current);
}

void ConsumerGroup::remove_member(const std::string& member_id) {
  const auto found = members_.find(member_id);
  if (found == members_.end()) return;
  index_metadata(found->second, -1);
  index_partitions(found->second.current, -1);
  members_.erase(found);
}

void ConsumerGroup::set_resolved(const std::string& regex, std::optional<ResolvedRegex> resolved) {
  add_member_bytes(-resolved_regex_bytes(subscriptions_.find_resolved(regex)));
  if (resolved) sort_topic_names(resolved->topics);
  subscriptions_.set_resolved(
      regex, resolved ? std::make_shared<const ResolvedRegex>(std::move(*resolved)) : nullptr);
  add_member_bytes(resolved_regex_bytes(subscriptions_.find_resolved(regex)));
}

}  // namespace penstock::coordinator
