#include "operator/cluster/lost_volume.h"

#include <algorithm>
#include <optional>
#include <vector>

#include <nlohmann/json.hpp>

#include "operator/controller/nodes.h"

namespace penstock::reconcile {
namespace {

constexpr const char* kHostnameLabel = "kubernetes.io/hostname";

// The machines that one term names; nullopt when it lets others mount the volume too.
std::optional<std::vector<std::string>> machines_in(const Json& term) {
  for (const Json& one : kube::list_at(term, "/matchExpressions")) {
    if (kube::text_at(one, "/key") != kHostnameLabel || kube::text_at(one, "/operator") != "In") continue;
    return kube::list_at(one, "/values").get<std::vector<std::string>>();
  }
  return std::nullopt;
}

// Of a volume that only these machines can mount; nullopt for any other.
std::optional<std::vector<std::string>> machines_of(const Json& volume) {
  std::vector<std::string> machines;
  for (const Json& term : kube::list_at(volume, "/spec/nodeAffinity/required/nodeSelectorTerms")) {
    const auto named = machines_in(term);
    if (!named) return std::nullopt;
    machines.insert(machines.end(), named->begin(), named->end());
  }
  if (machines.empty()) return std::nullopt;
  return machines;
}

}  // namespace

aio::Task<base::Result<std::string>> why_lost(Deps& deps, Json claim) {
  const std::string name = kube::text_at(claim, "/spec/volumeName");
  if (kube::text_at(claim, "/status/phase") == "Lost")
    co_return "its PersistentVolume " + name + " no longer exists";
  if (name.empty()) co_return std::string();
  const auto volume = co_await deps.kube.get(kube::kPersistentVolumeKind, "", name);
  if (!volume && volume.error().code() == base::Errc::kNotFound)
    co_return "its PersistentVolume " + name + " no longer exists";
  if (!volume) co_return base::fail(volume.error());
  const auto machines = machines_of(*volume);
  if (!machines) co_return std::string();
  std::string fate;
  for (const std::string& machine : *machines) {
    CO_TRY_ASSIGN(const Json nodes, co_await deps.kube.list(
                                        kube::kNodeKind, {"", std::string(kHostnameLabel) + "=" + machine}));
    const Json& items = kube::list_at(nodes, "/items");
    if (!std::all_of(items.begin(), items.end(), is_out_of_service)) co_return std::string();
    fate = "on node " + machine + ", which " +
           (items.empty() ? "no longer exists" : "is tainted as out of service");
  }
  co_return "its PersistentVolume " + name + " is " + fate;
}

}  // namespace penstock::reconcile
