#include <algorithm>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "operator/cluster/cluster_context.h"
#include "operator/cluster/object_storage.h"
#include "operator/cluster/volumes.h"
#include "operator/controller/live_objects.h"
#include "operator/controller/report.h"
#include "operator/kube/object/conditions.h"
#include "operator/kube/object/rfc3339.h"

namespace penstock::reconcile {
namespace {

using kube::Condition;

// Those that were not asked have what they told before.
void add_disk(const ClusterContext& context, std::int32_t id, Json& row) {
  const auto told = context.disks.find(id);
  if (told == context.disks.end()) {
    const Json& before = context.last_row(id);
    for (const char* field :
         {"diskFull", "refusedTopics", "refusedPartitions", "mendedSegments", "damagedSegments", "damage"})
      if (before.contains(field)) row[field] = before[field];
    // Others lead what it led; what nobody leads is told as such. The next pass finds it here
    // (observe_disks.cc).
    if (context.view && !context.lacks_controller() && !context.view->is_serving(id))
      row.erase("refusedPartitions");
    return;
  }
  const DiskState& disk = told->second;
  if (disk.is_full) row["diskFull"] = true;
  if (!disk.refused_topics.empty()) row["refusedTopics"] = disk.refused_topics;
  if (disk.refused_partitions > 0) row["refusedPartitions"] = disk.refused_partitions;
  if (disk.mended_segments > 0) row["mendedSegments"] = disk.mended_segments;
  if (disk.damaged_segments > 0) row["damagedSegments"] = disk.damaged_segments;
  for (const DiskState::Stretch& stretch : disk.stretches) {
    row["damage"].push_back({{"partition", stretch.partition},
                             {"firstOffset", stretch.first},
                             {"lastOffset", stretch.last},
                             {"reason", stretch.reason}});
  }
}

// Each write of the status brings another pass: clients that come and go must not keep the operator busy.
void add_throttled(const ClusterContext& context, std::int32_t id, Json& row) {
  constexpr std::int64_t kKeptMs = 10'000;
  const Json& before = context.last_row(id);
  Json list = kube::list_at(before, "/throttled");
  std::string time = kube::text_at(before, "/throttledTime");
  const auto told = context.throttled.find(id);
  if (told != context.throttled.end() && context.wall_ms - kube::parse_rfc3339(time).value_or(0) >= kKeptMs) {
    list.clear();
    for (const Throttled& one : told->second)
      list.push_back({{"quota", one.quota}, {"user", one.user}, {"client", one.client}});
    time = kube::rfc3339(context.wall_ms);
  }
  if (list.empty()) return;
  row["throttled"] = std::move(list);
  row["throttledTime"] = std::move(time);
}

// Whoever watches the resource is sent all of this each time.
constexpr std::size_t kListedMax = 40;

void limit_lists(Json& rows, const char* field) {
  const std::size_t share = kListedMax / std::max<std::size_t>(rows.size(), 1);
  std::size_t left = kListedMax;
  for (Json& row : rows) {
    if (!row.contains(field)) continue;
    Json& list = row[field];
    while (list.size() > std::min(std::max<std::size_t>(share, 1), left)) list.erase(list.size() - 1);
    left -= list.size();
    if (list.empty()) row.erase(field);
  }
}

Json broker_rows(const ClusterContext& context, int& ready) {
  Json rows = Json::array();
  ready = 0;
  for (const Json* pod : context.pods()) {
    const bool is_ready = is_pod_ready(*pod);
    ready += is_ready;
    Json row = {{"id", context.node_id_of(*pod)},
                {"pod", kube::name_of(*pod)},
                {"ready", is_ready},
                {"restarts", kube::number_at(broker_status(*pod), "/restartCount", 0)}};
    if (context.view) {
      const auto* broker = context.view->find(context.node_id_of(*pod));
      row["fenced"] = broker == nullptr || broker->is_fenced;
      if (broker != nullptr && !broker->rack.empty()) row["rack"] = broker->rack;
      if (broker != nullptr && !broker->demoted.empty()) row["demoted"] = broker->demoted;
    }
    if (const std::string ip = kube::text_at(*pod, "/status/podIP"); !ip.empty()) {
      const auto served = resources::listeners_of(*pod);
      const bool is_plain = served.empty() || resources::has_port(*pod, resources::kClientPort);
      row["address"] = (ip.contains(':') ? "[" + ip + "]" : ip) + ":" +
                       std::to_string(is_plain ? resources::kClientPort : served.front().port);
    }
    const auto lost = context.lost.find(context.node_id_of(*pod));
    if (lost != context.lost.end()) row["lost"] = lost->second;
    add_disk(context, context.node_id_of(*pod), row);
    add_throttled(context, context.node_id_of(*pod), row);
    rows.push_back(std::move(row));
  }
  for (const char* field : {"damage", "throttled"}) limit_lists(rows, field);
  return rows;
}

// Over all pools, as it is asked; of a resource that is left alone, as its StatefulSets are.
int wanted_brokers(const ClusterContext& context) {
  if (!context.is_left_alone()) return context.plan.brokers();
  resources::Plan live{live_pools(context.deps, context.cluster.meta)};
  live.pools.push_back(resources::read_plan(context.live_set("")));
  return live.brokers();
}

std::string counted(std::int64_t count, const char* what) {
  return std::to_string(count) + (count == 1 ? " partition is " : " partitions are ") + what;
}

// Brokers of ours that are registered and not fenced; as many as are ready when nobody could be asked.
int serving(const ClusterContext& context, int ready) {
  if (!context.view) return ready;
  int count = 0;
  for (const Json* pod : context.pods()) {
    count += is_pod_ready(*pod) && context.view->is_serving(context.node_id_of(*pod));
  }
  return count;
}

// Partitions that cannot be written, the worst first; empty when there are none.
std::pair<std::string, std::string> partition_trouble(const ClusterContext& context) {
  const auto& view = context.view;
  if (view && view->offline > 0) return {"PartitionsOffline", counted(view->offline, "offline (no leader)")};
  if (view && view->under_min_isr > 0)
    return {"PartitionsUnderMinISR", counted(view->under_min_isr, "below min.insync.replicas")};
  const auto& full = context.full_disks;
  if (full.partitions > 0)
    return {"DiskFull", counted(full.partitions, "rejecting writes") + ": " + full.message};
  return {};
}

// Those that are nothing else: how many are ready, and how many there are to be.
std::pair<int, int> count_controllers(const ClusterContext& context) {
  const std::vector<const Json*> pods = context.all_pods();
  const auto ready = std::ranges::count_if(pods, [](const Json* pod) { return is_pod_ready(*pod); });
  const std::vector<const Json*> brokers = context.pods();
  const auto of_brokers = std::ranges::count_if(brokers, [](const Json* pod) { return is_pod_ready(*pod); });
  return {static_cast<int>(ready - of_brokers), context.plan.nodes() - context.plan.brokers()};
}

// How long it may take until there is another active controller, also on a busy machine; and until a broker
// answers the operator.
constexpr std::int64_t kElectionMaxMs = 15'000;
constexpr std::int64_t kSilenceMaxMs = 60'000;

// Whether the condition has had this status for longer than that.
bool is_long(const ClusterContext& context, const char* type, const char* status, std::int64_t ms) {
  const Json& condition = kube::find_condition(*context.object, type);
  const auto since = kube::parse_rfc3339(kube::text_at(condition, "/lastTransitionTime"));
  return kube::text_at(condition, "/status") == status && since && context.wall_ms - *since > ms;
}

// A drain or a crash takes a broker away, and nothing of what was done for the resource as it is. With the
// broker the active controller may go: until the next is there, or a broker answers, all stays as it was.
bool has_all_but_brokers(const ClusterContext& context, int ready) {
  if (!kube::is_condition_true(*context.object, "Ready") || ready == 0 ||
      !partition_trouble(context).first.empty())
    return false;
  if (!context.view) return !is_long(context, "Degraded", "True", kSilenceMaxMs);
  return !context.lacks_controller() || !is_long(context, "Available", "False", kElectionMaxMs);
}

constexpr const char* kNoController = "NoActiveController";

// REQUIRES: a broker has told so.
std::string without_controller(const ClusterContext& context, int ready) {
  std::string voters;
  for (const std::int32_t id : context.view->voters)
    voters += (voters.empty() ? "" : ", ") + std::to_string(id);
  if (!voters.empty()) voters = ". A majority of the voters (" + voters + ") must be running";
  return std::to_string(ready) + " of " + std::to_string(wanted_brokers(context)) +
         " brokers are ready, but the metadata quorum has no active controller" + voters;
}

Verdict judge_cluster(const ClusterContext& context, int ready) {
  if (auto verdict = judge(context.findings)) return std::move(*verdict);
  const int wanted = wanted_brokers(context);
  const auto [controllers, wanted_controllers] = count_controllers(context);
  const std::string counts = std::to_string(ready) + " of " + std::to_string(wanted) + " brokers are ready";
  // Whether it is as asked is not looked at.
  if (context.cluster.is_suspended) {
    return {"Unknown", false, "Suspended",
            "Reconciliation is paused because spec.suspend is true; " + counts};
  }
  if (context.is_asleep)
    return {"True", false, "Hibernated",
            "All brokers are stopped because spec.state is Hibernated; PVCs and Services are retained"};
  const int count = serving(context, ready);
  const bool lacks_controller = context.lacks_controller();
  if ((count < wanted || controllers < wanted_controllers) && has_all_but_brokers(context, ready)) {
    const bool is_known = context.view && !lacks_controller;
    return {"True", false, "PartitionsServed",
            counts + (is_known ? ", and all partitions are writable" : "")};
  }
  if (ready > 0 && lacks_controller && is_long(context, "Available", "False", kElectionMaxMs))
    return {"False", false, kNoController, without_controller(context, ready)};
  if (ready < wanted) return {"False", false, "BrokersNotReady", counts};
  if (controllers < wanted_controllers) {
    return {
        "False", false, "ControllersNotReady",
        std::to_string(controllers) + " of " + std::to_string(wanted_controllers) + " controllers are ready"};
  }
  if (count < wanted) {
    return {"False", false, "BrokersFenced",
            std::to_string(count) + " of " + std::to_string(wanted) + " brokers are ready and unfenced"};
  }
  if (const auto [reason, message] = partition_trouble(context); !reason.empty())
    return {"False", false, reason, message};
  return {"True", false, "AllBrokersReady", counts};
}

Condition available(const ClusterContext& context, int ready) {
  if (ready == 0) return {"Available", "False", "NoBrokerReady", "No broker is ready"};
  if (is_restoring(context))
    return {"Available", "False", "Restoring",
            "The brokers keep clients out until the restore has completed"};
  // First: what the brokers tell of partitions is from before then. Without a controller no ISR shrinks and
  // no leader moves.
  if (context.lacks_controller())
    return {"Available", "False", kNoController, without_controller(context, ready)};
  if (const auto [reason, message] = partition_trouble(context); !reason.empty())
    return {"Available", "False", reason, message};
  return {"Available", "True", "BrokersServe", std::to_string(ready) + " brokers are serving clients"};
}

Condition degraded_by_brokers(const ClusterContext& context, int ready) {
  if (context.is_asleep) return {"Degraded", "False", "Hibernated", ""};
  if (ready > 0 && context.lacks_controller())
    return {"Degraded", "True", kNoController, without_controller(context, ready)};
  if (const auto [reason, message] = partition_trouble(context); !reason.empty())
    return {"Degraded", "True", reason, message};
  // Before what may come of it: its broker is not ready as long as its replicas lag.
  if (!context.full_disks.message.empty())
    return {"Degraded", "True", "DiskFull", context.full_disks.message};
  const int wanted = wanted_brokers(context);
  if (const int count = serving(context, ready); count < wanted) {
    return {"Degraded", "True", "BrokersMissing",
            std::to_string(count) + " of " + std::to_string(wanted) + " brokers are ready and unfenced"};
  }
  if (const std::int64_t count = context.view ? context.view->under_replicated : 0; count > 0)
    return {"Degraded", "True", "PartitionsUnderReplicated", counted(count, "under-replicated")};
  if (!context.view)
    return {"Degraded", "Unknown", "NotAsked",
            "Partition health is unknown because no broker reported the cluster state"};
  return {"Degraded", "False", "AllInSync", ""};
}

// Something is missing that the cluster is to have, whether or not it can do without. What steps found is
// always in the message, by which report.cc tells whether it is new.
Condition degraded(const ClusterContext& context, int ready) {
  Condition condition = degraded_by_brokers(context, ready);
  for (const Finding& finding : context.findings) {
    if (finding.severity != Severity::kDegraded) continue;
    if (condition.status != "True") condition = {"Degraded", "True", finding.reason, ""};
    if (condition.message.contains(finding.message)) continue;
    condition.message += (condition.message.empty() ? "" : "; ") + finding.message;
  }
  return condition;
}

// The release that all brokers run. While they are replaced it is the former one.
void add_version(const ClusterContext& context, Json& status) {
  std::set<std::string> versions;
  for (const Json* pod : context.pods()) versions.insert(resources::tag_of(broker_image(*pod)));
  if (versions.size() != 1) return;
  status["version"] = *versions.begin();
  if (versions.begin()->empty()) status.erase("version");
}

// What the brokers told. What they do not know at the moment stays as it was: the last failover is known to
// the active controller alone, and to the next one not at all.
void add_view(const ClusterContext& context, Json& status) {
  if (context.is_asleep) {
    for (const char* field : {"controllerId", "fencedBrokers", "underReplicatedPartitions",
                              "underMinISRPartitions", "offlinePartitions"})
      status.erase(field);
  }
  if (!context.view) return;
  const ClusterView& view = *context.view;
  status["controllerId"] = context.lacks_controller() ? -1 : view.controller;
  if (!view.voters.empty()) status["voters"] = view.voters;
  status["underReplicatedPartitions"] = view.under_replicated;
  status["underMinISRPartitions"] = view.under_min_isr;
  status["offlinePartitions"] = view.offline;
  status["fencedBrokers"] = std::count_if(view.brokers.begin(), view.brokers.end(),
                                          [](const auto& broker) { return broker.is_fenced; });
  if (view.last_failover) {
    status["lastFailover"] = {{"milliseconds", view.last_failover->ms},
                              {"brokerId", view.last_failover->broker},
                              {"time", kube::rfc3339(view.last_failover->at_wall_ms)}};
  }
}

// The levels stay as they were while no broker reports them. The features of spec.features are listed at
// level 0 too.
void add_features(const ClusterContext& context, Json& status) {
  if (!context.features) return;
  status["features"] = {{"group.version", 0}, {"share.version", 0}, {"streams.version", 0}};
  for (const auto& [name, level] : *context.features) status["features"][name] = level;
}

void add_rollout(const ClusterContext& context, Json& status) {
  if (!context.rollout) {
    status.erase("rollout");
    return;
  }
  status["rollout"] = {{"podsTotal", context.rollout->total}, {"podsUpdated", context.rollout->updated}};
  status["rollout"]["lastProgressTime"] = kube::rfc3339(context.rollout->progress_ms);
  if (!context.rollout->message.empty()) status["rollout"]["message"] = context.rollout->message;
  if (context.rollout->broker >= 0) status["rollout"]["brokerId"] = context.rollout->broker;
  if (context.rollout->failing_pod.empty()) return;
  status["rollout"]["failingPod"] = context.rollout->failing_pod;
  status["rollout"]["failingSince"] = kube::rfc3339(context.rollout->failing_since_ms);
}

// The pods that spec.replicas counts.
std::size_t count_scaled(const ClusterContext& context) {
  const std::vector<const Json*> pods = context.pods();
  return static_cast<std::size_t>(std::ranges::count_if(pods, [&context](const Json* pod) {
    return context.node_of(*pod).pool == context.cluster.scaled_pool().name;
  }));
}

}  // namespace

Json cluster_status(const ClusterContext& context) {
  const kube::ObjectMeta& meta = context.cluster.meta;
  Json status = kube::object_at(*context.object, "/status");
  Json conditions = kube::list_at(status, "/conditions");
  // A restored status has the addresses and the cluster ID of the original.
  if (context.is_inactive_copy) status = Json::object();
  const std::string now = kube::rfc3339(context.wall_ms);
  const auto set = [&](Condition condition) {
    kube::set_condition(conditions, condition, meta.generation, now);
  };
  int ready = 0;
  Json rows = broker_rows(context, ready);
  status["observedGeneration"] = meta.generation;
  // Which pool they are of a resource that is wrong does not say.
  if (context.spec_error.empty() || !status.contains("replicas")) status["replicas"] = count_scaled(context);
  status["readyReplicas"] = ready;
  set_storage_status(context, status);
  add_version(context, status);
  set(available(context, ready));
  const bool is_suspended = context.cluster.is_suspended;
  set({"Suspended", is_suspended ? "True" : "False", is_suspended ? "Suspended" : "Running",
       is_suspended ? "Reconciliation is paused because spec.suspend is true" : ""});
  if (context.is_spec_valid && !context.identity.cluster_id.empty()) {
    status["clusterId"] = cluster_id_of(context);
    status["selector"] = resources::pod_selector_text(context.cluster);
    // Also of a cluster that is made asleep.
    if (context.cluster.security.listeners.empty())
      status.emplace("bootstrapServers", resources::bootstrap_servers(context.cluster));
  }
  if (!context.identity.cluster_id.empty()) status["controllerPort"] = context.identity.controller_port;
  add_to_status(context.security, status);
  if (!context.identity.cluster_id.empty()) status["brokers"] = std::move(rows);
  Verdict verdict = judge_cluster(context, ready);
  if (const auto& unready = context.security.unready; unready && verdict.ready == "True")
    verdict = {"False", false, unready->reason, unready->message};
  set_verdict(conditions, verdict, meta.generation, now);
  set(degraded(context, ready));
  add_view(context, status);
  add_features(context, status);
  if (!context.is_left_alone()) add_rollout(context, status);
  status["conditions"] = std::move(conditions);
  add_fault_tolerance_status(context, status);
  add_safeguard_status(context, status);
  add_client_zones_status(context, status);
  set_disk_forecast_status(context, status);
  add_object_storage_status(context, status);
  add_restore_status(context, status);
  return status;
}

}  // namespace penstock::reconcile
