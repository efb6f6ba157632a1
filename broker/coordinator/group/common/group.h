// Group is what all group types have in common: the rules that committed offsets, ListGroups and DeleteGroups
// need. Each type's manager knows the rest.
//
// Lifetime: owned by a GroupTable. Threads: the shard's reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/uuid.h"
#include "broker/coordinator/group/common/shared_bytes.h"
#include "broker/coordinator/runtime/record.h"
#include "kafka/error_codes.h"

namespace penstock::coordinator {

enum class GroupType : std::uint8_t { kClassic, kConsumer, kShare, kStreams };

// Returns the name that ListGroups uses.
constexpr std::string_view group_type_name(GroupType type) {
  constexpr std::string_view kNames[] = {"classic", "consumer", "share", "streams"};
  return kNames[static_cast<std::size_t>(type)];
}

// Identifies the sender of an OffsetCommit or TxnOffsetCommit request.
struct Committer {
  const std::string& member_id;
  const std::optional<std::string>& instance_id;
  std::int32_t epoch = -1;  // This is the generation in a classic group.
  bool is_transactional = false;
  std::int16_t version = 0;
};

class Group {
 public:
  virtual ~Group() = default;

  GroupType type() const { return type_; }
  const std::string& group_id() const { return group_id_; }
  virtual std::string_view state_name() const = 0;
  virtual std::string_view protocol_type_name() const = 0;
  virtual std::size_t member_count() const = 0;
  virtual bool is_empty() const { return member_count() == 0; }

  // A commit must pass check_commit(), and then check_partition_commit() for each partition.
  virtual kafka::ErrorCode check_commit(const Committer& committer) const = 0;
  virtual kafka::ErrorCode check_partition_commit(const Committer&, const std::string& /*topic*/,
                                                  const base::Uuid& /*topic_id*/,
                                                  std::int32_t /*partition*/) const {
    return kafka::ErrorCode::kNone;
  }
  virtual kafka::ErrorCode check_offset_fetch(const std::optional<std::string>& /*member_id*/,
                                              std::int32_t /*epoch*/) const {
    return kafka::ErrorCode::kNone;
  }
  virtual kafka::ErrorCode check_offset_delete() const { return kafka::ErrorCode::kNone; }
  // The offsets of a subscribed topic neither expire nor can be deleted.
  virtual bool is_subscribed_to(const std::string& topic) const = 0;

  // Returns false while the group's subscriptions are not fully known.
  virtual bool can_expire_offsets() const { return true; }
  // Returns the time from which the retention of an offset counts that was committed at `commit_ms`.
  virtual std::int64_t retention_start_ms(std::int64_t commit_ms) const { return commit_ms; }
  // Returns whether the group is deleted once it has no offsets left.
  virtual bool can_expire() const { return is_empty(); }

  // Adds the tombstones that delete the group, in the order in which Kafka replays them. Offsets stay.
  virtual void add_tombstones(RecordList& records) const = 0;
  // Adds the records that a compacted log would hold for the group, without its offsets.
  virtual void add_records(RecordList& records) const = 0;

  void count_bytes_in(SharedBytes::Total& total) { member_bytes_.move_to(total); }

 protected:
  Group(GroupType type, std::string group_id, SharedBytes::Total& member_bytes)
      : type_(type), group_id_(std::move(group_id)), member_bytes_(member_bytes) {}
  Group(Group&&) = default;
  Group& operator=(Group&&) = default;

  // Counts memory that members occupy toward GroupTable::kMemberBytesMax. A negative number releases it.
  void add_member_bytes(std::int64_t bytes) { member_bytes_.add(bytes); }

 private:
  GroupType type_;
  std::string group_id_;
  SharedBytes member_bytes_;
};

}  // namespace penstock::coordinator
