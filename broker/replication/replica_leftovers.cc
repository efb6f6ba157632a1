// What lies in the log directory and is not, or no longer, assigned to this broker. It is deleted when
// records of the metadata log say that it is not needed; else it is kept beside, and a person decides.

#include <map>
#include <utility>

#include "base/aio/sleep.h"
#include "broker/replication/batches.h"
#include "broker/replication/logger.h"
#include "broker/replication/replica_manager.h"
#include "broker/replication/shard.h"
#include "broker/storage/partition_metadata.h"
#include "broker/storage/removal_delay.h"

namespace penstock::replication {

namespace {

// At 80%, the operator ends the undelete window of topics, so the files of deleted ones must go earlier.
constexpr int kKeptLogsPercentMax = 70;
constexpr std::int64_t kSpaceCheckIntervalMs = 60'000;

std::string text_of(const std::optional<base::Uuid>& topic_id) {
  return topic_id ? "topic ID " + topic_id->to_string()
                  : "an unknown topic (partition.metadata is missing or malformed)";
}

}  // namespace

aio::Task<base::Result<>> ReplicaManager::scan(aio::Reactor& home) {
  auto look = [this] { return logs_.list_partitions(); };
  CO_TRY_ASSIGN(auto found, co_await aio::run_blocking(home, std::move(look)));
  const auto inspect = [&](std::span<storage::PartitionDirectory> batch) -> aio::Task<base::Result<>> {
    co_return co_await aio::run_blocking(home, [&]() -> base::Result<> {
      for (storage::PartitionDirectory& directory : batch) TRY(logs_.inspect(directory));
      return {};
    });
  };
  CO_TRY(co_await run_in_batches(home, std::span(found), kStartupOpenersMax, inspect));
  for (const storage::PartitionDirectory& directory : found) {
    on_disk_[directory.partition] = {.topic_id = directory.topic_id};
  }
  auto look_for_leftovers = [this] {
    auto removals = logs_.deleted_leftovers();
    if (removals && !has_room_(kLogsOfRoom)) {
      for (storage::BackgroundJob& removal : *removals) removal.delay_ms = 0;
    }
    return removals;
  };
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
    logs_.forget_lost_logs([&](const storage::TopicPartition& name) { return wanted.contains(name); });
    // A flipped bit in partition.metadata must not turn a log into a stray.
    for (const auto& [name, topic_id] : wanted) {
      const auto found = on_disk_.find(name);
      if (found == on_disk_.end() || found->second.topic_id == topic_id ||
          hosted_.contains(found->second.key_of(name)))
        continue;
      const base::Result<bool> is_corrected = co_await aio::run_blocking(home, [&] {
        return storage::correct_partition_metadata(logs_.disk(), logs_.path() + "/" + name.to_string(),
                                                   topic_id);
      });
      if (!is_corrected) {
        logger.error("Failed to verify the topic ID of log {}: {}", name.to_string(),
                     is_corrected.error().what());
        on_disk_[name] = {};
      } else if (*is_corrected) {
        on_disk_[name] = {.topic_id = topic_id};
      }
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
    const std::int64_t delay_ms =
        closing && has_room_(kLogsOfRoom) ? closing->config().file_delete_delay_ms : 0;
    // If this fails, a restart ends the delay.
    if (delay_ms > 0)
      std::ignore =
          storage::write_removal_delay(logs_.disk(), logs_.path() + "/" + name.to_string(), delay_ms);
    TRY_ASSIGN(removal, logs_.delete_log(name, key.topic_id, storage::DeletionReason::kReplicaRemoved));
    removal->delay_ms = delay_ms;
    return std::string();
  };
  const base::Result<std::string> moved = co_await aio::run_blocking(home, std::move(move));
  logs_made_at_checkpoint_.reset();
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
  const aio::CancelToken alarm = removal_alarm_.token();
  const auto has_space = [this] {
    return storage::volume_used_percent(logs_.disk(), logs_.path() + "/meta.properties") <
           kKeptLogsPercentMax;
  };
  for (std::int64_t left_ms = removal.delay_ms; left_ms > 0;) {
    const std::int64_t step_ms = std::min(left_ms, kSpaceCheckIntervalMs);
    left_ms -= step_ms;
    if (stopping_.is_cancelled() || !co_await aio::sleep_for(home, base::milliseconds(step_ms), alarm)) break;
    if (left_ms > 0 && !co_await aio::run_blocking(home, has_space)) break;
  }
  if (removal.delay_ms > 0 && stopping_.is_cancelled()) co_return;
  // Left over when it fails: the next start finds it by its name.
  const base::Result<> removed = co_await aio::run_blocking(home, [&removal] { return removal.run(); });
  if (!removed) logger.warn("{}: {}", removal.what, removed.error().what());
}

}  // namespace penstock::replication
