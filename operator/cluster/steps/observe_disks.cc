#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "operator/cluster/cluster_context.h"

namespace penstock::reconcile {
namespace {

constexpr std::size_t kDisksAskedMax = 3;
constexpr std::size_t kDisksNamedMax = 3;

using Ports = std::vector<std::pair<std::int32_t, AdminPort>>;

// How many partitions that it leads the broker takes no records for; nullopt while its disk has room.
std::optional<std::int64_t> refused_by(const ClusterContext& context, std::int32_t id) {
  if (const auto told = context.disks.find(id); told != context.disks.end())
    return told->second.is_full ? std::optional(told->second.refused_partitions) : std::nullopt;
  const Json& before = context.last_row(id);
  if (!kube::flag_at(before, "/diskFull")) return std::nullopt;
  return kube::number_at(before, "/refusedPartitions", 0);
}

// False when one did not answer: the others may take as long to be silent.
aio::Task<bool> ask_some(ClusterContext& context, Ports ports, std::size_t asked_max) {
  const std::size_t asked = std::min(ports.size(), asked_max);
  const std::size_t first = asked < ports.size() ? context.deps.random.next() % ports.size() : 0;
  for (std::size_t i = 0; i < asked; ++i) {
    const auto& [id, port] = ports[(first + i) % ports.size()];
    auto process = co_await context.deps.brokers.describe_broker(port);
    if (!process) co_return false;
    context.disks[id] = std::move(process->disk);
    context.throttled[id] = std::move(process->throttled);
  }
  co_return true;
}

void find_full_disks(ClusterContext& context) {
  std::string names;
  std::size_t count = 0;
  for (const Json* pod : context.pods()) {
    const resources::Node node = context.node_of(*pod);
    const auto refused = refused_by(context, node.id);
    if (!refused) continue;
    context.full_disks.partitions += *refused;
    if (++count <= kDisksNamedMax) names += (count == 1 ? "" : ", ") + node.claim;
  }
  if (count == 0) return;
  if (count > kDisksNamedMax) names += " and " + std::to_string(count - kDisksNamedMax) + " more";
  const std::string volumes = count == 1 ? "PVC " : "PVCs ";
  context.full_disks.message =
      "No disk space is left for records on " + volumes + names +
      ". Expand the volume, reduce the retention of the largest topics, or delete a topic";
}

}  // namespace

// What the brokers tell of their disks. In a large cluster a few are asked in each pass, others each time; of
// the others counts what they told before.
StepResult observe_disks(ClusterContext& context) {
  // Copies: what the store has may change while a call is under way.
  Ports ports;
  // One with a full disk is not ready as long as its replicas lag. Last, for it may as well be silent.
  Ports troubled;
  for (const Json* pod : context.pods()) {
    AdminPort port = context.admin_port(*pod);
    if (port.host.empty()) continue;
    const std::int32_t id = context.node_id_of(*pod);
    const bool is_well = is_pod_ready(*pod) && !refused_by(context, id);
    (is_well ? ports : troubled).emplace_back(id, std::move(port));
  }
  if (co_await ask_some(context, std::move(ports), kDisksAskedMax))
    (void)co_await ask_some(context, std::move(troubled), 1);
  find_full_disks(context);
  if (context.full_disks.message.empty()) co_return StepOutcome::go_on();
  co_return StepOutcome::go_on().with({Severity::kDegraded, "DiskFull", context.full_disks.message});
}

}  // namespace penstock::reconcile
