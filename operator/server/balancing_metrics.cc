#include "operator/server/balancing_metrics.h"

#include <nlohmann/json.hpp>

#include "operator/kube/object/object.h"

namespace penstock::server {

void add_balancing_metrics(const kube::ObjectCache& clusters, MetricsText& text) {
  const auto all = clusters.all();
  text.family("penstock_balancing_state", "gauge",
              "1 for the current state of partition balancing in each KafkaCluster, and 0 for the others.");
  for (const kube::Json* cluster : all) {
    const std::string current = kube::text_at(*cluster, "/status/balancing/state");
    for (const char* state : {"Off", "Balanced", "Waiting", "Rebalancing", "Stalled"}) {
      text.sample({{"namespace", kube::namespace_of(*cluster)},
                   {"cluster", kube::name_of(*cluster)},
                   {"state", state}},
                  current == state ? 1 : 0);
    }
  }
  const auto add_figure = [&](const char* path) {
    for (const kube::Json* cluster : all) {
      text.sample({{"namespace", kube::namespace_of(*cluster)}, {"cluster", kube::name_of(*cluster)}},
                  kube::number_at(*cluster, path, 0));
    }
  };
  text.family("penstock_balancing_remaining_moves", "gauge", "Running and planned partition reassignments.");
  add_figure("/status/balancing/remainingMoves");
  text.family("penstock_balancing_remaining_bytes", "gauge",
              "Bytes that partition reassignments have yet to copy.");
  add_figure("/status/balancing/remainingBytes");
}

}  // namespace penstock::server
