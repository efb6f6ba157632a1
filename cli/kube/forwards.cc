#include "cli/kube/forwards.h"

#include <charconv>

#include <nlohmann/json.hpp>

#include "operator/kube/object/object.h"
#include "operator/resources/desired/desired.h"

namespace penstock::cli {

namespace {

// The name of the container that listens on the pod's loopback; empty when none does.
std::string loopback_container(const kube::Json& pod) {
  for (const auto& container : kube::list_at(pod, "/spec/containers")) {
    for (const auto& variable : kube::list_at(container, "/env")) {
      if (kube::text_at(variable, "/name") == "PENSTOCK_LOOPBACK_LISTENER")
        return kube::text_at(container, "/name");
    }
  }
  return {};
}

std::string life_of(const kube::Json& pod, const std::string& container) {
  for (const auto& status : kube::list_at(pod, "/status/containerStatuses")) {
    const std::string since = kube::text_at(status, "/state/running/startedAt");
    if (kube::text_at(status, "/name") == container && !since.empty()) return kube::uid_of(pod) + " " + since;
  }
  return {};
}

}  // namespace

base::Result<std::map<int, BrokerPod>> forwards_of(const nlohmann::json& pods) {
  const auto& items = kube::list_at(pods, "/items");
  if (items.empty()) return base::fail(base::Errc::kNotFound, "the KafkaCluster has no pods");
  std::map<int, BrokerPod> forwards;
  for (const auto& pod : items) {
    const std::string name = kube::name_of(pod), container = loopback_container(pod);
    int ordinal = -1;
    std::from_chars(name.data() + (name.rfind('-') + 1), name.data() + name.size(), ordinal);
    if (ordinal < 0 || container.empty()) continue;
    forwards[resources::kClientPort + ordinal % (65536 - resources::kClientPort)] = {name,
                                                                                     life_of(pod, container)};
  }
  if (!forwards.empty()) return forwards;
  return base::fail(
      base::Errc::kUnsupported,
      "no broker accepts port forwards, which require spec.portForward or a listener without authentication");
}

}  // namespace penstock::cli
