#include "cli/console/reading.h"

#include <utility>

#include "base/metrics_parser.h"

namespace penstock::console {

namespace {

constexpr std::pair<std::string_view, double Reading::*> kSums[] = {
    {"process_start_time_seconds", &Reading::started_s},
    {"kafka_server_replicamanager_leadercount", &Reading::leaders},
    {"penstock_under_replicated_partitions", &Reading::under_replicated},
    {"penstock_offline_partitions", &Reading::offline},
    {"penstock_active_controller", &Reading::is_controller},
    {"kafka_consumergroup_lag_sum", &Reading::lag},
};
constexpr std::pair<std::string_view, double Traffic::*> kTraffic[] = {
    {"kafka_server_brokertopicmetrics_bytesin_total", &Traffic::bytes_in},
    {"kafka_server_brokertopicmetrics_bytesout_total", &Traffic::bytes_out},
    {"kafka_server_brokertopicmetrics_messagesin_total", &Traffic::records_in},
};

void add_sample(const base::MetricSample& sample, Reading& reading) {
  reading.object_storage.read(sample);
  diagnosis::read_mirror_sample(sample, reading.mirrors);
  reading.accounts.read(sample);
  for (const auto& [known, field] : kSums) {
    if (sample.name == known) reading.*field += sample.value;
  }
  for (const auto& [known, field] : kTraffic) {
    if (sample.name == known) reading.traffic[sample.label("topic")].*field += sample.value;
  }
  if (sample.name == "penstock_request_seconds_bucket" && sample.label("api") == "Produce") {
    if (const auto bound = base::parse_metric_value(sample.label("le")))
      reading.produces[*bound] = sample.value;
  } else if (sample.name == "penstock_node_info") {
    reading.cluster_id = sample.label("cluster_id");
    reading.node_id = sample.label("node_id");
  }
}

}  // namespace

Reading read_metrics(std::string_view text) {
  Reading reading;
  base::for_each_metric_sample(text,
                               [&reading](const base::MetricSample& sample) { add_sample(sample, reading); });
  return reading;
}

}  // namespace penstock::console
