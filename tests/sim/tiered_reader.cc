#include "tests/sim/tiered_reader.h"

#include <algorithm>

#include <fmt/core.h>

#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/record_batch.h"

namespace penstock::sim {

void TieredReader::start() {
  client_.reactor().post([this] { aio::start_detached(run()); });
}

aio::Task<> TieredReader::run() {
  while (!is_stopped_) {
    if (is_suspended_) {
      next_ = 0;
    } else if (!writer_.written().empty()) {
      if (client_.topic_id().is_zero()) co_await client_.refresh(writer_.topic());
      co_await fetch();
      if (!is_suspended_ && next_ > writer_.written().back().offset) {
        next_ = 0;
        ++passes_;
      }
    }
    co_await client_.pause(base::milliseconds(200));
  }
}

aio::Task<> TieredReader::fetch() {
  kafka::FetchRequest request;
  request.max_wait_ms = 300;
  request.min_bytes = 1;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = client_.topic_id();
  auto& partition = topic.partitions.emplace_back();
  partition.fetch_offset = next_;
  partition.partition_max_bytes = 500 + static_cast<std::int32_t>(client_.random().below(4000));
  const auto response = co_await client_.call(client_.any_broker(), std::move(request));
  if (!response || response->responses.empty() || response->responses.front().partitions.empty()) co_return;
  if (is_suspended_) co_return;
  const auto& data = response->responses.front().partitions.front();
  if (data.error_code == kafka::to_wire(kafka::ErrorCode::kOffsetOutOfRange)) co_await skip_to_log_start();
  if (data.error_code == 0 && data.records) check(data.records->bytes);
}

aio::Task<> TieredReader::skip_to_log_start() {
  kafka::ListOffsetsRequest request;
  request.replica_id = -1;
  request.topics.emplace_back().name = writer_.topic();
  request.topics.front().partitions.emplace_back().timestamp = replication::kEarliestTimestamp;
  co_await client_.refresh(writer_.topic());
  if (client_.leader_of(0) <= 0) co_return;
  const auto response = co_await client_.call(client_.leader_of(0), std::move(request));
  if (!response || response->topics.empty() || response->topics.front().partitions.empty()) co_return;
  const std::int64_t start = response->topics.front().partitions.front().offset;
  for (const AgeWriter::Written& batch : writer_.written()) {
    const bool has_expired = retention_ms_ >= 0 && client_.reactor().wall_ms() - batch.at_ms > retention_ms_;
    if (batch.offset < start && !has_expired)
      co_return complain(
          fmt::format("the log starts at offset {}, but offset {} has not expired", start, batch.offset));
  }
  next_ = std::max(next_, start);
}

void TieredReader::check(base::ByteSpan records) {
  kafka::BatchCursor cursor(records);
  for (auto next = cursor.next(); next && *next; next = cursor.next()) {
    const kafka::RecordBatchView& batch = **next;
    if (batch.base_offset().value() != next_ || !batch.is_crc_valid())
      return complain(fmt::format("a fetch of offset {} returned offset {}, or a wrong CRC", next_,
                                  batch.base_offset().value()));
    const auto acked = std::ranges::lower_bound(writer_.written(), next_, {}, &AgeWriter::Written::offset);
    const bool is_covered = acked != writer_.written().end() && acked->offset < batch.next_offset().value();
    if (is_covered && (acked->offset != next_ || acked->at_ms != batch.max_timestamp() ||
                       acked->producer_id != batch.producer_id().value()))
      return complain(fmt::format("the batch at offset {} is not the one that was acknowledged", next_));
    next_ = batch.next_offset().value();
  }
}

void TieredReader::complain(const std::string& what) {
  history_.violation(fmt::format("{}-0: {}", writer_.topic(), what));
}

}  // namespace penstock::sim
