#include "broker/traffic/ledger.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace penstock::traffic {

Ledger::Ledger(std::int64_t interval_ms, std::int64_t now_ms, TopicUseTable topic_use)
    : interval_ms_(interval_ms),
      counting_since_ms_(now_ms),
      interval_(interval_at(now_ms)),
      tick_times_ms_{now_ms, now_ms, now_ms},
      topic_use_(std::move(topic_use)) {
  // A rate needs a sample from before the first bytes.
  for (const std::int32_t follower : {Flow::kClients, 0}) {
    for (const auto zone :
         {kafka::TrafficZone::kUnknown, kafka::TrafficZone::kSame, kafka::TrafficZone::kOther})
      flow_totals_[{follower, zone}] = {};
  }
}

bool Ledger::PartitionRow::is_empty() const {
  const auto has_bytes = [](const IntervalBytes& bytes) {
    return bytes.in + bytes.leader_out + bytes.zone_out > 0;
  };
  return recent.sum().requests == 0 && std::ranges::none_of(history, has_bytes);
}

// A tick that comes a little early still ends its interval.
std::int64_t Ledger::interval_at(std::int64_t now_ms) const {
  return (now_ms + interval_ms_ / kTicksPerInterval / 2) / interval_ms_;
}

void Ledger::add_tick(const std::vector<TallyCounts>& tallies, const metadata::MetadataImage& image,
                      kafka::NodeId self, std::int64_t now_ms) {
  tick_times_ms_ = {now_ms, tick_times_ms_[0], tick_times_ms_[1]};
  topic_use_.follow(image, self, now_ms);
  clients_.add_tick(tallies);
  for (auto& [flow, recent] : flows_) recent.begin_tick();
  for (auto& [key, row] : partitions_) row.recent.begin_tick();
  for (const TallyCounts& tally : tallies) {
    for (const auto& [flow, counts] : tally.flows) {
      flows_[flow].last += counts;
      flow_totals_[{std::min(flow.follower, 0), flow.zone}] += counts;
    }
    for (const auto& [key, counts] : tally.partitions) {
      PartitionRow& row = partitions_[key];
      row.recent.last += counts.records;
      row.history[0].in += static_cast<float>(counts.records.bytes_in);
      row.history[0].leader_out += static_cast<float>(counts.records.bytes_out - counts.zone_bytes_out);
      row.history[0].zone_out += static_cast<float>(counts.zone_bytes_out);
      topic_use_.note_use(key.topic_id, counts.is_written, counts.is_read, now_ms);
    }
  }
  std::erase_if(flows_, [](const auto& entry) { return entry.second.sum().requests == 0; });
  advance_intervals(now_ms);
}

void Ledger::advance_intervals(std::int64_t now_ms) {
  const std::int64_t steps = interval_at(now_ms) - std::exchange(interval_, interval_at(now_ms));
  if (steps == 0) return;
  // After a pause or a step of the clock, the history does not say when its bytes were counted.
  if (steps != 1) counting_since_ms_ = now_ms;
  for (auto& [key, row] : partitions_) {
    std::shift_right(row.history.begin(), row.history.end(), 1);
    row.history[0] = {};
  }
  std::erase_if(partitions_, [](const auto& entry) { return entry.second.is_empty(); });
}

std::vector<base::Uuid> Ledger::busy_topics() const {
  constexpr std::int64_t kBusyMs = 600'000;
  std::vector<std::pair<std::int64_t, base::Uuid>> by_age;
  for (const auto& [id, row] : topic_use_.rows()) {
    const std::int64_t used_ms = std::max(row.last_write_ms, row.last_read_ms);
    const std::int64_t age_ms = tick_times_ms_[0] - used_ms;
    if (used_ms != TopicUseTable::kNever && age_ms < kBusyMs) by_age.emplace_back(age_ms, id);
  }
  std::ranges::sort(by_age);
  std::vector<base::Uuid> topics;
  topics.reserve(by_age.size());
  for (const auto& [age_ms, id] : by_age) topics.push_back(id);
  return topics;
}

double Ledger::per_second(std::int64_t count) const {
  const std::int64_t window_ms =
      std::max(tick_times_ms_[0] - tick_times_ms_[2], interval_ms_ / kTicksPerInterval);
  return static_cast<double>(count) * 1000 / static_cast<double>(window_ms);
}

template <typename Row>
void Ledger::set_rates(Row& row, const Counts& counts) const {
  row.bytes_in = per_second(counts.bytes_in);
  row.bytes_out = per_second(counts.bytes_out);
  row.requests = per_second(counts.requests);
  if constexpr (requires { row.cross_zone_bytes; })
    row.cross_zone_bytes = per_second(counts.cross_zone_bytes);
}

Report Ledger::report(bool with_history) const {
  Report report;
  report.time_ms = tick_times_ms_[0];
  report.counting_since_ms = counting_since_ms_;
  report.interval_ms = static_cast<std::int32_t>(interval_ms_);
  report.history_end_ms = interval_ * interval_ms_;
  report.has_flows = true;
  for (const auto& [flow, recent] : flows_) {
    auto& row = report.flows.emplace_back();
    row.follower_id = flow.follower;
    row.zone = static_cast<std::int8_t>(flow.zone);
    set_rates(row, recent.sum());
  }
  for (const auto& [key, counts] : clients_.recent()) {
    auto& row = report.clients.emplace_back();
    std::tie(row.principal, row.client_id) = split_client_key(key);
    set_rates(row, counts);
  }
  report_topics(with_history, report);
  return report;
}

void Ledger::report_topics(bool with_history, Report& report) const {
  std::unordered_map<base::Uuid, std::size_t> places;
  for (const auto& [id, use] : topic_use_.rows()) {
    if (!use.topic) continue;
    places[id] = report.topics.size();
    auto& row = report.topics.emplace_back();
    row.name = use.topic->name;
    row.topic_id = id;
    row.last_write_ms = use.last_write_ms;
    row.last_read_ms = use.last_read_ms;
    row.observed_since_ms = use.observed_since_ms;
  }
  for (const auto& [key, partition] : partitions_) {
    const auto place = places.find(key.topic_id);
    if (place == places.end() || (!with_history && partition.recent.sum().requests == 0)) continue;
    auto& row = report.topics[place->second].partitions.emplace_back();
    row.partition_index = key.partition.value();
    set_rates(row, partition.recent.sum());
    if (!with_history) continue;
    const auto copy = [&history = partition.history](float IntervalBytes::* bytes,
                                                     std::vector<std::int64_t>& to) {
      for (std::size_t i = 1; i < kIntervals; ++i) to.push_back(static_cast<std::int64_t>(history[i].*bytes));
      while (!to.empty() && to.back() == 0) to.pop_back();
    };
    copy(&IntervalBytes::in, row.bytes_in_history);
    copy(&IntervalBytes::leader_out, row.leader_bytes_out_history);
    copy(&IntervalBytes::zone_out, row.zone_bytes_out_history);
  }
}

}  // namespace penstock::traffic
