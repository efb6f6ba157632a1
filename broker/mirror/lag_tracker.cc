#include "broker/mirror/lag_tracker.h"

#include <algorithm>
#include <cmath>
#include <tuple>

#include <fmt/format.h>

#include "base/aio/concurrently.h"
#include "kafka/mirror/promotion_problems.h"
#include "kafka/mirror_configs.h"

namespace penstock::mirror {

namespace {

constexpr std::size_t kLagSamplesMax = 12;
// The stored time serves as evidence for half of delete.retention.ms, so a fraction of that is often enough.
constexpr std::int64_t kStoresPerRetention = 8;
constexpr std::int64_t kStoreIntervalMinMs = 30'000;

bool is_fully_replicated(const metadata::Topic& topic) {
  return std::ranges::all_of(topic.partitions, [](const auto& partition) {
    return partition && partition->isr.size() >= partition->replicas.size();
  });
}

std::int64_t records_after_fork(const PromotionReport& report, const TopicOffsets& offsets) {
  std::int64_t written = 0;
  for (std::size_t i = 0; i < offsets.size(); ++i)
    written += std::max<std::int64_t>(
        offsets[i].source_end - (i < report.fork_offsets.size() ? report.fork_offsets[i] : 0), 0);
  return written;
}

std::optional<Problem> find_source_writes(const PromotionReport& report, const TopicOffsets& offsets) {
  const std::int64_t written = records_after_fork(report, offsets);
  if (written == 0) return std::nullopt;
  return Problem{
      "SourceWritten",
      fmt::format(
          "{} records were written to the source after the cutover. Move their producers to this cluster",
          written)};
}

}  // namespace

void LagTracker::observe(const LocalTopics& local, const MirrorOffsets& offsets, std::int64_t time_ms) {
  const metadata::ImagePtr image = context_.cluster.image();
  std::erase_if(sync_points_, [&](const auto& entry) { return !image->topic(entry.first); });
  measured_.clear();
  for (const auto& [name, partitions] : offsets.topics) {
    // The topic may have been promoted or deleted while its offsets were read.
    const auto current = read_local_topic(image, context_.name, name);
    if (!current || current->topic->id != local.at(name).topic->id || current->stage != local.at(name).stage)
      continue;
    if (!std::ranges::all_of(partitions, &PartitionOffsets::is_known)) continue;
    TopicState& state = context_.state.topics[name];
    if (current->stage == Stage::kFollow) observe_topic(*current, partitions, time_ms);
    if (current->stage != Stage::kPromoted || !state.promotion) continue;
    if (check_promoted_topic(context_.spec, name)) {
      state.lag_records = records_after_fork(*state.promotion, partitions);
      measured_.insert(name);
    } else if (state.promotion->mode == kPlanned) {
      state.problem = find_source_writes(*state.promotion, partitions);
    }
  }
  estimate_time_left(time_ms);
  std::map<std::string, TopicOffsets> fetched;
  for (const auto& [name, topic] : local) {
    if (!topic.is_fetched()) continue;
    const auto found = offsets.topics.find(name);
    fetched[name] =
        found != offsets.topics.end() ? found->second : TopicOffsets(topic.topic->partitions.size());
  }
  stalls_.observe(fetched, context_.broker.reactor.now());
}

void LagTracker::observe_no_source() {
  measured_.clear();
  stalls_.observe({}, context_.broker.reactor.now());
  context_.state.seconds_left.reset();
}

void LagTracker::observe_topic(const LocalTopic& local, const TopicOffsets& offsets, std::int64_t time_ms) {
  TopicState& state = context_.state.topics[local.name()];
  std::vector<SyncPoint>& points = sync_points_[local.topic->id];
  points.resize(offsets.size());
  measured_.insert(local.name());
  state.source_ends.clear();
  state.records = state.lag_records = 0;
  std::int64_t synced_ms = time_ms;
  for (std::size_t i = 0; i < offsets.size(); ++i) {
    state.source_ends.push_back(offsets[i].source_end);
    state.records += std::max<std::int64_t>(offsets[i].source_end - offsets[i].source_start, 0);
    state.lag_records += offsets[i].lag();
    // The offsets of a stopped topic may belong to other records than the source's.
    if (!local.stop) points[i].observe(offsets[i].local_end, offsets[i].source_end, time_ms);
    synced_ms = std::min(synced_ms, points[i].synced_ms());
  }
  state.synced_ms = std::max(state.synced_ms, synced_ms);
}

void LagTracker::estimate_time_left(std::int64_t time_ms) {
  const std::int64_t lag = context_.state.lag_records();
  // A new topic adds to the lag at once, which says nothing about the rate.
  while (!lags_.empty() && (lags_.size() >= kLagSamplesMax || lags_.front().second < lag)) lags_.pop_front();
  lags_.emplace_back(time_ms, lag);
  const auto [first_ms, first_lag] = lags_.front();
  context_.state.seconds_left.reset();
  if (lag == 0 || first_lag == lag || time_ms <= first_ms) return;
  const double seconds = static_cast<double>(time_ms - first_ms) / 1000;
  const double left = static_cast<double>(lag) * seconds / static_cast<double>(first_lag - lag);
  context_.state.seconds_left = static_cast<std::int64_t>(std::ceil(std::min(left, 1e9)));
}

aio::Task<> LagTracker::store_progress(const LocalTopics& local) const {
  std::vector<std::pair<const LocalTopic*, ClusterClient::ConfigChanges>> updates;
  for (const auto& [name, topic] : local) {
    const auto state = context_.state.topics.find(name);
    if (!topic.is_fetched() || state == context_.state.topics.end() || state->second.synced_ms == 0) continue;
    ClusterClient::ConfigChanges changes;
    // Copied tombstones may have expired already, so no replica compacts before all of them have the log.
    if (!topic.text(kafka::kMirrorCopyingConfig).empty() && is_fully_replicated(*topic.topic))
      changes.emplace(kafka::kMirrorCopyingConfig, std::nullopt);
    const std::int64_t interval_ms = topic.number("delete.retention.ms", 0) / kStoresPerRetention;
    if (interval_ms >= kStoreIntervalMinMs &&
        state->second.synced_ms - topic.number(kafka::kMirrorSyncedConfig, 0) > interval_ms)
      changes.emplace(kafka::kMirrorSyncedConfig, std::to_string(state->second.synced_ms));
    if (!changes.empty()) updates.emplace_back(&topic, std::move(changes));
  }
  co_await aio::run_concurrently(
      context_.broker.reactor, updates.size(), kRequestsAtOnce, [&](std::size_t i) -> aio::Task<> {
        // The next sync tries again.
        std::ignore =
            co_await alter_local_topic(context_.cluster, context_.name, *updates[i].first, updates[i].second);
      });
}

}  // namespace penstock::mirror
