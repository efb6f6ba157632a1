#include "cli/kube/status_report.h"

#include <algorithm>
#include <charconv>
#include <map>

#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "cli/framework/columns.h"
#include "cli/kube/broker_notes.h"
#include "operator/api/kinds.h"
#include "operator/doctor/rules/balancing_status.h"
#include "operator/doctor/rules/cluster_state.h"
#include "operator/doctor/rules/sources.h"
#include "operator/doctor/rules/words.h"
#include "operator/kube/object/conditions.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/cluster/pool.h"
#include "operator/resources/desired/deleted_topic.h"
#include "operator/resources/desired/desired.h"
#include "operator/resources/schema/manifest.h"
#include "operator/resources/schema/pod_template.h"
#include "operator/resources/values/duration.h"

namespace penstock::cli {

using Json = nlohmann::json;

namespace {

constexpr const char* kPidAnnotation = "penstock.dev/pid";

// object.a.b.c, or null where something on the way is missing.
const Json& at(const Json& object, std::initializer_list<const char*> path) {
  static const Json kNull;
  const Json* here = &object;
  for (const char* name : path) {
    if (!here->is_object()) return kNull;
    const auto found = here->find(name);
    if (found == here->end()) return kNull;
    here = &*found;
  }
  return *here;
}

Json number_of(const Json& value) {
  if (value.is_number()) return value;
  if (!value.is_string()) return nullptr;
  const auto& text = value.get_ref<const std::string&>();
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? Json(number) : Json(nullptr);
}

Json conditions_of(const Json& object) {
  Json result = Json::array();
  for (const Json& condition : at(object, {"status", "conditions"})) {
    result.push_back({{"type", at(condition, {"type"})},
                      {"status", at(condition, {"status"})},
                      {"reason", at(condition, {"reason"})},
                      {"message", at(condition, {"message"})},
                      {"lastTransitionTime", at(condition, {"lastTransitionTime"})}});
  }
  return result;
}

// What clusters and topics have in common.
Json common_of(const Json& object) {
  return {{"namespace", at(object, {"metadata", "namespace"})},
          {"name", at(object, {"metadata", "name"})},
          {"generation", at(object, {"metadata", "generation"})},
          {"observedGeneration", at(object, {"status", "observedGeneration"})},
          {"ready", kube::is_condition_true(object, "Ready")},
          {"conditions", conditions_of(object)}};
}

// By namespace and name.
using ObjectsByName = std::map<std::pair<std::string, std::string>, const Json*>;

const Json& find_object(const ObjectsByName& objects, const std::string& ns, const std::string& name) {
  static const Json kNull;
  const auto found = objects.find({ns, name});
  return found == objects.end() ? kNull : *found->second;
}

// "NAME.NAMESPACE.svc:PORT" is for clients within the cluster. From outside it is where the Service's load
// balancer is, if it has one: the local runtime serves it on this machine.
Json bootstrap_from_here(const Json& in_cluster, const ObjectsByName& services) {
  static const RE2 kServiceName(R"(([^.,:]+)\.([^.,:]+)\.svc(?:\.[^,:]+)?(:\d+))");
  const std::string text = in_cluster.is_string() ? in_cluster.get<std::string>() : "";
  std::string name, ns, port;
  if (!RE2::FullMatch(text, kServiceName, &name, &ns, &port)) return in_cluster;
  const Json& ingress = at(find_object(services, ns, name), {"status", "loadBalancer", "ingress"});
  if (!ingress.is_array() || ingress.empty()) return in_cluster;
  for (const char* field : {"hostname", "ip"}) {
    const std::string host = kube::member_text(ingress.front(), field);
    if (!host.empty()) return (host.contains(':') ? "[" + host + "]" : host) + port;
  }
  return in_cluster;
}

// Its pod says so. What the operator wrote may be from before it died, or before the last start.
bool is_out_of_service(const Json& pod) {
  return std::ranges::any_of(at(pod, {"status", "conditions"}), [](const Json& condition) {
    return at(condition, {"type"}) == "Ready" && at(condition, {"status"}) == "False";
  });
}

// The phase of a pod on a node that is down is the last one that its kubelet reported.
Json with_down_node(Json row, const Json& pod) {
  if (!diagnosis::is_on_down_node(pod)) return row;
  row["phase"] = "Unknown";
  row["downNode"] = at(pod, {"spec", "nodeName"});
  return row;
}

Json broker_of(const Json& broker, const std::string& ns, const ObjectsByName& pods) {
  const Json& name = at(broker, {"pod"});
  const Json& pod = find_object(pods, ns, name.is_string() ? name.get<std::string>() : "");
  Json row = {
      {"id", at(broker, {"id"})},
      {"pod", name},
      {"pid", number_of(at(pod, {"metadata", "annotations", kPidAnnotation}))},
      {"address", at(broker, {"address"}).is_null() ? at(pod, {"status", "podIP"}) : at(broker, {"address"})},
      {"phase", at(pod, {"status", "phase"})},
      {"ready", at(broker, {"ready"}) == Json(true) && !is_out_of_service(pod)},
      {"fenced", at(broker, {"fenced"})},
      {"restarts", at(broker, {"restarts"})},
      {"mendedSegments", at(broker, {"mendedSegments"})},
      {"damagedSegments", at(broker, {"damagedSegments"})},
      {"damage", at(broker, {"damage"})},
      {"throttled", at(broker, {"throttled"})}};
  return with_down_node(std::move(row), pod);
}

// Of the container that runs the node.
Json restarts_of(const Json& pod) {
  for (const Json& container : at(pod, {"status", "containerStatuses"})) {
    if (at(container, {"name"}) == resources::kBrokerContainer) return at(container, {"restartCount"});
  }
  return nullptr;
}

// The nodes that are controllers and nothing else: the operator's status has the brokers alone.
Json controllers_of(const Json& cluster, const ObjectsByName& pods) {
  Json rows = Json::array();
  const kube::ObjectMeta meta = kube::read_meta(cluster);
  for (const auto& [key, pod] : pods) {
    const bool is_ours = key.first == meta.ns &&
                         kube::label_of(*pod, resources::kClusterLabel) == meta.name &&
                         kube::label_of(*pod, resources::kComponentLabel) == resources::kControllerComponent;
    const auto node = is_ours ? resources::node_of_pod(meta, 0, *pod) : std::nullopt;
    if (!node) continue;
    Json row = {{"id", node->id},
                {"pod", node->pod},
                {"pid", number_of(at(*pod, {"metadata", "annotations", kPidAnnotation}))},
                {"phase", at(*pod, {"status", "phase"})},
                {"ready", kube::text_at(kube::find_condition(*pod, "Ready"), "/status") == "True"},
                {"restarts", restarts_of(*pod)}};
    rows.push_back(with_down_node(std::move(row), *pod));
  }
  return rows;
}

// Topics whose KafkaTopics were deleted, and that go when the cluster's undeleteWindow is over.
Json deleted_topics_of(const Json& cluster, const Json& marks) {
  Json topics = Json::array();
  const auto window = resources::parse_duration_ms(kube::text_at(cluster, "/spec/undeleteWindow"));
  if (!window) return topics;
  for (const Json& mark : at(marks, {"items"})) {
    const auto topic = resources::read_deleted_topic(mark);
    const bool is_ours = kube::namespace_of(mark) == kube::namespace_of(cluster) &&
                         kube::label_of(mark, resources::kClusterLabel) == kube::name_of(cluster);
    if (!is_ours || !topic || !topic->is_waiting()) continue;
    topics.push_back({{"topicName", topic->topic_name},
                      {"resource", topic->resource_ns + "/" + topic->resource},
                      {"deletionTime", kube::rfc3339(topic->deleted_ms + *window)}});
  }
  return topics;
}

Json cluster_of(const Json& object, const ObjectsByName& pods, const ObjectsByName& services) {
  Json cluster = common_of(object);
  const Json& status = at(object, {"status"});
  for (const char* field :
       {"clusterId", "readyReplicas", "controllerId", "voters", "fencedBrokers", "underReplicatedPartitions",
        "underMinISRPartitions", "offlinePartitions", "lastFailover", "rollout", "balancing"}) {
    cluster[field] = at(status, {field});
  }
  cluster["bootstrapServers"] = bootstrap_from_here(at(status, {"bootstrapServers"}), services);
  cluster["replicas"] =
      at(status, {"replicas"}).is_null() ? at(object, {"spec", "replicas"}) : at(status, {"replicas"});
  cluster["brokers"] = Json::array();
  const std::string ns = cluster["namespace"].is_string() ? cluster["namespace"].get<std::string>() : "";
  for (const Json& broker : at(status, {"brokers"}))
    cluster["brokers"].push_back(broker_of(broker, ns, pods));
  cluster["controllers"] = controllers_of(object, pods);
  return cluster;
}

Json topic_of(const Json& object) {
  Json topic = common_of(object);
  for (const char* field : {"topicName", "topicId", "partitions", "replicationFactor", "reassignment"}) {
    topic[field] = at(object, {"status", field});
  }
  topic["cluster"] = at(object, {"spec", "clusterRef", "name"});
  topic["clusterNamespace"] = at(object, {"spec", "clusterRef", "namespace"});
  return topic;
}

std::string cell(const Json& value) {
  if (value.is_null()) return "";
  return value.is_string() ? value.get<std::string>() : value.dump();
}

// The objects stay in `list`.
ObjectsByName by_name(const Json& list) {
  ObjectsByName objects;
  for (const Json& object : at(list, {"items"})) {
    objects[{cell(at(object, {"metadata", "namespace"})), cell(at(object, {"metadata", "name"}))}] = &object;
  }
  return objects;
}

// How the partitions are, as the brokers told the operator; empty when they did not.
std::string partitions_text(const Json& cluster) {
  if (cluster.at("controllerId").is_null()) return "";
  const std::string controller = cell(cluster.at("controllerId"));
  const std::string whose = controller == "-1" ? "no active controller; last known partition counts"
                                               : "controller " + controller + "; partitions";
  std::string text =
      fmt::format("  {}: {} under-replicated, {} below min ISR, {} offline", whose,
                  cell(cluster.at("underReplicatedPartitions")), cell(cluster.at("underMinISRPartitions")),
                  cell(cluster.at("offlinePartitions")));
  const Json& failover = cluster.at("lastFailover");
  if (!failover.is_null()) {
    text += fmt::format("; last failover in {} ms at {}", cell(at(failover, {"milliseconds"})),
                        cell(at(failover, {"time"})));
  }
  return text + "\n";
}

std::string balancing_lines(const Json& cluster) {
  const diagnosis::BalancingStatus status = diagnosis::read_balancing_status(at(cluster, {"balancing"}));
  if (status.state.empty()) return "";
  const bool names_mode = !status.mode.empty() && status.mode != status.state;
  std::string text = fmt::format("  balancing{}: {}\n", names_mode ? " (" + status.mode + ")" : "",
                                 diagnosis::balancing_state_text(status));
  if (status.remaining_moves > 0) text += "    " + diagnosis::remaining_text(status) + "\n";
  for (const std::string& note : status.notes) text += "    note: " + note + "\n";
  return text;
}

// A row for each node, with its roles.
std::string nodes_text(const Json& cluster) {
  const Json& brokers = cluster.at("brokers");
  const Json& controllers = cluster.at("controllers");
  if (brokers.empty() && controllers.empty()) return "";
  Columns nodes({"NODE", "ROLE", "POD", "PID", "ADDRESS", "READY", "FENCED", "PHASE", "RESTARTS"});
  for (const Json& broker : brokers) {
    const Json& id = broker.at("id");
    const bool is_voter =
        std::ranges::any_of(cluster.at("voters"), [&id](const Json& voter) { return voter == id; });
    nodes.add({cell(id), is_voter ? "broker,controller" : "broker", cell(broker.at("pod")),
               cell(broker.at("pid")), cell(broker.at("address")), cell(broker.at("ready")),
               cell(broker.at("fenced")), cell(broker.at("phase")), cell(broker.at("restarts"))});
  }
  for (const Json& node : controllers) {
    nodes.add({cell(node.at("id")), "controller", cell(node.at("pod")), cell(node.at("pid")), "",
               cell(node.at("ready")), "", cell(node.at("phase")), cell(node.at("restarts"))});
  }
  std::string text = nodes.text("  ");
  for (const Json* rows : {&brokers, &controllers}) {
    for (const Json& row : *rows) {
      if (!row.contains("downNode")) continue;
      text += fmt::format("  pod {}: its Kubernetes node {} appears to be down\n", cell(row.at("pod")),
                          cell(row.at("downNode")));
    }
  }
  return text;
}

// Topics that go unless somebody keeps them; a folder of manifests may have had thousands.
std::string deleted_topics_text(const Json& cluster) {
  constexpr std::size_t kNamedMax = 10;
  const Json& topics = at(cluster, {"deletedTopics"});
  std::string text;
  for (std::size_t i = 0; i < std::min(topics.size(), kNamedMax); ++i) {
    text += fmt::format("  topic {} will be deleted at {}; apply KafkaTopic {} again to keep it\n",
                        cell(topics[i].at("topicName")), cell(topics[i].at("deletionTime")),
                        cell(topics[i].at("resource")));
  }
  if (topics.size() > kNamedMax)
    text += fmt::format("  and {} more pending deletion\n", topics.size() - kNamedMax);
  return text;
}

// Why it is not ready, else empty.
std::string trouble_of(const Json& object) {
  for (const Json& condition : object.at("conditions")) {
    if (condition.at("type") != "Ready" || condition.at("status") == "True") continue;
    const std::string message = cell(condition.at("message"));
    return cell(condition.at("reason")) + (message.empty() ? "" : ": " + message);
  }
  return object.at("ready") == Json(true) ? "" : "not yet reconciled by the operator";
}

// As above, for a cluster.
std::string trouble_of_cluster(const Json& cluster) {
  if (cluster.at("ready").is_null()) return fmt::format("Unknown: {}", diagnosis::kOperatorStopped);
  // As it is asked, and yet nobody is served.
  for (const Json& condition : cluster.at("conditions")) {
    if (condition.at("type") == "Ready" && condition.at("reason") == "Hibernated")
      return "Hibernated: " + cell(condition.at("message"));
  }
  const std::string trouble = trouble_of(cluster);
  const Json& brokers = cluster.at("brokers");
  const auto ready =
      std::ranges::count_if(brokers, [](const Json& broker) { return broker.at("ready") == Json(true); });
  const bool is_seen = ready == std::ssize(brokers) || cluster.at("readyReplicas") == Json(ready);
  if (!trouble.empty() || is_seen) return trouble;
  return fmt::format("{} of {} brokers are ready; the operator has not updated the status yet", ready,
                     brokers.size());
}

// What it lacks, whether or not it can do without; empty for nothing.
std::string lack_of(const Json& cluster) {
  for (const Json& condition : cluster.at("conditions")) {
    if (condition.at("type") == "Degraded" && condition.at("status") == "True")
      return cell(condition.at("reason")) + ": " + cell(condition.at("message"));
  }
  return {};
}

// In one line, or two when it is neither ready nor whole.
std::string state_text(const Json& cluster) {
  const std::string trouble = trouble_of_cluster(cluster);
  std::string lack = lack_of(cluster);
  // The pods may show a failure before the operator has reported it.
  if (trouble.empty() && lack.empty() && cluster.value("verdict", "healthy") != "healthy")
    lack = cell(cluster.at("state").at(0));
  if (trouble.empty()) return lack.empty() ? "Ready" : "Ready, but degraded: " + lack;
  return lack.empty() || trouble == lack ? trouble : trouble + "\n  degraded: " + lack;
}

bool is_job_row(const Json& resource) { return api::find_kind(cell(resource.at("kind")))->runs_once; }

// Returns the reason of a resource that is Ready because it is asked to do nothing.
std::string idle_state_of(const Json& resource) {
  for (const Json& condition : resource.at("conditions")) {
    const std::string reason = cell(condition.at("reason"));
    if (condition.at("type") == "Ready" && (reason == "Paused" || reason == "Stopped")) return reason;
  }
  return "";
}

// Completed jobs are left out, because a schedule keeps many of them.
std::string other_resources_text(const Json& report) {
  Columns rows({"KIND", "NAME", "NAMESPACE", "CLUSTER", "READY", "STATUS"});
  bool has_rows = false;
  for (const Json& resource : at(report, {"resources"})) {
    const std::string trouble = trouble_of(resource);
    if (trouble.empty() && is_job_row(resource)) continue;
    const std::string ns = cell(resource.at("clusterNamespace"));
    rows.add({cell(resource.at("kind")), cell(resource.at("name")), cell(resource.at("namespace")),
              (ns.empty() ? "" : ns + "/") + cell(resource.at("cluster")), cell(resource.at("ready")),
              trouble.empty() ? idle_state_of(resource) : trouble});
    has_rows = true;
  }
  std::string text = has_rows ? "\n" + rows.text() : "";
  for (const Json& kind : at(report, {"forbiddenKinds"}))
    text += fmt::format("{} resources are not shown, because you may not list them.\n", cell(kind));
  return text;
}

}  // namespace

Json status_report(const Json& clusters, const Json& topics, const Json& pods, const Json& services) {
  const ObjectsByName pods_by_name = by_name(pods);
  const ObjectsByName services_by_name = by_name(services);
  Json report = {{"clusters", Json::array()}, {"topics", Json::array()}};
  for (const Json& cluster : at(clusters, {"items"}))
    report["clusters"].push_back(cluster_of(cluster, pods_by_name, services_by_name));
  for (const Json& topic : at(topics, {"items"})) report["topics"].push_back(topic_of(topic));
  const auto by_key = [](const Json& a, const Json& b) {
    return std::pair(cell(a.at("namespace")), cell(a.at("name"))) <
           std::pair(cell(b.at("namespace")), cell(b.at("name")));
  };
  for (const char* list : {"clusters", "topics"}) std::sort(report[list].begin(), report[list].end(), by_key);
  return report;
}

void add_deleted_topics(Json& report, const Json& clusters, const Json& marks) {
  const ObjectsByName by_key = by_name(clusters);
  for (Json& cluster : report["clusters"]) {
    const Json& object = find_object(by_key, cell(cluster.at("namespace")), cell(cluster.at("name")));
    cluster["deletedTopics"] = deleted_topics_of(object, marks);
  }
}

void add_resources(Json& report, std::string_view kind, const Json& list) {
  report.emplace("resources", Json::array());
  for (const auto& [key, object] : by_name(list)) {
    Json resource = common_of(*object);
    resource["kind"] = kind;
    resource["cluster"] = at(*object, {"spec", "clusterRef", "name"});
    resource["clusterNamespace"] = at(*object, {"spec", "clusterRef", "namespace"});
    if (resource["cluster"].is_null()) {
      resource["cluster"] = at(*object, {"status", "clusterName"});
      resource["clusterNamespace"] = at(*object, {"status", "clusterNamespace"});
    }
    report["resources"].push_back(std::move(resource));
  }
}

void add_refused_manifests(Json& report, const Json& problems) {
  const std::string lines = kube::text_at(problems, std::string("/data/") + resources::kProblemsKey);
  for (std::size_t from = 0, end = 0; (end = lines.find('\n', from)) != std::string::npos; from = end + 1)
    report["refusedManifests"].push_back(lines.substr(from, end - from));
}

void add_verdicts(Json& report, std::optional<bool> is_operator_running) {
  report["operatorRunning"] = is_operator_running ? Json(*is_operator_running) : Json();
  for (Json& cluster : report["clusters"]) {
    const diagnosis::Verdict verdict =
        diagnosis::judge(diagnosis::state_in_status(cluster, is_operator_running == false));
    cluster["verdict"] = diagnosis::level_name(verdict.level);
    cluster["state"] = verdict.statements;
    if (is_operator_running == false) cluster["ready"] = nullptr;
  }
}

int status_code(const Json& report) {
  const Json& clusters = report.at("clusters");
  const auto is_cluster_ready = [](const Json& one) { return trouble_of_cluster(one).empty(); };
  const auto is_topic_ready = [](const Json& one) { return trouble_of(one).empty(); };
  const auto is_failing = [](const Json& one) { return !is_job_row(one) && !trouble_of(one).empty(); };
  if (clusters.empty() || std::ranges::any_of(at(report, {"resources"}), is_failing) ||
      report.contains("refusedManifests") || !std::ranges::all_of(clusters, is_cluster_ready) ||
      !std::ranges::all_of(report.at("topics"), is_topic_ready))
    return 2;
  return std::ranges::all_of(clusters,
                             [](const Json& one) {
                               return lack_of(one).empty() && one.value("verdict", "healthy") == "healthy";
                             })
             ? 0
             : 3;
}

std::string status_text(const Json& report) {
  std::string text;
  for (const Json& line : at(report, {"refusedManifests"})) text += "Not applied: " + cell(line) + "\n";
  if (report.contains("operatorSilentSeconds")) {
    text += fmt::format(
        "Warning: the operator last renewed its Lease {} ago by this machine's clock, so this status may be "
        "that old.\n",
        diagnosis::span_text(kube::number_at(report, "/operatorSilentSeconds", 0) * 1000));
  }
  if (!text.empty()) text += "\n";
  for (const Json& cluster : report.at("clusters")) {
    text += fmt::format("KafkaCluster {}/{}: {}\n", cell(cluster.at("namespace")), cell(cluster.at("name")),
                        state_text(cluster));
    text += fmt::format("  bootstrap {}, cluster id {}\n", cell(cluster.at("bootstrapServers")),
                        cell(cluster.at("clusterId")));
    text += partitions_text(cluster);
    text += balancing_lines(cluster);
    text += nodes_text(cluster);
    for (const Json& broker : cluster.at("brokers")) text += broker_notes(broker);
    text += deleted_topics_text(cluster);
    text += "\n";
  }
  if (report.contains("operatorRunning") && report.at("operatorRunning").is_null() &&
      !report.at("clusters").empty())
    text += "Could not check that the operator is running. Without it, this status may be outdated.\n\n";
  if (report.at("clusters").empty()) text += "No KafkaClusters.\n";
  Columns topics({"TOPIC", "NAMESPACE", "CLUSTER", "PARTITIONS", "RF", "READY", "STATUS"});
  for (const Json& topic : report.at("topics")) {
    const std::string ns = cell(topic.at("clusterNamespace"));
    topics.add({cell(topic.at("topicName")).empty() ? cell(topic.at("name")) : cell(topic.at("topicName")),
                cell(topic.at("namespace")), (ns.empty() ? "" : ns + "/") + cell(topic.at("cluster")),
                cell(topic.at("partitions")), cell(topic.at("replicationFactor")), cell(topic.at("ready")),
                trouble_of(topic)});
  }
  text += report.at("topics").empty() ? "No KafkaTopics.\n" : topics.text();
  return text + other_resources_text(report);
}

std::string not_ready_text(const nlohmann::json& object) {
  const nlohmann::json& ready = kube::find_condition(object, "Ready");
  if (ready.empty() ||
      kube::number_at(ready, "/observedGeneration", 0) != kube::number_at(object, "/metadata/generation", 0))
    return "waiting for the operator";
  return fmt::format("{}: {}", ready.value("reason", ""), ready.value("message", ""));
}

}  // namespace penstock::cli
