#include "kafka/backup/time_range.h"

#include <array>
#include <utility>

#include "base/aio/sleep.h"
#include "kafka/decompression_memory.h"
#include "kafka/record_batch.h"

namespace penstock::backup {

namespace {

// The second size holds a batch of Kafka's default maximum size. After it, the whole chunk is read.
constexpr std::array<std::int64_t, 2> kWindowBytes = {32 << 10, 1280 << 10};
constexpr std::size_t kDecompressedBytesMax = 32 << 20;

enum class ChunkEnd : std::uint8_t { kFirst, kLast };

// A search returns nullopt if the bytes that it was given hold no intact record.
using FoundTime = std::optional<std::int64_t>;

bool has_records_from(const kafka::RecordBatchView& batch, std::int64_t start_offset) {
  return !batch.is_control() && batch.count() > 0 && batch.next_offset().value() > start_offset;
}

FoundTime first_time_in(base::ByteSpan head, std::int64_t start_offset) {
  kafka::BatchCursor batches(head);
  kafka::Decompressor decompressor;
  const kafka::DecompressionScope scope(decompressor);
  for (auto next = batches.next(); next && *next && (*next)->is_crc_valid(); next = batches.next()) {
    const kafka::RecordBatchView& batch = **next;
    if (!has_records_from(batch, start_offset)) continue;
    const auto bytes = batch.records(decompressor, kDecompressedBytesMax);
    if (!bytes) return batch.max_timestamp();
    kafka::RecordCursor records(batch, *bytes);
    for (kafka::Record record; records.next(record);) {
      if (record.offset.value() >= start_offset) return record.timestamp;
    }
  }
  return std::nullopt;
}

// Batches have no trailer, so this looks backwards for a header whose length and checksum fit.
std::optional<kafka::RecordBatchView> batch_at_end_of(base::ByteSpan bytes) {
  for (std::size_t size = kafka::kBatchHeaderBytes; size <= bytes.size(); ++size) {
    const base::ByteSpan candidate = bytes.last(size);
    if (candidate[kafka::kBatchMagicAt] != kafka::kBatchMagic ||
        kafka::claimed_batch_bytes(candidate) != std::ssize(candidate))
      continue;
    if (const auto batch = kafka::RecordBatchView::parse(candidate); batch && batch->is_crc_valid())
      return *batch;
  }
  return std::nullopt;
}

FoundTime last_time_in(base::ByteSpan tail, std::int64_t start_offset) {
  while (const auto batch = batch_at_end_of(tail)) {
    if (has_records_from(*batch, start_offset)) return batch->max_timestamp();
    tail = tail.first(tail.size() - batch->size_bytes());
  }
  return std::nullopt;
}

struct PartitionChunks {
  Bucket& bucket;
  objects::ObjectStore& store;
  std::string folder;
  std::int64_t start_offset;
};

aio::Task<FoundTime> search_bytes(const PartitionChunks& chunks, base::ByteSpan bytes, ChunkEnd end) {
  const auto search = end == ChunkEnd::kFirst ? first_time_in : last_time_in;
  co_return co_await aio::run_blocking(chunks.bucket.reactor(),
                                       [&] { return search(bytes, chunks.start_offset); });
}

aio::Task<base::Result<FoundTime>> search_chunk(const PartitionChunks& chunks, const ObjectRef& object,
                                                ChunkEnd end) {
  const std::string key =
      chunks.bucket.location_of(chunks.folder + object.name).substr(chunks.store.location().size());
  for (const std::int64_t size : kWindowBytes) {
    if (size >= object.size_bytes) break;
    const auto window =
        co_await chunks.store.get_range(key, end == ChunkEnd::kFirst ? 0 : object.size_bytes - size,
                                        static_cast<std::size_t>(size), chunks.bucket.cancel());
    // The whole read tells a corrupt object from a failing store.
    if (!window) break;
    if (const FoundTime found = co_await search_bytes(chunks, *window, end)) co_return found;
  }
  CO_TRY_ASSIGN(const base::Bytes whole, co_await chunks.bucket.read(chunks.folder, object));
  co_return co_await search_bytes(chunks, whole, end);
}

aio::Task<base::Result<FoundTime>> search_index(const PartitionChunks& chunks, const ChunkIndex& index,
                                                ChunkEnd end) {
  for (std::size_t i = 0; i < index.size(); ++i) {
    const Chunk& chunk = index[end == ChunkEnd::kFirst ? i : index.size() - 1 - i];
    if (chunk.end_offset <= chunks.start_offset) continue;
    CO_TRY_ASSIGN(const FoundTime found, co_await search_chunk(chunks, chunk.object, end));
    if (found) co_return *found < 0 ? FoundTime() : found;
  }
  co_return FoundTime();
}

}  // namespace

aio::Task<base::Result<TimeRange>> read_time_range(Bucket& bucket, objects::ObjectStore& store,
                                                   std::string folder, const PartitionEntry& partition) {
  CO_TRY_ASSIGN(const ChunkIndex index, co_await bucket.read_index(folder, partition.index));
  const PartitionChunks chunks{bucket, store, std::move(folder), partition.start_offset};
  TimeRange range;
  CO_TRY_ASSIGN(range.first_ms, co_await search_index(chunks, index, ChunkEnd::kFirst));
  CO_TRY_ASSIGN(range.last_ms, co_await search_index(chunks, index, ChunkEnd::kLast));
  co_return range;
}

}  // namespace penstock::backup
