#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "operator/api/kinds.h"
#include "operator/doctor/rules/forms.h"
#include "operator/doctor/rules/sources.h"
#include "operator/kube/object/conditions.h"
#include "operator/resources/desired/desired.h"
#include "operator/resources/user/user_identity.h"

namespace penstock::diagnosis {
namespace {

using kube::Json;
using kube::text_at;

constexpr std::size_t kProblemsMax = 100;

// The argument is a container or its status.
bool is_sidecar(const Json& container) { return text_at(container, "/name", "broker") != "broker"; }

void read_pod(const Json& object, ResourceFacts::Pod& pod) {
  pod.ip = text_at(object, "/status/podIP");
  pod.node = text_at(object, "/spec/nodeName");
  pod.is_ready = text_at(kube::find_condition(object, "Ready"), "/status") == "True";
  pod.is_terminating = kube::is_being_deleted(object);
  const Json& scheduled = kube::find_condition(object, "PodScheduled");
  if (text_at(scheduled, "/status") == "False") pod.state += ": " + text_at(scheduled, "/message");
  for (const Json& status : kube::list_at(object, "/status/containerStatuses")) {
    if (kube::flag_at(status, "/ready") && !pod.is_ready) continue;
    if (is_sidecar(status)) {
      if (!kube::flag_at(status, "/ready"))
        pod.state += ": container " + text_at(status, "/name") + " is not ready";
      continue;
    }
    pod.is_running = kube::object_at(status, "/state").contains("running");
    if (const std::string why = text_at(status, "/state/waiting/reason"); !why.empty())
      pod.state += ": " + why;
    const Json& end = kube::object_at(status, "/lastState/terminated");
    if (end.empty()) continue;
    pod.has_exited_before = true;
    pod.has_run_out_of_memory |= text_at(end, "/reason") == "OOMKilled";
    pod.state += fmt::format("; the container last exited with code {} ({}), restart count {}",
                             kube::number_at(end, "/exitCode", 0), text_at(end, "/reason"),
                             kube::number_at(status, "/restartCount", 0));
  }
  // Where there is a monitor port, the admin port is for nodes alone.
  for (const Json& container : kube::list_at(object, "/spec/containers")) {
    if (is_sidecar(container)) {
      pod.has_sidecar = true;
      continue;
    }
    for (const Json& port : kube::list_at(container, "/ports")) {
      const std::string name = text_at(port, "/name");
      if (name == "monitor" || (name == "admin" && pod.metrics_port == 0))
        pod.metrics_port = kube::int_at(port, "/containerPort").value_or(0);
    }
  }
}

void note_node(const Json& pod, ResourceFacts& facts) {
  const std::string name = text_at(pod, "/spec/nodeName");
  if (name.empty() || text_at(kube::find_condition(pod, "Ready"), "/status") == "True") return;
  ResourceFacts::Node& node = facts.nodes[name];
  node.unready_pods.push_back(kube::name_of(pod));
  node.has_terminating_pod |= kube::is_being_deleted(pod);
  node.is_down |= is_on_down_node(pod);
}

ResourceFacts::Pod read_row(const Json& row) {
  ResourceFacts::Pod pod{.name = text_at(row, "/pod"),
                         .is_ready = kube::flag_at(row, "/ready"),
                         .is_disk_full = kube::flag_at(row, "/diskFull"),
                         .lost = text_at(row, "/lost")};
  for (const Json& stretch : kube::list_at(row, "/damage")) {
    pod.damage.push_back(fmt::format("Offsets {} to {} of {}: {}",
                                     kube::number_at(stretch, "/firstOffset", -1),
                                     kube::number_at(stretch, "/lastOffset", -1),
                                     text_at(stretch, "/partition"), text_at(stretch, "/reason")));
  }
  return pod;
}

void note_stalled(const std::string& kind, const Json& object, ResourceFacts& facts) {
  // These wait for something that a sync may still create, so they are not Stalled.
  const std::string reason = text_at(kube::find_condition(object, "Ready"), "/reason");
  const bool lacks_input = reason == "InvalidSource" || reason == "SecretNotFound" ||
                           reason == "UserNotReady" || reason == "ConnectNotFound" ||
                           (kind == "kafkaconnect" && reason == "NoListener");
  if (!(lacks_input || kube::is_condition_true(object, "Stalled")) || facts.problems.size() >= kProblemsMax)
    return;
  const Json& stalled = kube::find_condition(object, lacks_input ? "Ready" : "Stalled");
  facts.problems.push_back({kind, kube::namespace_of(object), kube::name_of(object),
                            text_at(stalled, "/reason") + ": " + text_at(stalled, "/message")});
}

void note_failed_tasks(const Json& connector, ResourceFacts& facts) {
  if (kube::number_at(connector, "/status/failedTasks", 0) == 0 ||
      facts.failed_connectors.size() >= kProblemsMax)
    return;
  facts.failed_connectors.push_back({"kafkaconnector", kube::namespace_of(connector),
                                     kube::name_of(connector), text_at(connector, "/status/cause")});
}

std::string failure_of(const Json& cluster, std::string_view type) {
  const Json& condition = kube::find_condition(cluster, type);
  if (text_at(condition, "/status") != "False") return {};
  return text_at(condition, "/reason") + ": " + text_at(condition, "/message");
}

}  // namespace

bool is_on_down_node(const Json& pod) {
  const Json& ready = kube::find_condition(pod, "Ready");
  return text_at(ready, "/status") == "False" && text_at(ready, "/reason") != "ReadinessGatesNotReady" &&
         text_at(kube::find_condition(pod, "ContainersReady"), "/status") == "True";
}

void read_node(const Json& object, ResourceFacts::Node& node) {
  const Json& ready = kube::find_condition(object, "Ready");
  if (ready.empty()) return;
  node.is_down = text_at(ready, "/status") != "True";
  node.condition = fmt::format("{} since {}: {}", text_at(ready, "/status"),
                               text_at(ready, "/lastTransitionTime"), text_at(ready, "/message"));
}

void read_user(const Json& user, ResourceFacts& facts) {
  if (resources::has_principal(user))
    facts.users[resources::identity_of(user).principal()] = {kube::namespace_of(user), kube::name_of(user)};
}

ResourceFacts read_resources(const Json& cluster, const std::vector<const Json*>& pods,
                             const std::vector<const Json*>& dependents) {
  const kube::ObjectMeta meta = kube::read_meta(cluster);
  ResourceFacts facts{.ns = meta.ns, .name = meta.name, .cluster_id = text_at(cluster, "/status/clusterId")};
  facts.is_asleep = text_at(cluster, "/spec/state") == "Hibernated";
  facts.lacks_controller =
      text_at(kube::find_condition(cluster, "Available"), "/reason") == "NoActiveController";
  if (kube::number_at(cluster, "/status/observedGeneration", 0) < meta.generation)
    facts.unseen_generation = meta.generation;
  for (const Json& row : kube::list_at(cluster, "/status/brokers")) {
    if (facts.is_asleep) break;
    ResourceFacts::Pod& pod = facts.pods[kube::int_at(row, "/id").value_or(-1)] = read_row(row);
    pod.demotion = text_at(row, "/demoted");
    for (const Json* object : pods)
      if (kube::name_of(*object) == pod.name && kube::namespace_of(*object) == meta.ns)
        read_pod(*object, pod);
  }
  for (const Json* pod : pods) {
    if (kube::namespace_of(*pod) == meta.ns && kube::label_of(*pod, resources::kClusterLabel) == meta.name)
      note_node(*pod, facts);
  }
  facts.balancing = read_balancing_status(kube::object_at(cluster, "/status/balancing"));
  facts.fault_tolerance = resources::FaultTolerance::of_cluster(cluster);
  facts.can_spread_quorum =
      text_at(kube::find_condition(cluster, "Degraded"), "/reason") == "QuorumNotSpread";
  facts.has_max_volume_size = kube::object_at(cluster, "/spec/storage").contains("maxSize");
  facts.object_storage_failure = failure_of(cluster, "ObjectStorageReady");
  facts.backup_failure = failure_of(cluster, "BackupsHealthy");
  facts.has_backup_schedule = !kube::object_at(cluster, "/spec/backups").empty();
  facts.restore_state = text_at(cluster, "/status/restore/state");
  facts.restore_message = text_at(cluster, "/status/restore/message");
  note_stalled("kafkacluster", cluster, facts);
  for (const Json* resource : dependents) {
    // A KafkaConnector whose KafkaConnect never existed has no cluster.
    const std::string owner = api::referenced_cluster(*resource);
    if (owner != meta.key() && (owner != "/" || kube::namespace_of(*resource) != meta.ns)) continue;
    note_failed_tasks(*resource, facts);
    if (text_at(*resource, "/kind") == "KafkaUser") read_user(*resource, facts);
    if (text_at(kube::find_condition(*resource, "Ready"), "/reason") != "TaskFailed")
      note_stalled(base::to_lower(text_at(*resource, "/kind")), *resource, facts);
  }
  const Json& told = kube::find_condition(cluster, kNeedsAttention);
  if (text_at(told, "/status") == "True") facts.findings = read_condition_message(text_at(told, "/message"));
  return facts;
}

}  // namespace penstock::diagnosis
