#include <algorithm>
#include <charconv>
#include <cmath>
#include <functional>

#include "base/limit_delay.h"
#include "base/metrics_parser.h"
#include "operator/doctor/rules/sources.h"

namespace penstock::diagnosis {
namespace {

constexpr std::size_t kListedMax = 100;
constexpr std::size_t kAcksOneTopicsMax = 10'000;
// Times a thousand it still fits into 64 bits.
constexpr double kValueMax = 1e15;

constexpr std::pair<std::string_view, std::int64_t Gauges::*> kCounts[] = {
    {"penstock_topics", &Gauges::topics},
    {"kafka_server_replicamanager_partitioncount", &Gauges::replicas},
    {"penstock_damaged_segments", &Gauges::damaged_segments},
    {"penstock_uncleanable_partitions", &Gauges::uncleanable_partitions},
    {"penstock_unreadable_config_topics", &Gauges::unreadable_config_topics},
    {"penstock_unopened_logs", &Gauges::unopened_logs},
    {"penstock_broker_isolated", &Gauges::isolated},
    {"penstock_stray_logs", &Gauges::stray_logs},
    {"penstock_request_memory_waiting", &Gauges::waiting_for_memory},
    {"penstock_connections_refused_total", &Gauges::connections_refused},
    {"penstock_authorization_refusals_total", &Gauges::accesses_refused},
    {"process_open_fds", &Gauges::open_files},
    {"process_max_fds", &Gauges::open_files_max},
};

struct Sample : base::MetricSample {
  std::int64_t count() const { return static_cast<std::int64_t>(value); }
  std::int64_t ms() const { return static_cast<std::int64_t>(value * 1000); }
  std::int32_t number(std::string_view key) const {
    const std::string text = label(key);
    std::int32_t found = -1;
    std::from_chars(text.data(), text.data() + text.size(), found);
    return found;
  }
};

void for_each_sample(std::string_view text, const std::function<void(const Sample&)>& take) {
  base::for_each_metric_sample(text, [&take](const base::MetricSample& sample) {
    if (std::abs(sample.value) < kValueMax) take(Sample{sample});
  });
}

void take_labelled(const Sample& sample, Gauges& gauges) {
  if (sample.name == "penstock_node_info") {
    gauges.node_id = sample.number("node_id");
    gauges.cluster_id = sample.label("cluster_id");
  } else if (sample.name == "penstock_logins_total" && sample.label("outcome") == "refused") {
    gauges.logins_refused = sample.count();
  } else if (sample.name == "penstock_disk_seconds_sum" && gauges.disk_calls.size() < kListedMax) {
    gauges.disk_calls[sample.label("op")].seconds = sample.value;
  } else if (sample.name == "penstock_disk_seconds_count" && gauges.disk_calls.size() < kListedMax) {
    gauges.disk_calls[sample.label("op")].count = sample.value;
  } else if (sample.name == "penstock_certificate_expiry_timestamp_seconds" &&
             gauges.certificate_ends.size() < kListedMax) {
    gauges.certificate_ends[sample.label("listener")] = sample.ms();
  } else if (sample.name == "penstock_demoted_broker" && gauges.demotions.size() < kListedMax) {
    gauges.demotions[sample.number("broker")] = sample.label("cause");
  } else if (sample.name == "penstock_acks_one_batches_total" && sample.value > 0 &&
             gauges.acks_one_batches.size() < kAcksOneTopicsMax) {
    gauges.acks_one_batches[sample.label("topic")] = sample.count();
  } else if (sample.name == base::kLimitDelayMetric && gauges.limit_delay_seconds.size() < kListedMax) {
    gauges.limit_delay_seconds[sample.label("limit")] = sample.value;
  } else if (sample.name == "penstock_reactor_cpu_seconds_total" && sample.number("reactor") >= 0 &&
             gauges.reactor_cpu_seconds.size() < kListedMax) {
    gauges.reactor_cpu_seconds[sample.number("reactor")] = sample.value;
  } else if (sample.name == "penstock_throttled_seconds" && gauges.throttled.size() < kListedMax) {
    gauges.throttled.push_back(
        {sample.label("quota"), sample.label("user"), sample.label("client"), sample.value});
  }
}

}  // namespace

Gauges read_gauges(std::string_view text, std::int64_t asked_ms, std::int64_t answered_ms) {
  Gauges gauges;
  bool is_restoring = false;
  for_each_sample(text, [&](const Sample& sample) {
    gauges.object_storage.read(sample);
    read_mirror_sample(sample, gauges.mirrors);
    gauges.accounts.read(sample);
    if (!sample.labels.empty()) return take_labelled(sample, gauges);
    for (const auto& [name, member] : kCounts)
      if (sample.name == name) gauges.*member = sample.count();
    if (sample.name == "penstock_restore_running") is_restoring = sample.value > 0;
    if (sample.name == "penstock_disk_full") gauges.is_disk_full = sample.value > 0;
    if (sample.name == "penstock_certificate_files_unusable") gauges.are_keys_unusable = sample.value > 0;
    if (sample.name == "penstock_disk_oldest_call_seconds") gauges.disk_wait_seconds = sample.value;
    // A clock that is right shows some time between the question and the answer.
    if (sample.name == "penstock_clock_seconds")
      gauges.clock_ahead_ms =
          sample.ms() - std::clamp(sample.ms(), asked_ms, std::max(asked_ms, answered_ms));
  });
  // A restore that has resumed supersedes the attempts that failed.
  if (is_restoring) gauges.object_storage.failed_restores = 0;
  return gauges;
}

void read_lag_ages(std::string_view text, Facts& facts) {
  for_each_sample(text, [&facts](const Sample& sample) {
    if (sample.name != "penstock_consumergroup_lag_seconds" || sample.value < 0) return;
    const auto group = facts.groups.find(sample.label("consumergroup"));
    if (group == facts.groups.end()) return;
    const auto position = group->second.positions.find({sample.label("topic"), sample.number("partition")});
    if (position != group->second.positions.end())
      position->second.unread_since_ms = facts.wall_ms - sample.ms();
  });
}

}  // namespace penstock::diagnosis
