// Takes what the rules need from the traffic reports, which arrive with the log directories.
#include "operator/doctor/collect/look.h"

namespace penstock::examination {

void Look::take_traffic(std::int32_t id, kafka::DescribeLogDirsResponse::BrokerTraffic report) {
  if (report.time_ms < 0 || report.interval_ms <= 0 || !report.has_flows) return;
  std::vector<view::ClientTraffic> clients;
  clients.reserve(report.clients.size());
  for (auto& row : report.clients)
    clients.push_back(
        {std::move(row.principal), std::move(row.client_id), {row.bytes_in, row.bytes_out, row.requests}});
  facts_.brokers[id].heaviest_clients = diagnosis::heaviest_clients(clients);
  view::BrokerTraffic& traffic = traffic_.brokers[id];
  traffic = {.time_ms = report.time_ms,
             .counting_since_ms = report.counting_since_ms,
             .interval_ms = report.interval_ms,
             .history_end_ms = report.history_end_ms};
  for (auto& topic : report.topics) {
    for (auto& one : topic.partitions) {
      traffic.topics[topic.name].partitions.push_back(
          {.index = one.partition_index,
           .history = {std::move(one.bytes_in_history), std::move(one.leader_bytes_out_history),
                       std::move(one.zone_bytes_out_history)}});
    }
  }
}

void Look::sum_traffic() {
  const view::ClusterTraffic traffic = std::exchange(traffic_, {});
  if (traffic.brokers.empty() || traffic.brokers.size() != facts_.brokers.size()) return;
  if (auto sustained = view::sustained_traffic(traffic)) facts_.sustained_traffic = std::move(*sustained);
}

}  // namespace penstock::examination
