#include "kafka/backup/sweep.h"

#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace penstock::backup {

namespace {

class Sweep {
 public:
  Sweep(Bucket& bucket, Lock& lock, Progress& progress) : bucket_(bucket), lock_(lock), progress_(progress) {}

  aio::Task<base::Result<>> run() {
    CO_TRY_ASSIGN(const auto manifests, co_await list_backups(bucket_));
    for (const Manifest& manifest : manifests) CO_TRY(co_await note_references(manifest));
    for (const std::string_view folder : {kDataFolder, kMetadataFolder, kUnfinishedFolder})
      CO_TRY(co_await sweep_folder(std::string(folder)));
    co_return base::Result<>{};
  }

 private:
  static std::unexpected<base::Error> in_doubt(const base::Error& error, std::string_view backup) {
    if (error.code() != base::Errc::kCorrupt && error.code() != base::Errc::kUnsupported)
      return base::fail(error);
    return base::fail(error.context(fmt::format(
        "unreferenced objects are kept until the unreadable backup {} is repaired or deleted", backup)));
  }

  aio::Task<base::Result<>> note_references(const Manifest& manifest) {
    CO_TRY(co_await lock_.renew());
    const auto contents = co_await read_backup(bucket_, manifest);
    if (!contents) co_return in_doubt(contents.error(), manifest.name);
    metadata_.insert(manifest.metadata.name);
    for (const auto [topic, partition] : partitions_of(*contents)) {
      const TopicEntry& entry = contents->topics[topic];
      indexes_[partition_folder(entry, partition)].emplace(entry.partitions[partition].index, manifest.name);
    }
    co_return base::Result<>{};
  }

  // A listing is sorted, so the objects of one folder are adjacent.
  aio::Task<base::Result<>> enter(std::string folder) {
    needed_ = folder == kMetadataFolder ? metadata_ : std::set<std::string>();
    if (const auto found = indexes_.find(folder); found != indexes_.end()) {
      for (const auto& [index, backup] : found->second) {
        CO_TRY(co_await lock_.renew());
        const auto chunks = co_await bucket_.read_index(folder, index);
        if (!chunks) co_return in_doubt(chunks.error(), backup);
        needed_.insert(index.name);
        for (const Chunk& chunk : *chunks) needed_.insert(chunk.object.name);
      }
    }
    folder_ = std::move(folder);
    co_return base::Result<>{};
  }

  aio::Task<base::Result<>> sweep_folder(std::string top) {
    std::string token;
    do {
      CO_TRY_ASSIGN(objects::ListPage page, co_await bucket_.list_page(top, token));
      std::vector<std::string> unreferenced;
      std::int64_t bytes = 0;
      for (const objects::ObjectInfo& object : page.objects) {
        std::string key = top + object.key;
        const std::size_t name_at = key.rfind('/') + 1;
        if (key.substr(0, name_at) != folder_) CO_TRY(co_await enter(key.substr(0, name_at)));
        if (needed_.contains(key.substr(name_at))) continue;
        unreferenced.push_back(std::move(key));
        bytes += object.size_bytes;
      }
      CO_TRY(co_await lock_.renew());
      CO_TRY(co_await bucket_.remove(std::move(unreferenced)));
      progress_.bytes_done += bytes;
      token = std::move(page.next_page_token);
    } while (!token.empty());
    co_return base::Result<>{};
  }

  Bucket& bucket_;
  Lock& lock_;
  Progress& progress_;
  std::set<std::string> metadata_;
  // This maps each partition's folder to its indexes, and each index to one backup that has it.
  std::map<std::string, std::map<ObjectRef, std::string>> indexes_;
  std::string folder_;
  std::set<std::string> needed_;  // These are the referenced names in `folder_`.
};

}  // namespace

aio::Task<base::Result<>> sweep(Bucket& bucket, Lock& lock, Progress& progress) {
  Sweep work(bucket, lock, progress);
  co_return co_await work.run();
}

}  // namespace penstock::backup
