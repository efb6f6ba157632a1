#include "broker/backup/partition_copy.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/transfer/pipeline.h"
#include "broker/backup/chunking.h"
#include "broker/replication/types.h"
#include "kafka/backup/chunk_reader.h"
#include "kafka/backup/keys.h"

namespace penstock::backup {

namespace {

class PartitionCopy {
 public:
  explicit PartitionCopy(CopyOrder order)
      : order_(std::move(order)),
        reader_(order_.cluster, order_.cut, order_.is_compacted),
        entry_{.start_offset = order_.cut.start_offset, .end_offset = order_.cut.end_offset, .index = {}} {}

  aio::Task<base::Result<PartitionEntry>> run() {
    if (reader_.is_done()) co_return entry_;
    if (order_.previous) CO_TRY(co_await start_from_previous(*order_.previous));
    base::Result<> copied = co_await read_all();
    if (copied) copied = co_await take_uploads(true);
    co_await uploads_.clear();
    CO_TRY(copied);
    if (chunks_.empty()) co_return entry_;
    for (const Chunk& chunk : chunks_) entry_.size_bytes += chunk.object.size_bytes;
    const base::Bytes index = encode_index(chunks_);
    CO_TRY_ASSIGN(Permit permit, co_await order_.bucket.reserve(std::ssize(index)));
    CO_TRY_ASSIGN(entry_.index, co_await store(order_.tag + ".index", index, std::move(permit)));
    co_return entry_;
  }

 private:
  using Permit = transfer::Queue::Permit;

  aio::Task<base::Result<>> read_all() {
    CO_TRY_ASSIGN(const Permit turn, co_await order_.turns.acquire());
    while (!reader_.is_done()) {
      CO_TRY_ASSIGN(const CutReader::Fetched fetched, co_await reader_.next());
      CO_TRY(order_.turns.outcome());
      CO_TRY(co_await order_.renew());
      CO_TRY(co_await take(fetched));
    }
    CO_TRY(co_await end_chunk());
    content_ = base::Bytes();
    co_return base::Result<>{};
  }

  aio::Task<base::Result<>> start_from_previous(PreviousCopy previous) {
    auto chunks = co_await read_chunk_index(order_.bucket, order_.folder, previous.entry.index);
    if (!chunks && chunks.error().code() != base::Errc::kCorrupt) co_return base::fail(chunks.error());
    if (!chunks) order_.progress.warn("The previous backup is damaged: " + chunks.error().what());
    if (!chunks || chunks->empty()) co_return base::Result<>{};
    CO_TRY_ASSIGN(Permit permit, co_await order_.bucket.reserve(previous.entry.index.size_bytes));
    CO_TRY_ASSIGN(const auto objects, co_await order_.bucket.list(order_.folder));
    permit.complete();
    std::map<std::string, std::int64_t> stored;
    for (const objects::ObjectInfo& object : objects) stored.emplace(object.key, object.size_bytes);
    if (!stored.contains(previous.entry.index.name + std::string(kDamagedSuffix)))
      known_.emplace(previous.entry.index.sha256, previous.entry.index);
    const std::size_t count = chunks->size();
    keep_stored_chunks(*chunks, stored);
    if (chunks->size() < count) {
      order_.progress.warn(
          fmt::format("The previous backup is damaged: an object of {} is missing or corrupt.",
                      order_.cut.partition.name()));
    }
    for (const Chunk& chunk : *chunks) known_.emplace(chunk.object.sha256, chunk.object);
    // Older chunks of a compacted log may have a record whose tombstone is gone, so it is read again.
    if (order_.is_compacted || previous.was_compacted) co_return base::Result<>{};
    chunks_ = reusable_chunks(previous.entry, std::move(*chunks), entry_.start_offset, entry_.end_offset);
    if (chunks_.empty()) co_return base::Result<>{};
    CO_TRY_ASSIGN(const bool is_unchanged, co_await was_never_compacted());
    if (!is_unchanged) {
      chunks_.clear();
      co_return base::Result<>{};
    }
    expected_ = chunks_.back().last_batch;
    reader_.seek(std::max(expected_->offset, entry_.start_offset));
    co_return base::Result<>{};
  }

  // Compaction may have been switched on and off since the previous backup. A leader of an earlier release
  // cannot tell.
  aio::Task<base::Result<bool>> was_never_compacted() {
    ClusterClient& cluster = order_.cluster;
    const TopicPartition& partition = order_.cut.partition;
    bool is_proved = false;
    CO_TRY(co_await cluster.retry("cannot read " + partition.name(), [&]() -> aio::Task<base::Result<>> {
      if (!cluster.image()->topic(partition.topic->id)) co_return base::Result<>{};
      CO_TRY_ASSIGN(const auto from, co_await cluster.list_offsets(cluster.image(), {partition},
                                                                   replication::kUncompactedTimestamp));
      is_proved = from.front() >= 0 && from.front() <= entry_.start_offset;
      co_return base::Result<>{};
    }));
    co_return is_proved;
  }

  aio::Task<> start_over(std::int64_t offset) {
    co_await uploads_.clear();
    chunks_.clear();
    content_.clear();
    entry_.start_offset = offset;
    reader_.seek(offset);
  }

  aio::Task<base::Result<>> take(const CutReader::Fetched& fetched) {
    std::span<const kafka::RecordBatchView> batches = fetched.batches;
    const std::optional<BatchId> expected = std::exchange(expected_, std::nullopt);
    if (fetched.has_log_start_moved) {
      co_await start_over(reader_.position());
    } else if (expected && (batches.empty() || id_of(batches.front()) != *expected)) {
      // An unclean election has replaced records of the previous backup.
      co_await start_over(entry_.start_offset);
      batches = {};
    } else if (expected) {
      batches = batches.subspan(1);
    }
    for (const kafka::RecordBatchView& batch : batches) {
      if (content_.empty()) open_.start_offset = batch.base_offset().value();
      open_.end_offset = batch.next_offset().value();
      open_.last_batch = id_of(batch);
      const base::ByteSpan bytes = batch.bytes();
      content_.insert(content_.end(), bytes.begin(), bytes.end());
      order_.progress.bytes_done += std::ssize(bytes);
      if (ends_chunk(std::ssize(content_), open_.last_batch.offset, std::ssize(bytes)))
        CO_TRY(co_await end_chunk());
    }
    co_return base::Result<>{};
  }

  aio::Task<base::Result<>> end_chunk() {
    if (content_.empty()) co_return base::Result<>{};
    open_.object.name = fmt::format("{:020}-{}-{}.log", open_.start_offset, order_.tag, chunk_count_++);
    CO_TRY_ASSIGN(Permit permit, co_await order_.bucket.reserve(std::ssize(content_)));
    uploads_.push(upload(open_, content_, std::move(permit)));
    content_.clear();
    co_return co_await take_uploads(false);
  }

  aio::Task<base::Result<Chunk>> upload(Chunk chunk, base::Bytes content, Permit permit) {
    CO_TRY_ASSIGN(chunk.object, co_await store(chunk.object.name, content, std::move(permit)));
    co_return chunk;
  }

  aio::Task<base::Result<>> take_uploads(bool waits) {
    while (waits ? !uploads_.is_empty() : uploads_.has_result()) {
      CO_TRY_ASSIGN(Chunk chunk, co_await uploads_.pop());
      chunks_.push_back(std::move(chunk));
    }
    co_return base::Result<>{};
  }

  aio::Task<base::Result<ObjectRef>> store(std::string name, base::ByteSpan content, Permit permit) {
    ObjectRef object = co_await order_.bucket.describe(std::move(name), content);
    if (const auto known = known_.find(object.sha256); known != known_.end()) co_return known->second;
    CO_TRY(co_await order_.bucket.put(order_.folder + object.name, content));
    permit.complete();
    CO_TRY(co_await order_.renew());
    co_return object;
  }

  const CopyOrder order_;
  CutReader reader_;
  PartitionEntry entry_;
  std::map<std::string, ObjectRef> known_;  // These are the previous backup's objects, by digest.
  std::optional<BatchId> expected_;         // The next fetch must start with it, or no chunk is reused.
  ChunkIndex chunks_;
  Chunk open_;
  base::Bytes content_;
  std::int64_t chunk_count_ = 0;
  transfer::Pipeline<base::Result<Chunk>> uploads_;  // These chunks follow `chunks_`.
};

}  // namespace

aio::Task<base::Result<PartitionEntry>> copy_partition(CopyOrder order) {
  PartitionCopy copy(std::move(order));
  co_return co_await copy.run();
}

}  // namespace penstock::backup
