// Offsets that are committed in a producer's transaction: TxnOffsetCommit, and the end of the transaction.
#include <utility>

#include "base/assert.h"
#include "broker/coordinator/group/group_errors.h"
#include "broker/coordinator/group/group_shard.h"

namespace penstock::coordinator {

using kafka::ErrorCode;

namespace {

constexpr std::int16_t kFirstTxnCommitWithGroupIdNotFound = 6;

}  // namespace

ErrorCode GroupShard::check_transactional_commit(const Caller& caller,
                                                 const kafka::TxnOffsetCommitRequest& request) const {
  if (request.group_id.empty()) return ErrorCode::kInvalidGroupId;
  const std::int32_t generation = request.generation_id_or_member_epoch;
  const ClassicGroup* found = group(request.group_id);
  if (found != nullptr)
    return found->validate_transactional_commit(request.member_id, request.group_instance_id, generation);
  if (generation >= 0)
    return caller.version >= kFirstTxnCommitWithGroupIdNotFound ? ErrorCode::kGroupIdNotFound
                                                                : ErrorCode::kIllegalGeneration;
  return groups_.size() < kGroupsMax ? ErrorCode::kNone : ErrorCode::kCoordinatorNotAvailable;
}

void GroupShard::decide(const Turn& turn, const CommitInTransaction& asked) {
  const auto& [id, caller, now, random] = turn;
  const kafka::TxnOffsetCommitRequest& request = asked.request;
  if (const ErrorCode error = check_transactional_commit(caller, request); error != ErrorCode::kNone)
    return answer(id, error_response(asked, error));
  kafka::TxnOffsetCommitResponse response = error_response(asked, ErrorCode::kNone);
  auto records = offset_records(request, std::nullopt, now, response);
  if (!records) return answer(id, error_response(asked, records.error()));
  if (const ErrorCode error = write_in_transaction(*records, asked, now); error != ErrorCode::kNone)
    return answer(id, error_response(asked, error));
  commits_.wait(
      [this, id, asked, response = std::move(response)](ErrorCode error, Now) mutable {
        answer(id, error == ErrorCode::kNone ? std::move(response) : error_response(asked, error));
      },
      now);
}

// They count once the transaction is committed; until then others see that there is something to come.
ErrorCode GroupShard::write_in_transaction(const RecordList& list, const CommitInTransaction& asked,
                                           Now now) {
  if (list.error) return ErrorCode::kUnknownServerError;
  if (list.records.empty()) return ErrorCode::kNone;
  const auto written = commits_.append_in_transaction(list.records, now, asked.producer);
  if (!written) return written.error();
  kafka::Offset at = *written;
  for (const CoordinatorRecord& record : list.records) {
    const auto kept = replay(at, asked.producer.id, record.key, base::ByteSpan(*record.value), now.wall_ms);
    BASE_ASSERT(kept.has_value(), "what was written cannot be read back");
    ++at;
  }
  return ErrorCode::kNone;
}

void GroupShard::decide(const Turn& turn, const EndOffsetsTransaction& asked) {
  const auto& [id, caller, now, random] = turn;
  const auto written = commits_.append_marker(asked.marker);
  if (!written) return answer(id, EndOffsetsAnswer{written.error()});
  end_open_transaction(asked.marker.producer_id, asked.marker.is_commit, *written, now.wall_ms, false);
  commits_.wait([this, id](ErrorCode error, Now) { answer(id, EndOffsetsAnswer{error}); }, now);
}

void GroupShard::end_transaction(kafka::ProducerId producer, bool is_commit, kafka::Offset at,
                                 std::int64_t wall_ms) {
  end_open_transaction(producer, is_commit, at, wall_ms, true);
}

void GroupShard::end_open_transaction(kafka::ProducerId producer, bool is_commit, kafka::Offset at,
                                      std::int64_t wall_ms, bool is_loading) {
  for (auto& [key, written] : open_offsets_.end(producer))
    if (is_commit) apply_offset(at, written.at, {key, std::move(written.value)}, wall_ms, is_loading);
}

}  // namespace penstock::coordinator
