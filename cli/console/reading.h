// What the console takes from one scrape of one broker's metrics.
//
// Threads: pure functions. Source: Prometheus' text format.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "operator/doctor/rules/account_metrics.h"
#include "operator/doctor/rules/mirror_metrics.h"
#include "operator/doctor/rules/object_storage_metrics.h"

namespace penstock::console {

// The label under which a broker sums the topics that it does not name.
inline constexpr std::string_view kOtherTopics = "(others)";

// Counters in a Reading, and per second in a History.
struct Traffic {
  double bytes_in = 0, bytes_out = 0, records_in = 0;
};
using TrafficByTopic = std::map<std::string, Traffic, std::less<>>;

// How many took up to so many seconds.
using Buckets = std::map<double, double>;

struct Reading {
  std::string cluster_id, node_id;  // Empty when it is not one of our brokers that has answered.
  double started_s = 0;
  double leaders = 0;
  double under_replicated = 0, offline = 0;  // Of the whole cluster.
  double is_controller = 0;
  double lag = 0;  // Of the groups that it coordinates.
  TrafficByTopic traffic;
  Buckets produces;
  diagnosis::ObjectStorageMetrics object_storage;
  diagnosis::MirrorsMetrics mirrors;
  diagnosis::AccountMetrics accounts;
};

// Lines that it does not know, or cannot read, are left out.
Reading read_metrics(std::string_view text);

}  // namespace penstock::console
