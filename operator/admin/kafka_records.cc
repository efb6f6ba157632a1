#include "kafka/client/partition_reader.h"
#include "kafka/messages/produce_request.h"
#include "kafka/messages/produce_response.h"
#include "kafka/record_batch_builder.h"
#include "operator/admin/kafka_answers.h"
#include "operator/admin/kafka_topic_admin.h"

namespace penstock::reconcile {
namespace {

constexpr std::size_t kReplayedBatchBytesMax = 16 << 20;

// Returns the offset that follows the last complete batch, or 0 if there is none.
base::Result<std::int64_t> replay_committed(const kafka::FetchedBatches& fetched,
                                            const RecordVisitor& visit) {
  std::int64_t next = 0;
  kafka::Decompressor decompressor;
  for (kafka::CommittedCursor cursor = fetched.cursor();;) {
    TRY_ASSIGN(const auto batch, cursor.next());
    if (!batch) return next;
    if (!batch->is_crc_valid()) return base::fail(base::Errc::kCorrupt, "a batch has an invalid CRC");
    next = batch->next_offset().value();
    if (batch->is_control() || cursor.is_aborted()) continue;
    base::Result<> visited;
    TRY(kafka::visit_records(*batch, decompressor, kReplayedBatchBytesMax, [&](const kafka::Record& record) {
      if (record.key) visited = visit(base::as_text(*record.key), record.value.transform(base::as_text));
      return visited.has_value();
    }));
    TRY(visited);
  }
}

}  // namespace

aio::Task<base::Result<>> KafkaTopicAdmin::replay_records(std::string topic, RecordVisitor visit) {
  const kafka::PartitionReader reader(client_, {topic, 0});
  CO_TRY_ASSIGN(std::int64_t offset, co_await reader.list_offset(kafka::LogBound::kStart));
  CO_TRY_ASSIGN(const std::int64_t end, co_await reader.list_offset(kafka::LogBound::kEnd));
  while (offset < end) {
    CO_TRY_ASSIGN(const auto fetched, co_await reader.fetch(offset, true));
    CO_TRY_ASSIGN(const std::int64_t next, replay_committed(fetched, visit));
    if (next <= offset)
      co_return base::fail(base::Errc::kUnavailable,
                           topic + ": a transaction is open, or the fetch was throttled");
    offset = next;
  }
  co_return base::Result<>();
}

aio::Task<base::Result<>> KafkaTopicAdmin::append_records(std::string topic, KeyedRecords records,
                                                          std::int64_t wall_ms) {
  CO_TRY_ASSIGN(const auto state, co_await describe(topic));
  if (!state || state->layout.empty() || state->layout[0].leader < 0)
    co_return base::fail(base::Errc::kUnavailable, topic + ": partition 0 has no leader");
  kafka::RecordBatchBuilder builder(kafka::RecordBatchOptions{});
  for (const auto& [key, value] : records)
    builder.append(wall_ms, base::as_bytes(key), base::as_bytes(value));
  CO_TRY_ASSIGN(base::Bytes batch, builder.build());
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kServerTimeoutMs;
  auto& data = request.topic_data.emplace_back();
  data.name = topic;
  CO_TRY_ASSIGN(data.topic_id, base::Uuid::parse(state->id));
  data.partition_data.push_back({0, kafka::RecordsRef::shared(std::move(batch))});
  CO_TRY_ASSIGN(const auto response,
                co_await client_.ask_broker(kafka::NodeId(state->layout[0].leader), std::move(request)));
  if (response.responses.empty() || response.responses[0].partition_responses.empty())
    co_return base::fail(kafka::missing_result("Produce"));
  const auto& result = response.responses[0].partition_responses[0];
  co_return check_answer(result.error_code, result.error_message);
}

}  // namespace penstock::reconcile
