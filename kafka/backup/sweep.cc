#include "kafka/backup/sweep.h"

#include <map>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/aio/concurrently.h"
#include "kafka/backup/keys.h"

namespace penstock::backup {

namespace {

constexpr std::size_t kIndexesAtOnce = 16;

class Sweep {
 public:
  Sweep(Bucket& bucket, Lock& lock, Progress& progress, std::size_t references_max)
      : bucket_(bucket), lock_(lock), progress_(progress), references_max_(references_max) {}

  aio::Task<base::Result<>> run() {
    CO_TRY(co_await check_manifest_keys());
    CO_TRY_ASSIGN(manifests_, co_await list_backups(bucket_));
    CO_TRY(co_await load_references(""));
    for (const std::string_view folder : {kDataFolder, kHistoryFolder, kMetadataFolder, kUnfinishedFolder})
      CO_TRY(co_await sweep_folder(std::string(folder)));
    if (manifests_.empty()) CO_TRY(co_await sweep_folder(std::string(kAccessFolder)));
    if (refused_count_ > 0)
      progress_.warn(
          fmt::format("The store refused to delete {} of the unreferenced objects. The next backup or "
                      "deletion tries again. The first error was: {}",
                      refused_count_, first_refusal_));
    co_return base::Result<>{};
  }

 private:
  using Indexes = std::map<ObjectRef, const Manifest*>;  // Each index maps to one backup that has it.

  static std::unexpected<base::Error> in_doubt(const base::Error& error, std::string_view backup) {
    if (error.code() != base::Errc::kCorrupt && error.code() != base::Errc::kUnsupported)
      return base::fail(error);
    return base::fail(error.context(fmt::format(
        "unreferenced objects are kept until the unreadable backup {} is repaired or deleted", backup)));
  }

  // A manifest that was renamed, or that a later release wrote, may refer to any object.
  aio::Task<base::Result<>> check_manifest_keys() {
    CO_TRY_ASSIGN(const auto unknown, co_await bucket_.find_unknown(std::string(kManifestFolder)));
    if (!unknown) co_return base::Result<>{};
    co_return base::fail(
        base::Errc::kCorrupt,
        fmt::format("unreferenced objects are kept because {} may be the manifest of a backup, but its key "
                    "is not of the form manifests/NAME/ID. Restore its original key, or delete the object "
                    "if you do not need that backup",
                    bucket_.location_of(*unknown)));
  }

  // Loads the references of `first` and of as many later folders as the limit allows.
  aio::Task<base::Result<>> load_references(std::string first) {
    indexes_.clear();
    loaded_from_ = std::move(first);
    loaded_until_.reset();
    std::size_t count = 0;
    for (const Manifest& manifest : manifests_) {
      CO_TRY(co_await lock_.renew());
      const auto contents = co_await read_backup(bucket_, manifest);
      if (!contents) co_return in_doubt(contents.error(), manifest.name);
      metadata_.insert(manifest.metadata.name);
      for (const auto [topic, partition] : partitions_of(*contents)) {
        const TopicEntry& entry = contents->topics[topic];
        const std::string folder = partition_folder(entry, partition);
        if (is_loaded(folder) &&
            indexes_[folder].emplace(entry.partitions[partition].index, &manifest).second)
          ++count;
      }
      while (count > references_max_ && indexes_.size() > 1) {
        const auto last = indexes_.extract(std::prev(indexes_.end()));
        count -= last.mapped().size();
        loaded_until_ = last.key();
      }
    }
    co_return base::Result<>{};
  }

  bool is_loaded(const std::string& folder) const {
    return folder >= loaded_from_ && (!loaded_until_ || folder < *loaded_until_);
  }

  aio::Task<base::Result<>> note_chunks(std::string folder, ObjectRef index, const Manifest& backup) {
    CO_TRY(co_await lock_.renew());
    const auto chunks = co_await bucket_.read_index(std::move(folder), index);
    if (!chunks) co_return in_doubt(chunks.error(), backup.name);
    needed_.insert(index.name);
    for (const Chunk& chunk : *chunks) needed_.insert(chunk.object.name);
    co_return base::Result<>{};
  }

  // A listing is sorted, so the objects of one folder are adjacent.
  aio::Task<base::Result<>> enter(std::string folder) {
    if (folder.starts_with(kDataFolder) && !is_loaded(folder)) CO_TRY(co_await load_references(folder));
    // A backup's history has the same name as its metadata.
    needed_ = folder == kMetadataFolder || folder == kHistoryFolder ? metadata_ : std::set<std::string>();
    if (const auto found = indexes_.find(folder); found != indexes_.end()) {
      const std::vector<Indexes::value_type> indexes(found->second.begin(), found->second.end());
      CO_TRY(co_await aio::run_concurrently(
          bucket_.reactor(), indexes.size(), kIndexesAtOnce,
          [&](std::size_t i) { return note_chunks(folder, indexes[i].first, *indexes[i].second); }));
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
        // A mark stays for as long as its object.
        const std::size_t name_end = key.size() - (key.ends_with(kDamagedSuffix) ? kDamagedSuffix.size() : 0);
        if (needed_.contains(key.substr(name_at, name_end - name_at))) continue;
        // One marker stays, so that the next backup repeats the sweep.
        if (top == kUnfinishedFolder && refused_count_ > 0 && !std::exchange(has_kept_marker_, true))
          continue;
        unreferenced.push_back(std::move(key));
        bytes += object.size_bytes;
      }
      CO_TRY(co_await lock_.renew());
      CO_TRY_ASSIGN(const auto refused, co_await bucket_.remove_unprotected(std::move(unreferenced)));
      if (refused_count_ == 0 && !refused.empty()) first_refusal_ = refused.front().error.what();
      refused_count_ += refused.size();
      progress_.bytes_done += bytes;
      token = std::move(page.next_page_token);
    } while (!token.empty());
    co_return base::Result<>{};
  }

  Bucket& bucket_;
  Lock& lock_;
  Progress& progress_;
  const std::size_t references_max_;
  std::vector<Manifest> manifests_;
  std::set<std::string> metadata_;
  // This is complete for the partitions' folders in [loaded_from_, loaded_until_).
  std::map<std::string, Indexes> indexes_;
  std::string loaded_from_;
  std::optional<std::string> loaded_until_;
  std::string folder_;
  std::set<std::string> needed_;  // These are the referenced names in `folder_`.
  std::size_t refused_count_ = 0;
  std::string first_refusal_;
  bool has_kept_marker_ = false;
};

}  // namespace

aio::Task<base::Result<>> sweep(Bucket& bucket, Lock& lock, Progress& progress, std::size_t references_max) {
  Sweep work(bucket, lock, progress, references_max);
  co_return co_await work.run();
}

}  // namespace penstock::backup
