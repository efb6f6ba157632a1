#include "broker/coordinator/runtime/record.h"

#include <fmt/core.h>

#include "base/assert.h"
#include "kafka/record_batch_builder.h"

namespace penstock::coordinator {

namespace {

// Far more than any topic takes; lengths inside of a batch are 32 bits wide.
constexpr std::size_t kBatchBytesMax = 1 << 30;

}  // namespace

base::Result<base::Bytes> encode_batch(const std::vector<CoordinatorRecord>& records, std::int64_t wall_ms,
                                       BatchProducer producer) {
  BASE_ASSERT(!records.empty(), "a batch of no records");
  std::size_t bytes = 0;
  for (const CoordinatorRecord& record : records)
    bytes += record.key.size() + (record.value ? record.value->size() : 0);
  if (bytes > kBatchBytesMax)
    return base::fail(base::Errc::kLimitExceeded,
                      fmt::format("a batch of {} bytes of coordinator records is too large", bytes));
  kafka::RecordBatchOptions options;
  if (producer.id != kafka::kNoProducerId) {
    options.producer_id = producer.id;
    options.producer_epoch = producer.epoch;
    options.base_sequence = 0;  // Kafka's coordinators write no other, and nobody compares it.
    options.is_transactional = true;
  }
  kafka::RecordBatchBuilder builder(options);
  for (const CoordinatorRecord& record : records) {
    std::optional<base::ByteSpan> value;
    if (record.value) value = base::ByteSpan(*record.value);
    builder.append(wall_ms, base::ByteSpan(record.key), value);
  }
  return builder.build();
}

}  // namespace penstock::coordinator
