// The calls of FakeTopicAdmin that only the rebalancing engine makes.
#include "kafka/client/traffic.h"
#include "tests/unit/operator/world/fake_topic_admin.h"

namespace penstock::reconcile {

aio::Task<base::Result<>> FakeTopicAdmin::cancel_moves(PartitionLists partitions) {
  CO_TRY(begin_change());
  for (const auto& [topic, indexes] : partitions) {
    for (const std::int32_t index : indexes) {
      PartitionState& one = topics.at(topic).layout.at(static_cast<std::size_t>(index));
      one.replicas = without(one.replicas, one.adding);
      one.isr = without(one.isr, one.adding);
      one.adding.clear();
      one.removing.clear();
    }
  }
  co_return end_change();
}

aio::Task<base::Result<>> FakeTopicAdmin::elect_preferred_leaders(PartitionLists partitions) {
  CO_TRY(begin_change());
  for (const auto& [topic, indexes] : partitions) {
    for (const std::int32_t index : indexes) {
      PartitionState& one = topics.at(topic).layout.at(static_cast<std::size_t>(index));
      if (std::ranges::count(one.isr, one.replicas.front()) > 0) one.leader = one.replicas.front();
    }
  }
  co_return end_change();
}

aio::Task<base::Result<LogDirs>> FakeTopicAdmin::describe_log_dirs(std::int32_t broker,
                                                                   std::optional<PartitionLists> partitions) {
  CO_TRY(check_answers());
  if (denies_log_dirs) co_return base::fail(base::Errc::kPermissionDenied, "CLUSTER_AUTHORIZATION_FAILED");
  LogDirs dirs;
  std::int64_t used_bytes = 0;
  for (const auto& [topic, state] : topics) {
    for (std::int32_t index = 0; const PartitionState& one : state.layout) {
      if (std::ranges::count(one.replicas, broker) > 0) {
        const bool is_new = std::ranges::count(one.adding, broker) > 0;
        const std::int64_t bytes = is_new ? copied_bytes : partition_bytes[topic];
        used_bytes += bytes;
        if (!partitions || std::ranges::count((*partitions)[topic], index) > 0)
          dirs.replicas[topic].emplace_back(index, bytes);
      }
      ++index;
    }
  }
  dirs.total_bytes = capacity_bytes[broker];
  dirs.usable_bytes = std::max<std::int64_t>(dirs.total_bytes - used_bytes, 0);
  if (usable_bytes_max.contains(broker))
    dirs.usable_bytes = std::min(dirs.usable_bytes, usable_bytes_max[broker]);
  co_return dirs;
}

aio::Task<view::ClusterTraffic> FakeTopicAdmin::describe_traffic(std::vector<std::int32_t> ids) {
  constexpr std::int64_t kEndMs = 600'000;
  view::ClusterTraffic traffic;
  if (!write_rates) {
    traffic.gaps.push_back(
        {"traffic", std::nullopt, base::fail(base::Errc::kUnsupported, "not counted").error()});
    co_return traffic;
  }
  for (const std::int32_t id : ids) {
    traffic.brokers[id] = {.time_ms = kEndMs,
                           .counting_since_ms = is_traffic_history_short ? kEndMs : 0,
                           .interval_ms = 1'000,
                           .history_end_ms = kEndMs};
  }
  for (const auto& [topic, rates] : *write_rates) {
    for (std::size_t i = 0; i < rates.size(); ++i) {
      const auto leader = traffic.brokers.find(topics.at(topic).layout.at(i).leader);
      if (leader == traffic.brokers.end()) continue;
      leader->second.topics[topic].partitions.push_back(
          {.index = static_cast<std::int32_t>(i),
           .rates = {.bytes_in = static_cast<double>(rates[i])},
           .history = {.bytes_in = std::vector<std::int64_t>(view::kSustainedIntervals, rates[i])}});
    }
  }
  co_return traffic;
}

}  // namespace penstock::reconcile
