#include "operator/resources/desired/console_status.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/resources/desired/build_json.h"
#include "operator/resources/desired/console.h"

namespace penstock::resources {
namespace {

constexpr const char* kConsoleStatusVolume = "status";
constexpr const char* kConsoleStatusDirectory = "/etc/penstock/console-status";
constexpr const char* kConsoleStatusKey = "balancing.json";

}  // namespace

Json with_console_status(const KafkaCluster& cluster, Json console_set) {
  Json& pod = console_set["spec"]["template"]["spec"];
  pod["volumes"].push_back(
      {{"name", kConsoleStatusVolume}, {"configMap", {{"name", console_name(cluster)}, {"optional", true}}}});
  Json& container = pod["containers"][0];
  container["volumeMounts"].push_back(
      {{"name", kConsoleStatusVolume}, {"mountPath", kConsoleStatusDirectory}, {"readOnly", true}});
  container["env"].push_back({{"name", kBalancingFileVariable},
                              {"value", std::string(kConsoleStatusDirectory) + "/" + kConsoleStatusKey}});
  console_set["metadata"]["annotations"].erase(kHashAnnotation);
  return sealed(std::move(console_set));
}

bool mounts_console_status(const Json& console_set) {
  return std::ranges::any_of(
      kube::list_at(console_set, "/spec/template/spec/volumes"),
      [](const Json& volume) { return kube::text_at(volume, "/name") == kConsoleStatusVolume; });
}

Json build_console_status(const KafkaCluster& cluster, const Json& console_set, const Json& status_balancing,
                          const Json& backup_summary) {
  Json object = object_of(cluster, "v1", "ConfigMap", console_name(cluster), "console");
  object["metadata"]["ownerReferences"] = kube::list_at(console_set, "/metadata/ownerReferences");
  object["metadata"]["labels"].erase(kClusterLabel);
  object["data"][kConsoleStatusKey] = status_balancing.dump(-1, ' ', false, Json::error_handler_t::replace);
  object["data"][kConsoleBackupsKey] = backup_summary.dump(-1, ' ', false, Json::error_handler_t::replace);
  return sealed(std::move(object));
}

}  // namespace penstock::resources
