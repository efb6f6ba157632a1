#include "broker/backup/earlier_backup.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "broker/backup/offset_replay.h"

namespace penstock::backup {

aio::Task<base::Result<>> EarlierBackup::load(std::int64_t until_ms) {
  if (std::exchange(is_loaded_, true)) co_return base::Result<>{};
  CO_TRY_ASSIGN(const auto manifests, co_await list_backups(job_.bucket));
  for (const Manifest& manifest : manifests | std::views::reverse) {
    if (!manifest.error.empty() || manifest.cluster_id != restored_.cluster_id ||
        manifest.time_ms > until_ms || manifest.id >= restored_.id)
      continue;
    auto contents = co_await read_backup(job_.bucket, manifest);
    if (!contents && contents.error().code() == base::Errc::kCorrupt) continue;
    CO_TRY_ASSIGN(contents_, std::move(contents));
    manifest_ = manifest;
    if (holder_.empty()) break;
    const base::Result<> held = co_await hold_.emplace(job_.bucket, manifest.name, holder_).acquire();
    // The hold of the restored backup has already warned if this cluster cannot write one.
    if (!held && held.error().code() != base::Errc::kIo) co_return held;
    break;
  }
  co_return base::Result<>{};
}

aio::Task<> EarlierBackup::release() {
  if (hold_) co_await hold_->release();
}

const TopicEntry* EarlierBackup::topic_like(const TopicEntry& topic) const {
  const TopicEntry* found = find_topic(contents_.topics, topic.name);
  return found != nullptr && found->id == topic.id ? found : nullptr;
}

const GroupEntry* EarlierBackup::group(const std::string& id) const {
  const auto found = std::ranges::find(contents_.groups, id, &GroupEntry::id);
  return found == contents_.groups.end() ? nullptr : &*found;
}

}  // namespace penstock::backup
