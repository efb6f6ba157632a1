#include "broker/backup/markers.h"

#include "kafka/record.h"

namespace penstock::backup {

std::optional<EndOfTransaction> read_marker(const kafka::RecordBatchView& batch) {
  // The value of a marker is a version of two bytes, and then the coordinator's epoch.
  constexpr std::size_t kValueBytes = 6;
  if (!batch.is_control() || batch.compression_id() != 0) return std::nullopt;
  kafka::Record record;
  if (!kafka::RecordCursor(batch, batch.payload()).next(record)) return std::nullopt;
  const auto type = kafka::control_type(record);
  if (type != kafka::ControlType::kCommit && type != kafka::ControlType::kAbort) return std::nullopt;
  const bool has_epoch = record.value && record.value->size() >= kValueBytes;
  // With LogAppendTime, only the base timestamp keeps the time that the coordinator gave the marker.
  const std::int64_t time_ms = batch.has_delete_horizon() ? record.timestamp : batch.base_timestamp();
  return EndOfTransaction{
      .is_commit = type == kafka::ControlType::kCommit,
      .coordinator_epoch = has_epoch ? base::load_be<std::int32_t>(record.value->data() + 2) : 0,
      .marker = {.producer_id = batch.producer_id().value(),
                 .producer_epoch = batch.producer_epoch().value(),
                 .time_ms = time_ms}};
}

}  // namespace penstock::backup
