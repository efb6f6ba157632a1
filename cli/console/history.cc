#include "cli/console/history.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

namespace penstock::console {

namespace {

// Two scrapes of one process may round its start differently.
bool is_same_start(double a, double b) { return std::abs(a - b) < 0.5; }

// As Prometheus' histogram_quantile(): spread evenly within a bucket.
std::optional<double> quantile_ms(const Buckets& buckets, double share) {
  if (buckets.empty() || buckets.rbegin()->second <= 0) return std::nullopt;
  const double rank = share * buckets.rbegin()->second;
  double lower = 0;
  double below = 0;
  for (const auto& [bound, count] : buckets) {
    if (std::isinf(bound)) break;
    if (count >= rank) return 1000 * (lower + (bound - lower) * (rank - below) / (count - below));
    lower = bound;
    below = count;
  }
  return 1000 * lower;
}

void add_rates(const TrafficByTopic& before, const TrafficByTopic& now, double seconds,
               TrafficByTopic& rates) {
  for (const auto& [topic, counted] : now) {
    const auto found = before.find(topic);
    // It may have been among the others for long: its counter then is not of these seconds.
    if (found == before.end() && before.contains(kOtherTopics)) continue;
    const Traffic earlier = found == before.end() ? Traffic() : found->second;
    for (const auto field : {&Traffic::bytes_in, &Traffic::bytes_out, &Traffic::records_in})
      rates[topic].*field += std::max(0.0, counted.*field - earlier.*field) / seconds;
  }
}

std::string partitions_are(double count) {
  return count == 1 ? "1 partition is" : fmt::format("{} partitions are", count);
}

}  // namespace

void History::add(Look look) {
  if (look.at_ms <= last_.at_ms) samples_.clear();  // The clock was set back.
  add_sample(look);
  note_brokers(look);
  note_partitions(look);
  last_ = std::move(look);
}

void History::add_sample(const Look& look) {
  Sample sample{look.at_ms};
  const double seconds = static_cast<double>(look.at_ms - last_.at_ms) / 1000;
  Buckets produces;
  traffic_.clear();
  for (const auto& [id, now] : look.readings) {
    sample.lag = sample.lag.value_or(0) + now.lag;
    const auto before = last_.readings.find(id);
    if (before == last_.readings.end() || seconds <= 0 ||
        !is_same_start(before->second.started_s, now.started_s))
      continue;
    if (now.object_storage.errors() > before->second.object_storage.errors())
      store_fails_until_ms_ = look.at_ms + kStoreFailingMs;
    sample.traffic.emplace();
    add_rates(before->second.traffic, now.traffic, seconds, traffic_);
    for (const auto& [bound, count] : now.produces) produces[bound] += count - before->second.produces[bound];
  }
  for (const auto& [topic, rates] : traffic_) {
    sample.traffic->bytes_in += rates.bytes_in;
    sample.traffic->bytes_out += rates.bytes_out;
    sample.traffic->records_in += rates.records_in;
  }
  sample.produce_median_ms = quantile_ms(produces, 0.5);
  sample.produce_p99_ms = quantile_ms(produces, 0.99);
  samples_.push_back(sample);
  while (samples_.front().at_ms < look.at_ms - kSpanMs) samples_.pop_front();
}

std::optional<Traffic> History::traffic_of(std::string_view topic) const {
  if (const auto found = traffic_.find(topic); found != traffic_.end()) return found->second;
  if (samples_.empty() || !samples_.back().traffic || traffic_.contains(kOtherTopics)) return std::nullopt;
  return Traffic();
}

diagnosis::MirrorsMetrics History::mirrors() const {
  diagnosis::MirrorsMetrics all;
  for (const auto& [id, reading] : last_.readings) all.insert(reading.mirrors.begin(), reading.mirrors.end());
  return all;
}

diagnosis::AccountMetrics History::accounts() const {
  diagnosis::AccountMetrics all;
  for (const auto& [id, reading] : last_.readings) all.add(reading.accounts);
  return all;
}

diagnosis::ObjectStorageMetrics History::object_storage() const {
  diagnosis::ObjectStorageMetrics total;
  for (const auto& [id, reading] : last_.readings) total.add(reading.object_storage);
  total.is_failing |= last_.at_ms < store_fails_until_ms_;
  return total;
}

void History::note_brokers(const Look& look) {
  if (look.is_silent && !last_.is_silent) note(look.at_ms, "bad", "No broker is reachable");
  if (!look.is_up.empty() && last_.is_silent) note(look.at_ms, "good", "The cluster is reachable again");
  for (const auto& [id, is_up] : look.is_up) {
    const auto was = is_up_.find(id);
    if (was == is_up_.end() && !is_up_.empty()) {
      note(look.at_ms, "busy", fmt::format("Broker {} joined the cluster", id));
    } else if (was == is_up_.end() ? !is_up : was->second != is_up) {
      // In a roll it may have started again since the last look, and it was down before that.
      const auto now = look.readings.find(id);
      const std::int64_t started_ms =
          now == look.readings.end() ? 0 : std::llround(now->second.started_s * 1000);
      const std::int64_t at_ms =
          !is_up && started_ms > last_.at_ms ? std::min(started_ms, look.at_ms) : look.at_ms;
      note(at_ms, is_up ? "good" : "bad", fmt::format("Broker {} is {}", id, is_up ? "up" : "down"));
    }
  }
  for (const auto& [id, was_up] : is_up_) {
    if (look.is_up.empty() || look.is_up.contains(id)) continue;
    note(look.at_ms, "busy", fmt::format("Broker {} left the cluster", id));
    seen_.erase(id);
  }
  if (!look.is_up.empty()) is_up_ = look.is_up;

  auto controller = look.controller;
  std::string moves;
  // New and deleted topics change the counts too. In a move one gains what another loses, or has left behind.
  bool has_gain = false;
  bool has_loss = look.readings.size() < seen_.size();
  for (const auto& [id, now] : look.readings) {
    if (now.is_controller > 0 && !controller) controller = id;
    const auto [was, is_new] = seen_.try_emplace(id, Seen{now.started_s, now.leaders});
    if (!is_same_start(was->second.started_s, now.started_s))
      note(std::llround(now.started_s * 1000), "busy", fmt::format("Broker {} restarted", id));
    if (was->second.leaders != now.leaders)
      moves += fmt::format("{}broker {} from {} to {}", moves.empty() ? "" : ", ", id, was->second.leaders,
                           now.leaders);
    has_gain |= now.leaders > was->second.leaders;
    has_loss |= now.leaders < was->second.leaders;
    was->second = {now.started_s, now.leaders};
  }
  if (controller && controller_ && controller != controller_)
    note(look.at_ms, "busy",
         fmt::format("Node {} took over as active controller from node {}", *controller, *controller_));
  if (controller) controller_ = controller;
  if (has_gain && has_loss) note(look.at_ms, "busy", "Partition leader counts changed: " + moves);
}

void History::note_partitions(const Look& look) {
  if (look.readings.empty()) return;
  double under_replicated = 0;
  double offline = 0;
  for (const auto& [id, now] : look.readings) {
    under_replicated = std::max(under_replicated, now.under_replicated);
    offline = std::max(offline, now.offline);
  }
  if (offline > 0 && offline_ == 0) note(look.at_ms, "bad", partitions_are(offline) + " offline");
  if (offline == 0 && offline_ > 0) note(look.at_ms, "good", "Every partition has a leader again");
  if (under_replicated > 0 && under_replicated_ == 0)
    note(look.at_ms, "warn", partitions_are(under_replicated) + " under-replicated");
  if (under_replicated == 0 && under_replicated_ > 0)
    note(look.at_ms, "good", "All replicas are in sync again");
  under_replicated_ = under_replicated;
  offline_ = offline;
}

void History::note(std::int64_t at_ms, std::string_view tone, std::string text) {
  events_.insert(std::ranges::upper_bound(events_, at_ms, {}, &Event::at_ms), {at_ms, tone, std::move(text)});
  if (events_.size() > kEventsMax) events_.pop_front();
}

}  // namespace penstock::console
