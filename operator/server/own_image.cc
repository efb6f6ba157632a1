#include "operator/server/own_image.h"

#include <nlohmann/json.hpp>

namespace penstock::server {

aio::Task<base::Result<std::string>> read_own_image(kube::KubeClient& client, std::string ns,
                                                    std::string pod_name) {
  CO_TRY_ASSIGN(const kube::Json pod, co_await client.get(kube::kPodKind, std::move(ns), pod_name));
  // A service mesh may inject its sidecar at any position.
  std::string image;
  for (const kube::Json& container : kube::list_at(pod, "/spec/containers")) {
    const std::string command = "/" + kube::text_at(container, "/command/0");
    if (command.ends_with("/penstock-operator")) co_return kube::text_at(container, "/image");
    if (kube::text_at(container, "/name") == "operator") image = kube::text_at(container, "/image");
  }
  if (!image.empty()) co_return image;
  co_return base::fail(base::Errc::kNotFound,
                       "no container runs penstock-operator or is named operator in pod " + pod_name);
}

}  // namespace penstock::server
