#include "broker/server/publish/log_end_reporter.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "base/aio/backoff.h"
#include "base/aio/sleep.h"
#include "broker/replication/visit.h"
#include "broker/storage/leader_epoch_cache.h"

namespace penstock::server {

namespace {

using LogEnd = kafka::AlterPartitionRequest::LogEnd;

constexpr std::size_t kLogEndsPerRequestMax = 2000;
constexpr std::ptrdiff_t kReportedEpochsMax = 8;
constexpr base::Duration kLogEndRetryMin = base::milliseconds(100);
constexpr base::Duration kLogEndRetryMax = base::seconds(2);

// Returns the last leader epochs that have records, in ascending order.
std::vector<kafka::AlterPartitionRequest::EpochStart> last_epochs_of(const storage::Log& local) {
  const auto& entries = local.epochs().entries();
  const auto last =
      std::ranges::lower_bound(entries, local.log_end_offset(), {}, &storage::LeaderEpochCache::Entry::start);
  std::vector<kafka::AlterPartitionRequest::EpochStart> epochs;
  for (auto entry = last - std::min(last - entries.begin(), kReportedEpochsMax); entry != last; ++entry)
    epochs.push_back({.epoch = entry->epoch.value(), .start_offset = entry->start.value()});
  return epochs;
}

std::optional<LogEnd> log_end_of(const replication::PartitionKey& key, replication::Partition* partition) {
  LogEnd end;
  end.topic_id = key.topic_id;
  end.partition_index = key.partition.value();
  end.is_unopened = partition == nullptr;
  if (partition == nullptr) return end;
  if (partition->role() != replication::Role::kOffline) return std::nullopt;
  const storage::Log& local = partition->log();
  end.leader_epoch = partition->leader_epoch().value();
  end.end_offset = local.log_end_offset().value();
  end.is_missing_records = local.is_missing_records();
  end.high_watermark = local.high_watermark().value();
  end.last_epochs = last_epochs_of(local);
  if (local.log_start_offset() < local.log_end_offset())
    end.last_record_epoch =
        local.epoch_at(local.log_end_offset() - 1).value_or(kafka::kNoLeaderEpoch).value();
  return end;
}

}  // namespace

void LogEndReporter::before_apply(const replication::LocalChanges& changes) {
  if (changes.scope == replication::LocalChanges::Scope::kPast) return;
  for (const replication::PartitionKey& key : changes.removed) offline_.erase(key);
  for (const auto& [replica, settings] : changes.hosted) {
    offline_.erase(replica.key);
    if (replica.leader == kafka::kNoNode && replica.replicas.size() > 1) changed_.push_back(replica.key);
  }
}

void LogEndReporter::after_apply(const metadata::MetadataImage& image) {
  for (const replication::PartitionKey& key : std::exchange(changed_, {})) {
    offline_.insert(key);
    unreported_.insert(key);
  }
  if (!parts_.viewer.is_registered(image)) {
    offline_.clear();
    return;
  }
  broker_epoch_ = image.broker(parts_.viewer.self)->epoch;
  // The controller keeps reports only in memory.
  if (std::exchange(controller_epoch_, image.last_epoch()) != image.last_epoch()) unreported_ = offline_;
  if (!unreported_.empty() && !std::exchange(is_running_, true)) aio::spawn(gate_, "log end reports", run());
}

aio::Task<> LogEndReporter::stop() {
  begin_stop();
  co_await gate_.close();
}

aio::Task<> LogEndReporter::run() {
  aio::Backoff backoff(kLogEndRetryMin, kLogEndRetryMax);
  std::set<replication::PartitionKey> failed;
  while (!stopping_.is_cancelled() && !unreported_.empty()) {
    Keys keys;
    while (!unreported_.empty() && keys.size() < kLogEndsPerRequestMax) {
      const replication::PartitionKey key = unreported_.extract(unreported_.begin()).value();
      if (offline_.contains(key)) keys.push_back(key);
    }
    for (const replication::PartitionKey& key : co_await report(std::move(keys))) failed.insert(key);
    if (!unreported_.empty() || failed.empty()) continue;
    unreported_.swap(failed);
    (void)co_await aio::sleep_for(parts_.reactor, backoff.next(), stopping_.token());
  }
  is_running_ = false;
}

aio::Task<LogEndReporter::Keys> LogEndReporter::report(Keys keys) {
  if (keys.empty()) co_return keys;
  std::vector<std::optional<LogEnd>> ends(keys.size());
  co_await replication::visit_partitions(
      parts_.replicas, parts_.reactor, keys,
      [&](std::size_t i, replication::Partition* partition) { ends[i] = log_end_of(keys[i], partition); });
  kafka::AlterPartitionRequest request;
  request.broker_id = parts_.viewer.self.value();
  request.broker_epoch = broker_epoch_.value();
  Keys unopened;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const std::optional<LogEnd>& end = ends[i];
    if (end) request.log_ends.push_back(*end);
    if (!end || end->is_unopened) unopened.push_back(keys[i]);
  }
  if (request.log_ends.empty() || stopping_.is_cancelled()) co_return keys;
  const auto response = co_await parts_.controller.ask(parts_.reactor, std::move(request));
  co_return response.error_code == 0 ? unopened : keys;
}

}  // namespace penstock::server
