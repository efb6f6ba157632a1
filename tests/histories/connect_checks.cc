#include "tests/histories/connect_checks.h"

#include "base/text.h"
#include "operator/resources/connect/kafka_connect.h"
#include "tests/histories/data_checks.h"
#include "tests/histories/status_checks.h"

namespace penstock::histories {
namespace {

std::vector<Json> pods_of_connect(World& world, const std::string& connect) {
  std::vector<Json> pods = world.kube.all(kube::kPodKind);
  std::erase_if(pods,
                [&](const Json& pod) { return kube::label_of(pod, resources::kConnectLabel) != connect; });
  return pods;
}

bool has_twin(World& world, kube::Kind kind, const Json& resource, const char* path) {
  return std::ranges::any_of(world.kube.all(kind), [&](const Json& other) {
    return key_of(other) != key_of(resource) && ready_reason(other) != "Conflict" &&
           kube::text_at(other, path, "none") == kube::text_at(resource, path);
  });
}

Words remedy_of_workers(World& world, const Json& resource) {
  const std::string reason = ready_reason(resource);
  require(pods_of_connect(world, kube::name_of(resource)).empty(),
          key_of(resource) + " runs although it waits");
  const bool has_mirror = std::ranges::any_of(world.kube.all(kube::kKafkaMirrorKind), [](const Json& one) {
    return kube::text_at(one, "/status/phase") != "Promoted";
  });
  if ((reason == "Conflict" && has_twin(world, kube::kKafkaConnectKind, resource, "/spec/groupId")) ||
      (reason == "WaitingForMirror" && has_mirror))
    return {"prune", key_of(resource)};
  return {};
}

}  // namespace

void check_ready_connect_resource(World& world, const Json& resource) {
  const Json& spec = resource["spec"];
  const std::string wrong = key_of(resource) + " is Ready, but ";
  if (resource["kind"] == "KafkaConnect") {
    const std::vector<Json> pods = pods_of_connect(world, kube::name_of(resource));
    require(std::ssize(pods) == spec.value("replicas", 1), wrong + "has another number of workers");
    for (const Json& pod : pods)
      require(pod["spec"]["containers"][0]["image"] == spec["image"], wrong + "runs another image");
    return;
  }
  const std::string connect = spec["connectRef"]["name"];
  require(!pods_of_connect(world, connect).empty(), wrong + "has no worker");
  const auto connector = world.connect.clusters[connect].find(spec["connectorName"]);
  require(connector != world.connect.clusters[connect].end(), wrong + "has no connector");
  require(connector->second.config == Json(resources::connector_config(
                                          resource, kube::text_at(world.cluster(), "/status/clusterId"))),
          wrong + "has another config");
  require(connector->second.state == base::to_upper(spec["state"].get<std::string>()),
          wrong + "has another state");
  require(!connector->second.has_failed, wrong + "has failed");
}

Words connect_remedy(World& world, const Json& resource) {
  if (resource["kind"] == "KafkaConnect") return remedy_of_workers(world, resource);
  const std::string reason = ready_reason(resource);
  const std::string connect = resource["spec"]["connectRef"]["name"];
  const Json& config = kube::object_at(resource, "/spec/config");
  if (reason == "InvalidConfig" && config.contains("invalid"))
    return {"edit", key_of(resource), R"({"config":{"invalid":null}})"};
  if (reason == "TaskFailed" && config.contains("fails"))
    return {"edit", key_of(resource), R"({"config":{"fails":null}})"};
  const bool lacks_workers =
      (reason == "ConnectNotFound" || reason == "WorkersNotReady") && pods_of_connect(world, connect).empty();
  if (lacks_workers ||
      (reason == "Conflict" && has_twin(world, kube::kKafkaConnectorKind, resource, "/spec/connectorName")))
    return {"prune", key_of(resource)};
  return {};
}

void check_leftover_connectors(World& world) {
  for (const auto& [connect, connectors] : world.connect.clusters) {
    if (pods_of_connect(world, connect).empty()) continue;
    for (const auto& [name, connector] : connectors) {
      const auto is_its_resource = [&](const Json& one) { return resources::connector_name(one) == name; };
      require(connector.state == "STOPPED" ||
                  std::ranges::any_of(world.kube.all(kube::kKafkaConnectorKind), is_its_resource),
              "The connector " + name + " runs without a KafkaConnector");
    }
  }
}

}  // namespace penstock::histories
