// Takes what the rules need from the traffic reports, which arrive with the log directories.
#include "operator/doctor/collect/look.h"

namespace penstock::examination {

void Look::take_traffic(std::int32_t id, kafka::DescribeLogDirsResponse::BrokerTraffic report) {
  if (report.time_ms < 0 || report.interval_ms <= 0 || !report.has_flows) return;
  view::BrokerTraffic& traffic = traffic_.brokers[id] = view::to_broker_traffic(std::move(report));
  facts_.brokers[id].heaviest_clients = diagnosis::heaviest_clients(traffic.clients);
  traffic.clients = {};
}

void Look::sum_traffic() {
  const view::ClusterTraffic traffic = std::exchange(traffic_, {});
  if (traffic.brokers.empty() || traffic.brokers.size() != facts_.brokers.size()) return;
  if (auto sustained = view::sustained_traffic(traffic)) facts_.sustained_traffic = std::move(*sustained);
}

}  // namespace penstock::examination
