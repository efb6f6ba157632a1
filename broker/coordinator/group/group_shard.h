// The groups and offsets of one __consumer_offsets partition: the deterministic core of the coordinator.
//
// What is stored (offsets, the existence of groups, assignments) changes only when its record is replayed;
// what a rebalance needs in between is soft and dies with the shard.
//
// Source: Kafka 4.3's GroupMetadataManager, OffsetMetadataManager, GroupCoordinatorService (classic part).
// Lifetime, threads: as runtime/shard.h says.
#pragma once

#include <compare>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "broker/coordinator/group/classic_group.h"
#include "broker/coordinator/group/config.h"
#include "broker/coordinator/group/deleted_topic.h"
#include "broker/coordinator/group/group_answer.h"
#include "broker/coordinator/group/group_errors.h"
#include "broker/coordinator/group/group_records.h"
#include "broker/coordinator/group/group_transactions.h"
#include "broker/coordinator/group/offset_store.h"
#include "broker/coordinator/group/open_offsets.h"
#include "broker/coordinator/runtime/commit_queue.h"
#include "broker/coordinator/runtime/deadlines.h"
#include "broker/coordinator/runtime/shard.h"

namespace penstock::coordinator {

enum class DeadlineKind : std::uint8_t {
  kSession,  // A member has not been heard of, or a pending member did not come back.
  kJoin,     // The join phase of a rebalance ends.
  kSync,     // Members have not sent SyncGroup.
  kExpiry,   // Time to look for expired offsets.
  kDeleted,  // There are more offsets of deleted topics.
};

struct GroupDeadline {
  DeadlineKind kind{};
  std::string group_id;
  std::string member_id;  // Of kSession.
  friend auto operator<=>(const GroupDeadline&, const GroupDeadline&) = default;
};

class GroupShard final : public Shard {
 public:
  // Bounds beyond the configured ones.
  static constexpr std::size_t kGroupsMax = 200'000;
  static constexpr std::size_t kPendingMembersMax = 10'000;  // Per group.
  static constexpr std::size_t kProtocolsMax = 100;          // Per member.
  static constexpr std::size_t kMemberMetadataBytesMax = 4 << 20;
  static constexpr std::size_t kTombstonesPerBatch = 1'000;
  static constexpr std::size_t kExpiryStepsMax = 2'000;  // Groups and offsets looked at in one turn.
  // Of all members of a broker's groups. They stay when their connections are gone, until their sessions end.
  static constexpr std::int64_t kMemberBytesMax = 512LL << 20;
  // A new member waits in JoinGroup, where it cannot send heartbeats; after this it must ask again.
  static constexpr std::int32_t kNewMemberJoinTimeoutMs = 5 * 60 * 1000;

  // All outlive the shard. `member_bytes` is shared by the broker's shards.
  GroupShard(const GroupConfig& config, RecordWriter& writer, SharedBytes::Total& member_bytes)
      : config_(config),
        member_bytes_(member_bytes),
        commits_(writer, base::milliseconds(config.offsets_commit_timeout_ms())) {}

  using Response = GroupResponse;

  // Requests. Topics that do not exist are the caller's to refuse; those in a request are committed by name.
  // LeaveGroup names its members in `members`, OffsetFetch its groups in `groups`, in every version.
  void decide(const Turn& turn, kafka::JoinGroupRequest request);
  void decide(const Turn& turn, const kafka::SyncGroupRequest& request);
  void decide(const Turn& turn, const kafka::HeartbeatRequest& request);
  void decide(const Turn& turn, const kafka::LeaveGroupRequest& request);
  void decide(const Turn& turn, const kafka::OffsetCommitRequest& request);
  void decide(const Turn& turn, const kafka::OffsetFetchRequest& request);
  void decide(const Turn& turn, const kafka::OffsetDeleteRequest& request);
  void decide(const Turn& turn, const CommitInTransaction& asked);
  void decide(const Turn& turn, const EndOffsetsTransaction& asked);
  void decide(const Turn& turn, const kafka::DescribeGroupsRequest& request);
  void decide(const Turn& turn, const kafka::ListGroupsRequest& request);
  void decide(const Turn& turn, const kafka::DeleteGroupsRequest& request);
  void on_topics_deleted(const std::vector<DeletedTopic>& topics, Now now);

  template <typename Request>
  static std::string_view key_of(const Request& request) {
    return request.group_id;
  }
  // Of one group each: GroupCoordinators splits them.
  static std::string_view key_of(const kafka::OffsetFetchRequest& request) {
    return request.groups.front().group_id;
  }
  static std::string_view key_of(const kafka::DescribeGroupsRequest& request) {
    return request.groups.front();
  }
  static std::string_view key_of(const kafka::DeleteGroupsRequest& request) {
    return request.groups_names.front();
  }
  static std::string_view key_of(const CommitInTransaction& asked) { return asked.request.group_id; }
  template <typename Request>
  static typename Request::Response refuse(const Request& request, kafka::ErrorCode error) {
    return error_response(request, error);
  }
  std::vector<GroupAnswer> take_answers() { return std::exchange(answers_, {}); }

  // Shard
  base::Result<> replay(kafka::Offset at, kafka::ProducerId transaction, base::ByteSpan key,
                        std::optional<base::ByteSpan> value, std::int64_t wall_ms) override;
  void end_transaction(kafka::ProducerId producer, bool is_commit, kafka::Offset at,
                       std::int64_t wall_ms) override;
  void finish_loading(const Term& term, Now now) override;
  void on_committed(kafka::Offset high_watermark, Now now) override;
  void on_time(Now now) override;
  void resign(Now now) override;
  std::optional<base::MonoTime> next_deadline() const override;
  std::optional<kafka::Offset> awaited_offset() const override { return commits_.awaited_offset(); }
  std::size_t entry_count() const override { return groups_.size(); }
  std::uint64_t foreign_record_count() const override { return foreign_record_count_; }
  std::size_t kept_count() const override { return groups_.size() + offsets_.size(); }

  // For metrics and tests.
  const ClassicGroup* group(const std::string& group_id) const;
  const OffsetStore& offsets() const { return offsets_; }
  // All that is stored, as records: what a compacted log would hold.
  std::vector<CoordinatorRecord> stored_state() const;

 private:
  using Finish = CommitQueue::Finish;

  // group_shard.cc
  void answer(RequestId id, GroupResponse response) { answers_.push_back({id, std::move(response)}); }
  ClassicGroup* find(const std::string& group_id);
  // Writes, replays, and calls `finish` when the records, and all before them, are committed or have failed.
  // Returns the error when nothing was written. With no records it waits for those before.
  kafka::ErrorCode write(const RecordList& list, Now now, Finish finish);
  void write_tombstones(RecordList list, Now now, Finish finish);
  base::Result<> append(const RecordList& list, Now now);
  void apply(kafka::Offset at, ParsedRecord record, std::int64_t wall_ms, bool is_loading);
  // Of the record at `written`, which counts from `at` on: in a transaction that is where it was committed.
  void apply_offset(kafka::Offset at, kafka::Offset written, OffsetRecord offset, std::int64_t wall_ms,
                    bool is_loading);
  void load_group(const GroupRecord& record);
  void remove_group(const std::string& group_id);

  // shard_join.cc
  kafka::ErrorCode check_join(const Caller& caller, const std::string& suffix,
                              const kafka::JoinGroupRequest& request) const;
  bool has_room_for(const kafka::JoinGroupRequest& request);
  bool accepts_joining(ClassicGroup& group, const std::string& member_id);
  ClassicGroup* create_group(const std::string& group_id, Now now, kafka::ErrorCode& error);
  void join_new(RequestId id, const Caller& caller, const std::string& suffix,
                kafka::JoinGroupRequest& request, ClassicGroup& group, Now now);
  void join_existing(RequestId id, const Caller& caller, kafka::JoinGroupRequest& request,
                     ClassicGroup& group, Now now);
  void add_member(RequestId id, const Caller& caller, kafka::JoinGroupRequest& request,
                  const std::string& member_id, ClassicGroup& group, Now now);
  void update_member(RequestId id, kafka::JoinGroupRequest& request, ClassicGroup& group, GroupMember& member,
                     Now now);
  void answer_current_generation(RequestId id, const ClassicGroup& group, const GroupMember& member);

  // shard_static.cc
  void rejoin_static(RequestId id, const Caller& caller, kafka::JoinGroupRequest& request,
                     const std::string& old_member_id, const std::string& new_member_id, ClassicGroup& group,
                     Now now);
  void store_replaced_member(const Caller& caller, ClassicGroup& group, const GroupMember& before,
                             const std::string& new_member_id, const std::string& leader_before, Now now);
  void restore_replaced_member(ClassicGroup& group, const GroupMember& before,
                               const std::string& new_member_id, Now now);

  // shard_rebalance.cc
  kafka::ErrorCode prepare_rebalance(ClassicGroup& group, Now now);
  kafka::ErrorCode rebalance_or_complete_join(ClassicGroup& group, Now now);
  kafka::ErrorCode maybe_complete_join(ClassicGroup& group, Now now);
  kafka::ErrorCode complete_join(ClassicGroup& group, Now now);
  void extend_initial_delay_or_complete(ClassicGroup& group, Now now);
  void expire_pending_sync(ClassicGroup& group, Now now);
  void expire_session(ClassicGroup& group, const std::string& member_id, Now now);
  void answer_join(ClassicGroup& group, GroupMember& member, kafka::JoinGroupResponse response);
  bool answer_sync(GroupMember& member, kafka::SyncGroupResponse response);
  void remove_member(ClassicGroup& group, std::string_view member_id, kafka::ErrorCode join_error_code);
  void propagate_assignment(ClassicGroup& group, kafka::ErrorCode error, Now now);
  void restart_session(const ClassicGroup& group, const GroupMember& member, Now now);
  void set_deadline(DeadlineKind kind, const std::string& group_id, const std::string& member_id,
                    std::int64_t delay_ms, Now now);
  void cancel_deadline(DeadlineKind kind, const std::string& group_id, const std::string& member_id = {});

  // shard_sync.cc
  kafka::ErrorCode check_sync(const ClassicGroup& group, const kafka::SyncGroupRequest& request) const;
  void store_assignment(ClassicGroup& group, const kafka::SyncGroupRequest& request, Now now);

  // shard_offsets.cc
  kafka::ErrorCode check_offset_commit(const Caller& caller, const kafka::OffsetCommitRequest& request);
  void fetch_group(const kafka::OffsetFetchRequest& request, std::size_t index,
                   kafka::OffsetFetchResponse& response) const;
  // The records of what a request commits. What cannot be stored gets its error in the response. Fails when
  // it is too much.
  template <typename Asked, typename Answered>
  std::expected<RecordList, kafka::ErrorCode> offset_records(const Asked& request,
                                                             std::optional<std::int64_t> expires_ms, Now now,
                                                             Answered& response) const;

  // shard_transactions.cc
  kafka::ErrorCode check_transactional_commit(const Caller& caller,
                                              const kafka::TxnOffsetCommitRequest& request) const;
  kafka::ErrorCode write_in_transaction(const RecordList& list, const CommitInTransaction& asked, Now now);
  void end_open_transaction(kafka::ProducerId producer, bool is_commit, kafka::Offset at,
                            std::int64_t wall_ms, bool is_loading);

  // shard_expiry.cc
  // Looks at some of the groups. False: there are more, which the next turn looks at.
  bool expire_offsets(Now now);
  std::size_t collect_expired(ClassicGroup& group, Now now, RecordList& records);
  // Some of the offsets; the next turn goes on.
  void drop_deleted_topics(Now now);

  const GroupConfig& config_;
  SharedBytes::Total& member_bytes_;
  SharedBytes::Total loaded_bytes_ = 0;  // Of a standby's members, who take no room from those of leaders.
  SharedBytes::Total* counted_in_ = &loaded_bytes_;
  std::map<std::string, ClassicGroup> groups_;
  std::map<std::string, ClassicGroup> resigned_groups_;  // Freed with the shard, not in somebody's turn.
  OffsetStore offsets_;
  OpenOffsets open_offsets_;
  std::string next_to_expire_;  // The group at which expire_offsets() goes on.
  // Topics whose offsets are dropped from `next_on_deleted_` on, and those that were deleted meanwhile.
  std::set<DeletedTopic> deleted_topics_;
  std::set<DeletedTopic> deleted_since_;
  OffsetStore::Place next_on_deleted_;
  Deadlines<GroupDeadline> deadlines_;
  CommitQueue commits_;
  std::vector<GroupAnswer> answers_;
  std::uint64_t foreign_record_count_ = 0;
};

// Drops what no group can match from the filters, which each shard reads for each of its groups. False:
// nothing is left that could.
bool trim_filters(kafka::ListGroupsRequest& request);

// The record that stores a group as it is, with these assignments.
kafka::GroupMetadataValue stored_value(const ClassicGroup& group,
                                       const std::map<std::string, base::Bytes>& assignments);

}  // namespace penstock::coordinator
