#include "operator/resources/cluster/client_defaults.h"

#include <nlohmann/json.hpp>

#include "operator/kube/object/object.h"

namespace penstock::resources {
namespace {

constexpr const char* kClientTimeoutKey = "clientRequestTimeoutMs";

}  // namespace

ClientDefaults ClientDefaults::read(const nlohmann::json& identity) {
  const std::string timeout = kube::member_text(kube::value_at(identity, "/data"), kClientTimeoutKey);
  // The value is copied into Secrets of other namespaces, so it must not be able to add a property.
  if (timeout.find_first_not_of("0123456789") != std::string::npos) return {};
  return {.request_timeout_ms = timeout};
}

void ClientDefaults::write(nlohmann::json& identity) const {
  if (!request_timeout_ms.empty()) identity["data"][kClientTimeoutKey] = request_timeout_ms;
}

std::string ClientDefaults::java_properties() const {
  return request_timeout_ms.empty() ? "" : "request.timeout.ms=" + request_timeout_ms + "\n";
}

std::string ClientDefaults::rdkafka_properties() const {
  return request_timeout_ms.empty() ? "" : "socket.timeout.ms=" + request_timeout_ms + "\n";
}

}  // namespace penstock::resources
