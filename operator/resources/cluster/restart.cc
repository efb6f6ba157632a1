#include "operator/resources/cluster/restart.h"

#include <nlohmann/json.hpp>

#include "operator/kube/object/rfc3339.h"

namespace penstock::resources {
namespace {

std::string later(const std::string& asked, const std::string& live) {
  if (asked.empty() || live.empty()) return asked.empty() ? live : asked;
  const auto asked_ms = kube::parse_rfc3339(asked);
  const auto live_ms = kube::parse_rfc3339(live);
  return asked_ms && live_ms && *live_ms > *asked_ms ? live : asked;
}

}  // namespace

Restarts read_restarts(const kube::Json& pod_template, const kube::Json& plan) {
  Restarts restarts{.last = kube::annotation_of(pod_template, kRestartedAtAnnotation)};
  if (!plan.is_object() || !plan.contains(kFormerRestarts)) {
    restarts.former.reset();
    return restarts;
  }
  for (const kube::Json& one : kube::list_at(plan, std::string("/") + kFormerRestarts)) {
    if (one.is_string()) restarts.former->insert(one.get<std::string>());
  }
  if (restarts.former->contains(restarts.last)) restarts.last.clear();
  return restarts;
}

Restarts next_restarts(const std::string& asked, const Restarts& live) {
  if (live.former) {
    const bool is_former = live.former->contains(asked);
    return {later(is_former ? std::string() : asked, live.last), live.former};
  }
  Restarts first;
  for (const std::string& one : {asked, live.last}) {
    if (!one.empty()) first.former->insert(one);
  }
  return first;
}

bool is_restart_due(const std::string& last, const kube::Json& pod) {
  const std::string own = kube::annotation_of(pod, kRestartedAtAnnotation);
  return !last.empty() && later(last, own) != own;
}

}  // namespace penstock::resources
