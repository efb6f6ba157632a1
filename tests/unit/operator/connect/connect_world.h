// A world with a cluster and the KafkaConnect "main", whose time passes while it settles.
#pragma once

#include "base/base64.h"
#include "operator/pki/secrets.h"
#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile {

class ConnectWorld : public World {
 public:
  ConnectWorld() { add_cluster(R"({"storage":{"size":"1Gi"}})"); }

  void add(kube::Kind kind, const char* name, Json spec, const char* patch) {
    spec.merge_patch(Json::parse(patch));
    kube.creation_time = kube::rfc3339(now_ms += 1000);
    kube.put(kind, {{"metadata", {{"name", name}, {"namespace", "kafka"}}}, {"spec", std::move(spec)}});
  }
  void add_connect(const char* patch = "{}", const char* name = "main") {
    add(kube::kKafkaConnectKind, name,
        {{"clusterRef", {{"name", "demo"}}}, {"image", "connect:1"}, {"replicas", 2}}, patch);
  }
  void add_connector(const char* patch = "{}", const char* name = "outbox") {
    add(kube::kKafkaConnectorKind, name, {{"connectRef", {{"name", "main"}}}, {"class", "Source"}}, patch);
  }
  void put_secret(const char* name, const std::string& password) {
    Json secret = kube.find(kube::kSecretKind, "kafka", name);
    secret["metadata"].merge_patch({{"name", name}, {"namespace", "kafka"}});
    secret["data"]["password"] = base::encode_base64(password);
    kube.put(kube::kSecretKind, secret);
  }

  // Each round takes five seconds.
  void run_for(int rounds = 3) {
    for (int round = 0; round < rounds; ++round) {
      settle();
      now_ms += 5000;
    }
  }

  Json workers(const char* name = "main") const { return kube.find(kube::kKafkaConnectKind, "kafka", name); }
  Json connector(const char* name = "outbox") const {
    return kube.find(kube::kKafkaConnectorKind, "kafka", name);
  }
  Json worker_set() const { return kube.find(kube::kStatefulSetKind, "kafka", "main-workers"); }
  std::int64_t worker_replicas() const { return kube::number_at(worker_set(), "/spec/replicas", 0); }
  std::string worker_properties() const {
    return pki::entry_of(kube.find(kube::kSecretKind, "kafka", "main-workers"), "worker-kafka.properties");
  }
  auto& connectors() { return connect.clusters["main"]; }
};

inline std::string reason_in(const Json& resource) {
  return kube::text_at(kube::find_condition(resource, "Ready"), "/reason");
}

}  // namespace penstock::reconcile
