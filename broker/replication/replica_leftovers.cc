// What lies in the log directory and is not, or no longer, assigned to this broker. It is deleted when
// records of the metadata log say that it is not needed; else it is kept beside, and a person decides.

#include <map>
#include <utility>

#include "base/aio/sleep.h"
#include "broker/replication/logger.h"
#include "broker/replication/replica_manager.h"
#include "broker/replication/shard.h"

namespace penstock::replication {

namespace {

std::string text_of(const std::optional<base::Uuid>& topic_id) {
  return topic_id ? "topic ID " + topic_id->to_string()
                  : "an unknown topic (partition.metadata is missing or malformed)";
}

}  // namespace

aio::Task<base::Result<>> ReplicaManager::scan(aio::Reactor& home) {
  auto look = [this] { return logs_.partitions(); };
  CO_TRY_ASSIGN(const auto found, co_await aio::run_blocking(home, std::move(look)));
  for (const storage::PartitionDirectory& directory : found) {
    on_disk_[directory.partition] = {.topic_id = directory.topic_id};
  }
  auto look_for_leftovers = [this] { return logs_.deleted_leftovers(); };
  CO_TRY_ASSIGN(auto leftovers, co_await aio::run_blocking(home, std::move(look_for_leftovers)));
  for (storage::BackgroundJob& removal : leftovers) {
    aio::spawn(gate_, "remove leftover", remove_files(home, std::move(removal)));
  }
  co_return base::Result<>{};
}

void ReplicaManager::note_given_up(const LocalChanges& changes) {
  if (changes.scope == LocalChanges::Scope::kChange) {
    // Everything on disk is hosted by now.
    for (const PartitionKey& key : changes.removed) {
      const auto hosted = hosted_.find(key);
      if (hosted != hosted_.end()) on_disk_[hosted->second].is_given_up = changes.given_up.contains(key);
    }
    return;
  }
  if (!changes.given_up.is_empty()) {
    for (auto& [name, directory] : on_disk_) {
      directory.is_given_up |= directory.topic_id && changes.given_up.contains(directory.key_of(name));
    }
  }
  // What came back since, by the same records, is needed.
  for (const LocalChanges::Hosted& hosted : changes.hosted) {
    const PartitionKey& key = hosted.replica.key;
    const auto found = on_disk_.find({hosted.replica.topic, key.partition});
    if (found != on_disk_.end() && found->second.topic_id == key.topic_id) found->second.is_given_up = false;
  }
}

aio::Task<> ReplicaManager::let_go_unwanted(aio::Reactor& home, const LocalChanges& changes) {
  std::map<storage::TopicPartition, std::optional<base::Uuid>> unwanted;  // With the topic of that name.
  for (const PartitionKey& key : changes.removed) {
    if (const auto hosted = hosted_.find(key); hosted != hosted_.end()) unwanted[hosted->second];
  }
  if (changes.scope == LocalChanges::Scope::kAll) {
    std::map<storage::TopicPartition, base::Uuid> wanted;
    for (const LocalChanges::Hosted& hosted : changes.hosted) {
      wanted[{hosted.replica.topic, hosted.replica.key.partition}] = hosted.replica.key.topic_id;
    }
    for (const auto& [name, directory] : on_disk_) {
      const auto found = wanted.find(name);
      if (found == wanted.end()) {
        unwanted[name];
      } else if (directory.topic_id && directory.topic_id != found->second) {  // Else open_log() decides.
        unwanted[name] = found->second;
      }
    }
  }
  // One that stays is in nobody's way until a topic has its name; open_log() tries again then.
  for (auto& [name, successor] : unwanted) std::ignore = co_await let_go(home, name, successor);
}

aio::Task<base::Result<>> ReplicaManager::let_go(aio::Reactor& home, storage::TopicPartition name,
                                                 std::optional<base::Uuid> successor) {
  const OnDisk directory = on_disk_.at(name);
  const PartitionKey key = directory.key_of(name);
  std::unique_ptr<storage::Log> dropped;
  if (hosted_.erase(key) > 0) {
    Shard& shard = shard_of(key);
    auto take = [&] {
      if (shard.fetchers) shard.fetchers->remove(key);
      return shard.set.remove(key);
    };
    dropped = co_await aio::run_on(home, *shard.reactor, std::move(take));
  }
  std::optional<storage::BackgroundJob> removal;
  auto move = [&]() -> base::Result<std::string> {
    // What a stray has is kept as well as can be; a restart would have to look through it anyway.
    if (dropped && !directory.is_given_up) std::ignore = dropped->close();
    const std::unique_ptr<storage::Log> closing = std::move(dropped);
    if (!directory.is_given_up) return logs_.set_aside(name, directory.topic_id);
    TRY_ASSIGN(removal, logs_.delete_log(name, key.topic_id, storage::DeletionReason::kReplicaRemoved));
    if (closing && has_room_(kLogsOfRoom)) removal->delay_ms = closing->config().file_delete_delay_ms;
    return std::string();
  };
  const base::Result<std::string> moved = co_await aio::run_blocking(home, std::move(move));
  if (!moved) {
    logger.error("Failed to remove the log directory of {}, which is no longer assigned to this broker: {}",
                 name.to_string(), moved.error().what());
    co_return base::fail(moved.error());
  }
  on_disk_.erase(name);
  if (removal) {
    logger.info("Deleted the log of partition {}: its topic was deleted or the replica was reassigned",
                name.to_string());
    aio::spawn(gate_, "remove log", remove_files(home, std::move(*removal)));
    co_return base::Result<>{};
  }
  logger.warn(
      "Found stray log {}/{}: it belongs to {}, and the cluster metadata does not assign it to this "
      "broker{}. Its records are kept in {}.",
      logs_.path(), name.to_string(), text_of(directory.topic_id),
      successor ? "; the topic of that name now has ID " + successor->to_string() : "", *moved);
  co_return base::Result<>{};
}

aio::Task<> ReplicaManager::remove_files(aio::Reactor& home, storage::BackgroundJob removal) {
  if (removal.delay_ms > 0) {
    // The operator expects the space to be free soon, and would otherwise delete more pending topics early.
    constexpr std::int64_t kRemovalDelayMaxMs = 60'000;
    const base::Duration delay = base::milliseconds(std::min(removal.delay_ms, kRemovalDelayMaxMs));
    if (!stopping_.is_cancelled()) std::ignore = co_await aio::sleep_for(home, delay, removal_alarm_.token());
    if (stopping_.is_cancelled()) co_return;
  }
  // Left over when it fails: the next start finds it by its name.
  const base::Result<> removed = co_await aio::run_blocking(home, [&removal] { return removal.run(); });
  if (!removed) logger.warn("{}: {}", removal.what, removed.error().what());
}

}  // namespace penstock::replication
