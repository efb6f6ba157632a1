#include "broker/backup/partition_restore.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "broker/backup/disk_space.h"
#include "broker/backup/restored_batches.h"
#include "broker/peers/read_only_writes.h"
#include "broker/replication/types.h"
#include "kafka/backup/chunk_reader.h"
#include "kafka/record_batch_builder.h"

namespace penstock::backup {

namespace {

constexpr std::int64_t kAbortsMax = 1'000'000;

// Returns the leader's log end offset before the append.
aio::Task<base::Result<std::int64_t>> send_restored(JobContext& job, const RestoredTopic& topic,
                                                    std::int32_t index, std::int64_t previous_end,
                                                    base::ByteSpan batches) {
  std::int64_t log_end = -1;
  const auto attempt = [&]() -> aio::Task<base::Result<>> {
    CO_TRY(check_still_owned(job, topic));
    CO_TRY_ASSIGN(log_end, co_await peers::append_read_only(job.cluster, {topic.created, index}, topic.owner,
                                                            previous_end, batches));
    co_return base::Result<>{};
  };
  CO_TRY(co_await job.cluster.retry(fmt::format("cannot append at offset {}", previous_end), attempt));
  co_return log_end;
}

class PartitionRestore {
 public:
  PartitionRestore(JobContext& job, const RestoredTopic& topic, std::int32_t index)
      : job_(job),
        cluster_(job.cluster),
        topic_(topic),
        partition_{topic.created, index},
        entry_(topic.source->partitions[static_cast<std::size_t>(index)]),
        folder_(partition_folder(*topic.source, static_cast<std::size_t>(index))),
        plan_(topic.plans[static_cast<std::size_t>(index)]) {}

  aio::Task<base::Result<>> run() {
    const std::int64_t records_end = plan_.end_offset;
    if (records_end == 0) co_return base::Result<>{};
    CO_TRY(co_await read_end());
    CO_TRY(co_await restore_range(plan_.earlier, entry_.start_offset, plan_.earlier_end));
    CO_TRY(co_await restore_range(entry_, std::max(entry_.start_offset, plan_.earlier_end), records_end));
    job_.progress.bytes_done += plan_.size_bytes - bytes_done_;
    CO_TRY_ASSIGN(const auto turn, co_await job_.turns.acquire());
    if (end_ < records_end) {
      // The last records were deleted or compacted away, but the next one must get the same offset.
      kafka::RecordBatchOptions options;
      options.base_offset = kafka::Offset(records_end - 1);
      const base::Bytes filler = kafka::empty_batch(options, options.base_offset, kafka::kNoTimestamp);
      CO_TRY(co_await append({filler, records_end}));
    }
    co_return co_await cluster_.retry("cannot abort open transactions",
                                      [&] { return abort_open(records_end); });
  }

 private:
  aio::Task<base::Result<>> read_end() {
    CO_TRY_ASSIGN(const auto turn, co_await job_.turns.acquire());
    CO_TRY_ASSIGN(end_, co_await read_only_end(job_, topic_, partition_.index));
    co_return base::Result<>{};
  }

  aio::Task<base::Result<>> restore_range(const PartitionEntry& source, std::int64_t start,
                                          std::int64_t end) {
    if (start >= end) co_return base::Result<>{};
    CO_TRY_ASSIGN(const ChunkIndex chunks, co_await read_chunk_index(job_.bucket, folder_, source.index));
    ChunkIndex missing;
    for (const Chunk& chunk : chunks) {
      if (chunk.end_offset <= start || chunk.start_offset >= end) continue;
      if (std::min(chunk.end_offset, end) > end_) {
        missing.push_back(chunk);
      } else {
        count_as_done(chunk);
      }
    }
    co_return co_await read_chunks(job_.bucket, folder_, missing,
                                   [&](const Chunk& chunk, base::Result<base::Bytes> read) {
                                     return restore_chunk(chunk, std::move(read), start, end);
                                   });
  }

  void count_as_done(const Chunk& chunk) {
    const std::int64_t bytes = std::min(chunk.object.size_bytes, plan_.size_bytes - bytes_done_);
    bytes_done_ += bytes;
    job_.progress.bytes_done += bytes;
  }

  aio::Task<base::Result<>> restore_chunk(const Chunk& chunk, base::Result<base::Bytes> read,
                                          std::int64_t start, std::int64_t end) {
    CO_TRY_ASSIGN(base::Bytes content, std::move(read));
    CO_TRY_ASSIGN(const auto turn, co_await job_.turns.acquire());
    CO_TRY(co_await wait_for_disk_space(job_, topic_, partition_.index, chunk.object.size_bytes));
    const auto runs =
        co_await aio::run_blocking(cluster_.reactor(), [&]() -> base::Result<std::vector<RestoredRun>> {
          TRY_ASSIGN(content, trim_chunk(std::move(content), start, end, topic_.transactions.get()));
          return prepare_chunk(content);
        });
    if (!runs) {
      co_return base::fail(
          base::Errc::kCorrupt,
          fmt::format("the object {} is corrupt: {}", job_.bucket.location_of(folder_ + chunk.object.name),
                      runs.error().what()));
    }
    for (const RestoredRun& run : *runs) {
      if (run.end_offset > end_) CO_TRY(co_await append(run));
    }
    count_as_done(chunk);
    co_return base::Result<>{};
  }

  aio::Task<base::Result<>> append(RestoredRun run) {
    CO_TRY(co_await send_restored(job_, topic_, partition_.index, end_, run.batches));
    end_ = run.end_offset;
    co_return base::Result<>{};
  }

  // It succeeds only when the leader reports no open transaction.
  aio::Task<base::Result<>> abort_open(std::int64_t records_end) {
    CO_TRY(check_still_owned(job_, topic_));
    CO_TRY_ASSIGN(const auto markers, co_await peers::make_abort_markers(cluster_, partition_, end_));
    if (markers.count == 0) co_return base::Result<>{};
    if (end_ + markers.count - records_end >= kAbortsMax)
      co_return base::fail(base::Errc::kLimitExceeded, fmt::format("there are more than {}", kAbortsMax));
    CO_TRY(co_await append({markers.batches, end_ + markers.count}));
    co_return base::fail(base::Errc::kUnavailable, "the leader still reports some");
  }

  JobContext& job_;
  ClusterClient& cluster_;
  const RestoredTopic& topic_;
  const TopicPartition partition_;
  const PartitionEntry& entry_;
  const std::string folder_;
  const PartitionPlan& plan_;
  std::int64_t end_ = 0;  // The log is known to reach this offset.
  std::int64_t bytes_done_ = 0;
};

}  // namespace

aio::Task<base::Result<std::int64_t>> read_only_end(JobContext& job, const RestoredTopic& topic,
                                                    std::int32_t index) {
  return send_restored(job, topic, index, 0, {});
}

aio::Task<base::Result<>> restore_partition(JobContext& job, const RestoredTopic& topic, std::int32_t index) {
  co_await aio::yield(job.cluster.reactor());  // An empty partition would not let requests run.
  PartitionRestore restore(job, topic, index);
  const auto restored = co_await restore.run();
  if (!restored)
    co_return job.turns.fail(restored.error().context(fmt::format("partition {}-{}", topic.name, index)));
  ++job.progress.partitions_done;
  co_return restored;
}

}  // namespace penstock::backup
