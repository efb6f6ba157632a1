#include "tests/histories/model_replicas.h"

#include "operator/rebalance/reassignment.h"

namespace penstock::histories {

using reconcile::has_id;
using reconcile::without_ids;

ModelReplicas::ModelReplicas(World& world) : world_(world) { world_.admin.are_moves_stuck = true; }

bool ModelReplicas::run(const Words& step) {
  const std::string& verb = step.front();
  if (verb == "slow") {
    are_copies_paused_ = true;
  } else if (verb == "recover") {
    recover();
  } else if (verb == "evict") {
    evict(std::stoul(step.at(1)));
  } else if (verb == "racks") {
    racks_ = std::stoi(step.at(1));
  } else {
    return false;
  }
  return true;
}

void ModelReplicas::recover() {
  are_copies_paused_ = false;
  world_.pods_not_ready.clear();
}

// A node can also fail while the PodDisruptionBudget is closed, so this ignores it.
void ModelReplicas::evict(std::size_t index) {
  auto pods = world_.kube.view(kube::kPodKind);
  std::erase_if(pods, [](const Json& pod) { return !reconcile::is_broker(pod); });
  if (!pods.empty() && world_.pods_not_ready.empty())
    world_.pods_not_ready.insert(kube::name_of(pods[index % pods.size()]));
}

void ModelReplicas::advance(reconcile::PartitionState& partition, const std::vector<std::int32_t>& serving) {
  const auto down = without_ids(partition.replicas, serving);
  auto copying = without_ids(partition.adding, partition.isr);
  const bool has_source = !without_ids(without_ids(partition.replicas, down), copying).empty();
  const auto next = without_ids(copying, down);
  // One replica finishes in each round.
  if (has_source && !are_copies_paused_ && !next.empty()) std::erase(copying, next.front());
  auto isr = without_ids(without_ids(partition.replicas, down), copying);
  const auto awaited =
      partition.adding.size() < partition.removing.size() ? partition.target() : partition.adding;
  const bool completes = partition.is_moving() && without_ids(awaited, isr).empty();
  if (completes) {
    isr = without_ids(isr, partition.removing);
    partition.replicas = partition.target();
    partition.adding = partition.removing = {};
  }
  if (completes || isr != partition.isr) ++world_.admin.changes;
  partition.isr = isr;
  if (!has_id(isr, partition.leader)) partition.leader = isr.empty() ? -1 : isr.front();
}

void ModelReplicas::advance() {
  auto& admin = world_.admin;
  admin.defaults.emplace("min.insync.replicas", "1");  // The controller sets this in a new cluster.
  auto serving = admin.brokers();
  for (const std::int32_t id : serving) admin.racks[id] = racks_ > 0 ? std::to_string(id % racks_) : "";
  std::erase_if(serving, [this](std::int32_t id) { return !world_.brokers.is_serving(id); });
  for (auto& [name, topic] : admin.topics) {
    for (auto& partition : topic.layout) advance(partition, serving);
    // New partitions get as many replicas as the first.
    if (!topic.layout.empty())
      topic.replication_factor = static_cast<std::int32_t>(topic.layout.front().target().size());
  }
  for (const std::int32_t id : std::exchange(admin.unregistered, {})) admin.broker_configs.erase(id);
  admin.join_voters();
  world_.brokers.changed.voters = {admin.voters.begin(), admin.voters.end()};
  const auto leader = std::ranges::find_first_of(serving, admin.voters);
  if (leader != serving.end()) world_.brokers.controller = admin.quorum_leader = *leader;
}

}  // namespace penstock::histories
