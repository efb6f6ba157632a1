#include "operator/rebalance/traffic_watch.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "kafka/client/traffic.h"

namespace penstock::reconcile {
namespace {

using planner::TrafficRemedy;
using planner::TrafficState;

// Plans that are further apart do not show that a remedy was due in between.
constexpr std::int64_t kTrafficPlanGapMaxMs = 900'000;

std::int64_t whole_rate(double bytes_per_second) {
  return bytes_per_second > 0 ? std::llround(std::min(bytes_per_second, 1e11)) : 0;
}

// It omits the error, whose text varies and must not rewrite a status each time.
std::string unreported_traffic_text(std::int32_t broker) {
  return fmt::format("broker {} did not report its traffic", broker);
}

// Returns whether both the current rates and the incomplete history are small.
bool looks_quiet(const view::ClusterTraffic& reports) {
  double current = 0;
  double past = 0;
  for (const auto& [broker, report] : reports.brokers) {
    const double seconds = static_cast<double>(report.interval_ms) * view::kSustainedIntervals / 1000;
    for (const auto& [name, topic] : report.topics) {
      for (const view::PartitionTraffic& partition : topic.partitions) {
        current += partition.rates.bytes();
        const view::TrafficHistory& history = partition.history;
        for (const auto* series : {&history.bytes_in, &history.leader_bytes_out, &history.zone_bytes_out}) {
          for (const std::int64_t bytes : *series) past += static_cast<double>(bytes) / seconds;
        }
      }
    }
  }
  return whole_rate(std::max(current, past)) < planner::kQuietClientBytesPerSecond;
}

// Returns whether the broker has received its replicas since it started. Only the brokers that were running
// before can tell, because a restart also restarts a broker's own observation of its topics.
bool is_new_broker(const view::BrokerTraffic& broker, const view::ClusterTraffic& reports) {
  bool is_confirmed = false;
  for (const auto& [id, other] : reports.brokers) {
    if (other.counting_since_ms >= broker.counting_since_ms) continue;
    for (const auto& [name, topic] : broker.topics) {
      const auto shared = other.topics.find(name);
      if (shared == other.topics.end() || !shared->second.observed_since_ms) continue;
      if (*shared->second.observed_since_ms < broker.counting_since_ms) return false;
      is_confirmed = true;
    }
  }
  return is_confirmed;
}

// A new broker had no traffic before it started, so its short history lacks nothing.
void complete_histories_of_new_brokers(view::ClusterTraffic& reports) {
  std::vector<view::BrokerTraffic*> new_brokers;
  std::int64_t earliest_ms = INT64_MAX;
  for (auto& [id, report] : reports.brokers) {
    earliest_ms = std::min(earliest_ms, report.counting_since_ms);
    if (is_new_broker(report, reports)) new_brokers.push_back(&report);
  }
  for (view::BrokerTraffic* report : new_brokers) report->counting_since_ms = earliest_ms;
}

std::optional<std::int32_t> find_unreported_broker(const TrafficReading& reading,
                                                   const planner::Snapshot& snapshot) {
  for (const planner::Topic& topic : snapshot.topics) {
    for (const planner::Partition& partition : topic.partitions) {
      for (const std::int32_t id : partition.replicas) {
        if (!reading.brokers.contains(id)) return id;
      }
    }
  }
  return std::nullopt;
}

void set_partition_traffic(const TrafficReading& reading, planner::Snapshot& snapshot) {
  for (planner::Topic& topic : snapshot.topics) {
    const auto measured = reading.topics.find(topic.name);
    if (measured == reading.topics.end()) continue;
    for (planner::Partition& partition : topic.partitions) {
      if (const auto found = measured->second.find(partition.index); found != measured->second.end())
        partition.traffic = found->second;
    }
  }
}

}  // namespace

TrafficReading to_traffic_reading(view::ClusterTraffic reports) {
  const bool is_uncounted = std::ranges::any_of(reports.gaps, [](const view::Gap& gap) {
    return gap.why.code() == base::Errc::kUnsupported || gap.why.code() == base::Errc::kPermissionDenied;
  });
  if (is_uncounted) return {};
  if (!reports.gaps.empty()) {
    const view::Gap& first = *std::ranges::min_element(reports.gaps, {}, &view::Gap::broker);
    return {TrafficState::kUnknown, unreported_traffic_text(first.broker.value_or(-1))};
  }
  if (reports.brokers.empty()) return {};
  complete_histories_of_new_brokers(reports);
  const auto sustained = view::sustained_traffic(reports);
  if (!sustained)
    return {looks_quiet(reports) ? TrafficState::kUnknownButQuiet : TrafficState::kUnknown,
            sustained.error().what()};
  TrafficReading reading{.state = TrafficState::kKnown};
  for (const auto& [broker, report] : reports.brokers) reading.brokers.insert(broker);
  for (const auto& [where, rates] : *sustained) {
    planner::PartitionTraffic& traffic = reading.topics[where.topic][where.partition];
    traffic.bytes_in = whole_rate(rates.bytes_in);
    traffic.leader_bytes_out = whole_rate(rates.leader_bytes_out);
    reading.client_bytes += traffic.bytes_in + traffic.leader_bytes_out;
    for (const auto& [broker, rate] : rates.zone_bytes_out)
      reading.client_bytes += traffic.zone_bytes_out.emplace_back(broker, whole_rate(rate)).second;
  }
  return reading;
}

void add_traffic(const TrafficReading& reading, planner::Snapshot& snapshot) {
  snapshot.traffic = reading.state;
  snapshot.traffic_gap = reading.gap;
  if (reading.state != TrafficState::kKnown) return;
  if (const auto missing = find_unreported_broker(reading, snapshot)) {
    snapshot.traffic = TrafficState::kUnknown;
    snapshot.traffic_gap = unreported_traffic_text(*missing);
    return;
  }
  set_partition_traffic(reading, snapshot);
}

void TrafficWatch::DueTime::advance(bool is_due, std::int64_t elapsed_ms, std::int64_t delay_ms) {
  if (!is_due) ms = std::max<std::int64_t>(ms - 2 * elapsed_ms, 0);
  if (is_due && (was_due || ms > 0)) ms = std::min(ms + elapsed_ms, delay_ms);
  was_due = is_due;
}

void TrafficWatch::record(TrafficReading reading, std::int64_t now_ms) {
  latest_ = std::make_shared<const TrafficReading>(std::move(reading));
  if (latest_->client_bytes >= planner::kBusyClientBytesPerSecond) {
    busy_ = latest_;
    busy_at_ms_ = now_ms;
  } else if (std::abs(now_ms - busy_at_ms_) >= kLullMaxMs) {
    busy_.reset();
  }
}

planner::Plan TrafficWatch::plan(planner::Snapshot snapshot, planner::Options goals,
                                 bool waits_for_lasting_gain, std::int64_t now_ms) {
  const bool is_measured =
      latest_->state == TrafficState::kKnown || latest_->state == TrafficState::kUnknownButQuiet;
  const bool is_lull = is_measured && busy_ != nullptr && busy_ != latest_;
  if (is_lull) {
    // Brokers that were added during the lull had no part in the traffic before it.
    set_partition_traffic(*busy_, snapshot);
    snapshot.traffic = TrafficState::kKnown;
    goals.balance_traffic = false;
  } else {
    add_traffic(*latest_, snapshot);
  }
  // A broker that is down is waited for, because its partitions will return to it.
  const bool is_unknown = latest_->state == TrafficState::kUnknown;
  unknown_since_ms_ = is_unknown ? std::optional(unknown_since_ms_.value_or(now_ms)) : std::nullopt;
  if (now_ms - unknown_since_ms_.value_or(now_ms) >= kUnknownTrafficWaitMaxMs)
    snapshot.traffic = TrafficState::kUncounted;

  std::int64_t elapsed_ms = now_ms - std::exchange(planned_at_ms_, now_ms);
  if (elapsed_ms < 0 || elapsed_ms > kTrafficPlanGapMaxMs) {
    leaders_due_ = copies_due_ = {};
    momentum_ = {};
    elapsed_ms = 0;
  }
  if (waits_for_lasting_gain) {
    TrafficRemedy lasting = TrafficRemedy::kNone;
    if (leaders_due_.ms >= kLeaderRemedyDelayMs) lasting = TrafficRemedy::kLeaders;
    if (copies_due_.ms >= kCopyRemedyDelayMs) lasting = TrafficRemedy::kCopies;
    goals.traffic_remedy_max = std::max(lasting, momentum_.traffic);
  }
  momentum_.is_scaling = momentum_.is_scaling || goals.momentum.is_scaling;
  goals.momentum = momentum_;
  goals.hot_spots = hot_spots_;

  planner::Plan planned = planner::plan(snapshot, goals);
  momentum_ = planned.momentum;
  // The end of a rebalance changes the status anyway, so its notes name all that is still hot.
  hot_spots_ = momentum_.is_moving ? std::nullopt : std::optional(planned.hot_spots);
  leaders_due_.advance(planned.traffic_remedy >= TrafficRemedy::kLeaders, elapsed_ms, kLeaderRemedyDelayMs);
  copies_due_.advance(planned.traffic_remedy == TrafficRemedy::kCopies, elapsed_ms, kCopyRemedyDelayMs);
  // The momentum finishes a remedy that has started, and the next one waits again.
  if (momentum_.traffic >= TrafficRemedy::kLeaders) leaders_due_ = {};
  if (momentum_.traffic == TrafficRemedy::kCopies) copies_due_ = {};
  return planned;
}

}  // namespace penstock::reconcile
