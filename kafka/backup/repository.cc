#include "kafka/backup/repository.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/aio/concurrently.h"
#include "kafka/backup/chunk_reader.h"
#include "kafka/backup/keys.h"
#include "kafka/backup/lock.h"
#include "kafka/backup/partition_tasks.h"
#include "kafka/backup/pins.h"
#include "kafka/backup/restore_hold.h"
#include "kafka/backup/sweep.h"

namespace penstock::backup {

namespace {

constexpr std::size_t kWarningsMax = 20;
constexpr std::int64_t kManifestBytesMax = 64 << 10;
constexpr std::size_t kManifestsAtOnce = 8;

// Fills in the manifest that has this name and ID. It clears the name if the backup has just been deleted.
aio::Task<base::Result<>> load_manifest(Bucket& bucket, Manifest& manifest) {
  const std::string key = manifest_key(manifest);
  const auto content = co_await bucket.get(key, kManifestBytesMax);
  if (!content) {
    if (content.error().code() != base::Errc::kCorrupt) co_return base::fail(content.error());
    manifest.error = content.error().what();
  } else if (!*content) {
    manifest.name.clear();
  } else if (auto decoded = decode_manifest(base::as_text(**content)); !decoded) {
    manifest.error = fmt::format("cannot read {}: {}", bucket.location_of(key), decoded.error().what());
  } else if (manifest_key(*decoded) != key) {
    manifest.error = fmt::format("{} is the manifest of another backup", bucket.location_of(key));
  } else {
    manifest = std::move(*decoded);
    manifest.location = bucket.location();
  }
  co_return base::Result<>{};
}

// `within` is empty, or is a name and a slash.
aio::Task<base::Result<std::vector<Manifest>>> load_manifests(Bucket& bucket, std::string within) {
  CO_TRY_ASSIGN(const auto objects, co_await bucket.list(std::string(kManifestFolder) + within));
  std::vector<Manifest> manifests;
  for (const objects::ObjectInfo& object : objects) {
    const std::string path = within + object.key;
    const std::size_t slash = path.find('/');
    if (slash != std::string::npos)
      manifests.push_back({.name = path.substr(0, slash), .id = path.substr(slash + 1)});
  }
  CO_TRY(co_await aio::run_concurrently(bucket.reactor(), manifests.size(), kManifestsAtOnce,
                                        [&](std::size_t i) { return load_manifest(bucket, manifests[i]); }));
  std::erase_if(manifests, [](const Manifest& manifest) { return manifest.name.empty(); });
  std::ranges::sort(manifests, {}, &Manifest::id);
  co_return manifests;
}

struct Verification {
  Bucket& bucket;
  Progress& progress;
  std::optional<base::Error> first_damage{};
  std::int64_t damaged = 0;
};

// The verification goes on after a corrupt object, so that it marks all of them.
aio::Task<base::Result<>> mark_damaged(Verification& work, std::string key, base::Error error) {
  if (error.code() != base::Errc::kCorrupt) co_return base::fail(std::move(error));
  if (work.damaged++ == 0) work.first_damage = error;
  if (!co_await work.bucket.put(key + std::string(kDamagedSuffix), base::as_bytes(error.what()))) {
    work.progress.warn(
        "A corrupt object could not be marked, so later backups may refer to it. Take the next backup with "
        "--full.");
  }
  co_return base::Result<>{};
}

aio::Task<base::Result<>> verify_partition(Verification& work, const TopicEntry& topic,
                                           std::size_t partition) {
  const std::string folder = partition_folder(topic, partition);
  const std::string name = fmt::format("partition {}-{}", topic.name, partition);
  const ObjectRef& listed = topic.partitions[partition].index;
  const auto index = co_await read_chunk_index(work.bucket, folder, listed);
  if (!index) co_return co_await mark_damaged(work, folder + listed.name, index.error().context(name));
  const auto check = [&](const Chunk& chunk, base::Result<base::Bytes> content) -> aio::Task<base::Result<>> {
    if (!content)
      CO_TRY(co_await mark_damaged(work, folder + chunk.object.name, content.error().context(name)));
    work.progress.bytes_done += chunk.object.size_bytes;
    co_return base::Result<>{};
  };
  CO_TRY(co_await read_chunks(work.bucket, folder, *index, check));
  ++work.progress.partitions_done;
  co_return base::Result<>{};
}

aio::Task<base::Result<>> delete_locked(Bucket& bucket, Lock& lock, std::string name,
                                        std::vector<std::string> manifests, std::string id,
                                        Progress& progress) {
  if (!manifests.empty()) {
    CO_TRY(co_await check_not_pinned(bucket, name));
    CO_TRY(co_await check_not_held(bucket, lock, std::move(name)));
    // A full bucket must not prevent the deletion that frees space, so a failure is ignored.
    std::ignore = co_await bucket.put(std::string(kUnfinishedFolder) + id, base::as_bytes(id));
    CO_TRY(co_await lock.renew());
    CO_TRY(co_await bucket.remove(std::move(manifests)));
  }
  co_return co_await sweep(bucket, lock, progress);
}

// `manifests` are the keys of the backup `name`. Both are empty to delete only unreferenced objects.
aio::Task<base::Result<>> delete_and_sweep(Bucket& bucket, std::string name,
                                           std::vector<std::string> manifests, base::Random& random,
                                           Progress& progress) {
  progress.step = "Deleting unreferenced objects";
  const std::string id = new_id(bucket.reactor().wall_ms(), random);
  Lock lock(bucket, Lock::Purpose::kDeletion, id + deletion_suffix(name));
  CO_TRY(co_await lock.acquire());
  const base::Result<> deleted =
      co_await delete_locked(bucket, lock, std::move(name), std::move(manifests), id, progress);
  co_await lock.release();
  co_return deleted;
}

}  // namespace

void Progress::warn(std::string warning) {
  if (warnings.size() < kWarningsMax && std::ranges::find(warnings, warning) == warnings.end())
    warnings.push_back(std::move(warning));
}

void Progress::record(account::State state, std::string item, std::string message) {
  if (account::is_gap(state)) warn(message);
  account.add({state, std::move(item), std::move(message)});
}

std::vector<PartitionPlace> partitions_of(const Contents& contents) {
  std::vector<PartitionPlace> places;
  for (std::size_t topic = 0; topic < contents.topics.size(); ++topic) {
    for (std::size_t partition = 0; partition < contents.topics[topic].partitions.size(); ++partition)
      places.push_back({topic, partition});
  }
  return places;
}

std::string manifest_key(const Manifest& manifest) {
  return fmt::format("{}{}/{}", kManifestFolder, manifest.name, manifest.id);
}

aio::Task<base::Result<std::vector<Manifest>>> list_backups(Bucket& bucket) {
  return load_manifests(bucket, "");
}

aio::Task<base::Result<Manifest>> find_backup(Bucket& bucket, std::string name) {
  CO_TRY(validate_backup_name(name));
  CO_TRY_ASSIGN(const auto manifests, co_await load_manifests(bucket, name + "/"));
  if (!manifests.empty()) co_return manifests.back();
  co_return base::fail(base::Errc::kNotFound,
                       fmt::format("{} has no backup named {}", bucket.location(), name));
}

aio::Task<base::Result<Contents>> read_backup(Bucket& bucket, const Manifest& manifest) {
  if (!manifest.error.empty()) co_return base::fail(base::Errc::kCorrupt, manifest.error);
  co_return co_await bucket.read_contents(manifest.metadata);
}

aio::Task<base::Result<Manifest>> verify_backup(Bucket& bucket, std::string name, Progress& progress) {
  progress.step = "Verifying objects";
  CO_TRY_ASSIGN(Manifest manifest, co_await find_backup(bucket, std::move(name)));
  CO_TRY_ASSIGN(const Contents contents, co_await read_backup(bucket, manifest));
  CO_TRY(co_await bucket.read_history(manifest.history));
  if (!manifest.warning.empty()) progress.warn(manifest.warning);
  const std::vector<PartitionPlace> places = partitions_of(contents);
  progress.partitions_total = std::ssize(places);
  progress.bytes_total = manifest.size_bytes;
  Verification work{bucket, progress};
  CO_TRY(co_await run_partition_tasks(
      bucket.reactor(), places.size(),
      [&](std::size_t i) {
        return contents.topics[places[i].topic].partitions[places[i].partition].size_bytes;
      },
      [&](std::size_t i) {
        return verify_partition(work, contents.topics[places[i].topic], places[i].partition);
      }));
  if (work.damaged > 1) progress.warn(fmt::format("{} objects are missing or corrupt.", work.damaged));
  if (work.first_damage) co_return base::fail(*work.first_damage);
  co_return manifest;
}

aio::Task<base::Result<>> delete_backup(Bucket& bucket, std::string name, base::Random& random,
                                        Progress& progress) {
  CO_TRY(validate_backup_name(name));
  const std::string folder = fmt::format("{}{}/", kManifestFolder, name);
  CO_TRY_ASSIGN(const auto objects, co_await bucket.list(folder));
  if (objects.empty()) co_return co_await delete_leftovers(bucket, random, progress);
  std::vector<std::string> keys;
  for (const objects::ObjectInfo& object : objects) keys.push_back(folder + object.key);
  co_return co_await delete_and_sweep(bucket, std::move(name), std::move(keys), random, progress);
}

aio::Task<base::Result<>> delete_leftovers(Bucket& bucket, base::Random& random, Progress& progress) {
  CO_TRY_ASSIGN(const auto unfinished, co_await bucket.list(std::string(kUnfinishedFolder)));
  if (unfinished.empty()) co_return base::Result<>{};
  co_return co_await delete_and_sweep(bucket, "", {}, random, progress);
}

}  // namespace penstock::backup
