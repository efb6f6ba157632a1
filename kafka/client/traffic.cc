#include "kafka/client/traffic.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "kafka/client/asking.h"
#include "kafka/messages/describe_log_dirs_request.h"
#include "kafka/messages/describe_log_dirs_response.h"
#include "kafka/traffic_zone.h"

namespace penstock::view {

namespace {

using TrafficReport = kafka::DescribeLogDirsResponse::BrokerTraffic;
using IntervalBytes = std::array<double, kSustainedIntervals>;

template <typename Row>
TrafficRates traffic_rates_of(const Row& row) {
  return {row.bytes_in, row.bytes_out, row.requests, row.cross_zone_bytes};
}

BrokerTotals traffic_totals_of(const TrafficReport& report) {
  BrokerTotals totals;
  for (const auto& flow : report.flows) {
    const auto zone = static_cast<kafka::TrafficZone>(flow.zone);
    const double bytes = flow.bytes_in + flow.bytes_out;
    const bool is_client = flow.follower_id < 0;
    (is_client ? totals.clients : totals.followers[flow.follower_id]) +=
        {flow.bytes_in, flow.bytes_out, flow.requests, zone == kafka::TrafficZone::kOther ? bytes : 0};
    if (is_client && zone == kafka::TrafficZone::kUnknown) totals.unknown_zone_bytes += bytes;
  }
  return totals;
}

aio::Task<> read_broker_traffic(kafka::AdminClient& admin, std::int32_t broker, bool with_history,
                                ClusterTraffic& traffic) {
  kafka::DescribeLogDirsRequest request;
  request.topics.emplace();
  request.include_traffic = true;
  request.include_traffic_history = with_history;
  auto response = co_await ask(admin, broker, std::move(request), kPatience);
  if (response && (response->traffic.time_ms < 0 || response->traffic.interval_ms <= 0))
    response = base::fail(base::Errc::kUnsupported, "this broker does not count its traffic");
  if (!response) co_return add_gap(traffic.gaps, {"traffic", broker, response.error()});
  traffic.brokers[broker] = to_broker_traffic(std::move(response->traffic));
}

// `skipped` is the number of intervals that only some brokers have completed.
void add_intervals(IntervalBytes& sums, const std::vector<std::int64_t>& history, std::size_t skipped) {
  for (std::size_t i = 0; i < sums.size() && skipped + i < history.size(); ++i)
    sums[i] += static_cast<double>(history[skipped + i]);
}

double median_rate(IntervalBytes bytes, std::int64_t interval_ms) {
  std::ranges::sort(bytes);
  return bytes[bytes.size() / 2] * 1000 / static_cast<double>(interval_ms);
}

}  // namespace

BrokerTraffic to_broker_traffic(TrafficReport report) {
  const auto time = [](std::int64_t ms) { return ms < 0 ? std::nullopt : std::optional(ms); };
  BrokerTraffic traffic{.time_ms = report.time_ms,
                        .counting_since_ms = report.counting_since_ms,
                        .interval_ms = report.interval_ms,
                        .history_end_ms = report.history_end_ms};
  if (report.has_flows) traffic.totals = traffic_totals_of(report);
  for (auto& row : report.clients)
    traffic.clients.push_back({std::move(row.principal), std::move(row.client_id), traffic_rates_of(row)});
  for (auto& row : report.topics) {
    TopicTraffic& topic = traffic.topics[row.name];
    topic = {row.topic_id, time(row.last_write_ms), time(row.last_read_ms), time(row.observed_since_ms), {}};
    for (auto& one : row.partitions) {
      topic.partitions.push_back({one.partition_index,
                                  traffic_rates_of(one),
                                  {std::move(one.bytes_in_history), std::move(one.leader_bytes_out_history),
                                   std::move(one.zone_bytes_out_history)}});
    }
  }
  return traffic;
}

TrafficRates& TrafficRates::operator+=(const TrafficRates& more) {
  bytes_in += more.bytes_in;
  bytes_out += more.bytes_out;
  requests += more.requests;
  cross_zone_bytes += more.cross_zone_bytes;
  return *this;
}

aio::Task<ClusterTraffic> read_traffic(kafka::AdminClient& admin, BrokerIds brokers, bool with_history) {
  ClusterTraffic traffic;
  std::vector<aio::Task<>> reads;
  reads.reserve(brokers.size());
  for (const std::int32_t broker : brokers)
    reads.push_back(read_broker_traffic(admin, broker, with_history, traffic));
  co_await all_of(std::move(reads));
  co_return traffic;
}

TopicUse::Verdict TopicUse::since(std::int64_t time_ms) const {
  if (std::max(last_write_ms, last_read_ms) >= time_ms) return Verdict::kUsed;
  return known_since_ms && *known_since_ms <= time_ms ? Verdict::kUnused : Verdict::kUnknown;
}

// Only a replica can serve a topic, so its current replicas know every use since its last reassignment.
TopicUse use_of(const Topic& topic, const ClusterTraffic& traffic) {
  TopicUse use;
  std::map<std::int32_t, std::int64_t> observed_since;
  for (const auto& [broker, report] : traffic.brokers) {
    const auto found = report.topics.find(topic.name);
    if (found == report.topics.end() || found->second.id != topic.id) continue;
    use.last_write_ms = std::max(use.last_write_ms, found->second.last_write_ms);
    use.last_read_ms = std::max(use.last_read_ms, found->second.last_read_ms);
    if (const auto since = found->second.observed_since_ms) observed_since[broker] = *since;
  }
  if (topic.is_internal) return use;  // Coordinators write without Produce requests.
  std::optional<std::int64_t> known_since_ms;
  for (const Partition& partition : topic.partitions) {
    for (const std::int32_t replica : partition.replicas) {
      const auto since = observed_since.find(replica);
      if (since == observed_since.end()) return use;
      known_since_ms = std::max(known_since_ms, std::optional(since->second));
    }
  }
  use.known_since_ms = known_since_ms;
  return use;
}

base::Result<std::map<TopicPartition, SustainedTraffic>> sustained_traffic(const ClusterTraffic& traffic) {
  if (!traffic.gaps.empty())
    return base::fail(traffic.gaps.front().why.code(), traffic.gaps.front().to_string());
  std::int64_t end_ms = INT64_MAX;
  std::int64_t interval_ms = 0;
  for (const auto& [broker, report] : traffic.brokers) {
    end_ms = std::min(end_ms, report.history_end_ms);
    interval_ms = std::max(interval_ms, report.interval_ms);
  }
  std::map<TopicPartition, SustainedTraffic> sustained;
  std::map<TopicPartition, std::pair<IntervalBytes, IntervalBytes>> sums;
  for (const auto& [broker, report] : traffic.brokers) {
    if (report.interval_ms != interval_ms || report.history_end_ms - end_ms > interval_ms) {
      return base::fail(
          base::Errc::kUnavailable,
          fmt::format("broker {} has another clock or penstock.traffic.interval.ms than the others", broker));
    }
    if (report.counting_since_ms > end_ms - interval_ms * static_cast<std::int64_t>(kSustainedIntervals))
      return base::fail(base::Errc::kUnavailable,
                        fmt::format("broker {} has not counted its traffic for long enough", broker));
    const std::size_t skipped = report.history_end_ms > end_ms ? 1 : 0;
    for (const auto& [name, topic] : report.topics) {
      for (const PartitionTraffic& partition : topic.partitions) {
        auto& [in, out] = sums[{name, partition.index}];
        add_intervals(in, partition.history.bytes_in, skipped);
        add_intervals(out, partition.history.leader_bytes_out, skipped);
        IntervalBytes in_zone{};
        add_intervals(in_zone, partition.history.zone_bytes_out, skipped);
        if (const double rate = median_rate(in_zone, interval_ms); rate > 0)
          sustained[{name, partition.index}].zone_bytes_out[broker] = rate;
      }
    }
  }
  for (const auto& [where, bytes] : sums) {
    const double in = median_rate(bytes.first, interval_ms);
    const double out = median_rate(bytes.second, interval_ms);
    if (in + out <= 0) continue;
    sustained[where].bytes_in = in;
    sustained[where].leader_bytes_out = out;
  }
  return sustained;
}

}  // namespace penstock::view
