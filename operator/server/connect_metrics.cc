#include "operator/server/connect_metrics.h"

#include <nlohmann/json.hpp>

#include "operator/kube/object/conditions.h"
#include "operator/resources/backup/restore.h"

namespace penstock::server {

void add_connect_metrics(const reconcile::Store& store, MetricsText& text) {
  text.family("penstock_connect_ready_workers", "gauge", "Workers of the KafkaConnect that are ready.");
  for (const kube::Json* connect : store.resources_of(kube::kKafkaConnectKind).all()) {
    text.sample({{"namespace", kube::namespace_of(*connect)}, {"connect", kube::name_of(*connect)}},
                kube::number_at(*connect, "/status/readyReplicas", 0));
  }
  text.family(
      "penstock_connect_desired_workers", "gauge",
      "Workers of the KafkaConnect that should run. It is 0 while they wait for a mirror or a restore.");
  for (const kube::Json* connect : store.resources_of(kube::kKafkaConnectKind).all()) {
    const std::string reason = kube::text_at(kube::find_condition(*connect, "Ready"), "/reason");
    const kube::Json& cluster = store.clusters.find(
        kube::text_at(*connect, "/spec/clusterRef/namespace", kube::namespace_of(*connect)),
        kube::text_at(*connect, "/spec/clusterRef/name"));
    const bool is_standby = resources::is_awaiting_restore(cluster) || reason == "WaitingForMirror" ||
                            reason == "TopicsReadOnly" || reason == "RestoreNotConfirmed";
    text.sample({{"namespace", kube::namespace_of(*connect)}, {"connect", kube::name_of(*connect)}},
                is_standby ? 0 : kube::number_at(*connect, "/spec/replicas", 1));
  }
  const auto add_connectors = [&](std::int64_t (*value_of)(const kube::Json&)) {
    for (const kube::Json* connector : store.resources_of(kube::kKafkaConnectorKind).all()) {
      text.sample({{"namespace", kube::namespace_of(*connector)},
                   {"connect", kube::text_at(*connector, "/spec/connectRef/name")},
                   {"connector", kube::name_of(*connector)}},
                  value_of(*connector));
    }
  };
  text.family("penstock_connector_failed_tasks", "gauge",
              "Failed tasks of the KafkaConnector. A failure of the connector itself counts as one.");
  add_connectors(
      [](const kube::Json& connector) { return kube::number_at(connector, "/status/failedTasks", 0); });
  text.family("penstock_connector_ready", "gauge", "1 if the KafkaConnector is Ready, otherwise 0.");
  add_connectors([](const kube::Json& connector) -> std::int64_t {
    return kube::text_at(kube::find_condition(connector, "Ready"), "/status") == "True" ? 1 : 0;
  });
}

}  // namespace penstock::server
