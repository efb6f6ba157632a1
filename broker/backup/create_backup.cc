#include "broker/backup/create_backup.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "base/quantity_words.h"
#include "broker/backup/backup_pass.h"
#include "broker/backup/held_backup.h"
#include "broker/backup/logger.h"

namespace penstock::backup {

namespace {

constexpr int kBackupPassesMax = 4;

void summarize(const PassResult& pass, Manifest& manifest) {
  manifest.time_ms = pass.time_ms;
  manifest.warning = pass.deleted_records;
  if (!pass.history.unfinished_topics.empty()) {
    manifest.warning +=
        fmt::format("{}{} {}, whose restore had not completed.", manifest.warning.empty() ? "" : " ",
                    kPartialTopicsWarning, base::some_of(pass.history.unfinished_topics));
  }
  manifest.topics = std::ssize(pass.contents.topics);
  manifest.groups = std::ssize(pass.contents.groups);
  manifest.users = static_cast<std::int64_t>(pass.image->scram_users().size());
  pass.image->acls().find({}, [&](const auto& /*entry*/) { ++manifest.acls; });
  manifest.brokers = std::ssize(pass.image->brokers());
  for (const TopicEntry& topic : pass.contents.topics) {
    manifest.partitions += std::ssize(topic.partitions);
    manifest.replication_factor_max = std::max(manifest.replication_factor_max, topic.replication_factor);
    for (const PartitionEntry& partition : topic.partitions) {
      manifest.size_bytes += partition.size_bytes;
      manifest.offsets += partition.end_offset - partition.start_offset;
    }
  }
}

// Returns the copies in this cluster's latest readable backup.
aio::Task<base::Result<PreviousCopies>> load_previous_copies(JobContext& job) {
  CO_TRY_ASSIGN(const auto manifests, co_await list_backups(job.bucket));
  PreviousCopies copies;
  for (const Manifest& manifest : manifests | std::views::reverse) {
    if (manifest.cluster_id != job.cluster_id) continue;
    const auto contents = co_await read_backup(job.bucket, manifest);
    if (!contents && contents.error().code() != base::Errc::kCorrupt) co_return base::fail(contents.error());
    if (!contents) {
      job.progress.warn(fmt::format("The backup {} is damaged: {}", manifest.name, contents.error().what()));
      continue;
    }
    for (const auto [topic, partition] : partitions_of(*contents)) {
      const TopicEntry& entry = contents->topics[topic];
      copies[partition_folder(entry, partition)] = {entry.partitions[partition], entry.is_compacted};
    }
    break;
  }
  co_return copies;
}

aio::Task<base::Result<PassResult>> copy_cluster(JobContext& job, Lock& lock, std::string id, bool is_full) {
  PreviousCopies copies;
  if (!is_full) {
    CO_TRY_ASSIGN(copies, co_await load_previous_copies(job));
  }
  for (int passes = 1;; ++passes) {
    CO_TRY_ASSIGN(PassResult pass, co_await run_pass(job, lock, fmt::format("{}-{}", id, passes), copies));
    const std::string flaw = pass.outdated ? pass.outdated->what() : pass.deleted_records;
    if (flaw.empty()) co_return pass;
    if (passes < kBackupPassesMax) {
      logger.info("Taking a new cut for the backup: {}", flaw);
    } else if (pass.outdated) {
      co_return base::fail(base::Errc::kUnavailable,
                           fmt::format("the cluster changed during each of {} attempts: {}", passes, flaw));
    } else {
      co_return pass;
    }
  }
}

// Writes everything except the manifest.
aio::Task<base::Result<>> write_contents(JobContext& job, Lock& lock, Manifest& manifest, bool is_full) {
  CO_TRY(
      co_await job.bucket.put(std::string(kUnfinishedFolder) + manifest.id, base::as_bytes(manifest.name)));
  CO_TRY_ASSIGN(const PassResult pass, co_await copy_cluster(job, lock, manifest.id, is_full));
  job.progress.step = "Writing the manifest";
  const auto [metadata, history] = co_await aio::run_blocking(job.cluster.reactor(), [&] {
    summarize(pass, manifest);
    return std::pair(encode_contents(pass.contents), encode_history(pass.history));
  });
  if (!manifest.warning.empty()) job.progress.warn(manifest.warning);
  manifest.history = co_await job.bucket.describe(manifest.id, history);
  CO_TRY(co_await job.bucket.put(std::string(kHistoryFolder) + manifest.id, history));
  manifest.metadata = co_await job.bucket.describe(manifest.id, metadata);
  CO_TRY(co_await job.bucket.put(std::string(kMetadataFolder) + manifest.id, metadata));
  co_return co_await lock.renew();
}

aio::Task<base::Result<Manifest>> create_new_backup(JobContext& job, std::string name, bool is_full) {
  const std::int64_t started_ms = job.cluster.reactor().wall_ms();
  Manifest manifest{
      .name = std::move(name), .id = new_id(started_ms, job.random), .cluster_id = job.cluster_id};
  Lock lock(job.bucket, Lock::Purpose::kBackup, manifest.id);
  CO_TRY(co_await lock.acquire());
  if (const auto written = co_await write_contents(job, lock, manifest, is_full); !written) {
    co_await lock.release();
    co_return base::fail(written.error());
  }
  manifest.duration_ms = job.cluster.reactor().wall_ms() - started_ms;
  manifest.uploaded_bytes = job.bucket.uploaded_bytes();
  const std::string text = encode_manifest(manifest);
  // A put that fails may still take effect, so the lock then stays until it expires.
  CO_TRY(co_await job.bucket.put(manifest_key(manifest), base::as_bytes(text)));
  std::vector<std::string> unfinished = {std::string(kUnfinishedFolder) + manifest.id};
  std::ignore = co_await job.bucket.remove(std::move(unfinished));
  co_await lock.release();
  manifest.location = job.bucket.location();
  co_return manifest;
}

}  // namespace

aio::Task<base::Result<Manifest>> create_backup(JobContext& job, std::string name, bool is_full) {
  job.progress.step = "Reading earlier backups";
  const auto existing = co_await find_backup(job.bucket, name);
  if (existing && !existing->error.empty()) co_return base::fail(base::Errc::kCorrupt, existing->error);
  if (existing) job.progress.warn("A backup of this name already existed, so no new one was created.");
  if (existing || existing.error().code() != base::Errc::kNotFound) co_return existing;
  Progress cleanup;
  const base::Result<> cleaned = co_await delete_leftovers(job.bucket, job.random, cleanup);
  if (!cleaned && cleaned.error().code() != base::Errc::kConflict)
    job.progress.warn("The objects of a failed backup were not deleted: " + cleaned.error().what());
  for (std::string& warning : cleanup.warnings) job.progress.warn(std::move(warning));
  co_return co_await create_new_backup(job, std::move(name), is_full);
}

}  // namespace penstock::backup
