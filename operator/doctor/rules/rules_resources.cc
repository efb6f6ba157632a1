// What Kubernetes and the operator know.
#include <algorithm>

#include "operator/doctor/rules/rules.h"

namespace penstock::diagnosis {
namespace {

void report_down_node(Case& found, const std::string& name, const ResourceFacts::Node& node) {
  Finding& finding = found.add("NodeDown", Severity::kWarning, "node " + name,
                               fmt::format("Kubernetes node {} appears to be down", name));
  finding.evidence = {node.condition.empty()
                          ? "Kubernetes has marked its pods as not ready, although its kubelet last reported "
                            "their containers as ready"
                          : "The node's Ready condition is " + node.condition,
                      "These pods on it are not ready: " + some_of(node.unready_pods)};
  const std::string kubectl = "kubectl" + found.kubeconfig();
  finding.remedies = {
      {"Check the machine and its network. If the node returns, its pods recover by themselves",
       kubectl + " describe node " + shell_word(name)}};
  if (!node.has_terminating_pod) return;
  finding.evidence.emplace_back("A pod stays in Terminating, and is not replaced, while its node is down");
  finding.remedies.push_back(
      {"Only if the machine is SHUT DOWN, mark it as out of service. This releases all its pods, and a "
       "volume "
       "that is local to it counts as LOST",
       kubectl + " taint node " + shell_word(name) +
           " node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"});
}

void check_pod(Case& found, std::int32_t id, const ResourceFacts::Pod& pod) {
  const std::string cluster = "kafkacluster " + found.now.resource->name;
  if (!pod.lost.empty()) {
    Finding& finding = found.add("VolumeLost", Severity::kWarning, broker_name(id),
                                 fmt::format("The volume of broker {} is lost", id));
    finding.evidence = {pod.lost};
    finding.remedies = {{"Follow the instructions in the KafkaCluster's Degraded condition",
                         found.kubectl("describe " + cluster)}};
  }
  if (pod.has_run_out_of_memory && !pod.is_ready && !found.has("node " + pod.node, {"NodeDown"})) {
    Finding& finding = found.add("OutOfMemory", Severity::kWarning, broker_name(id),
                                 fmt::format("Broker {} ran out of memory (OOMKilled)", id));
    finding.evidence = {"Pod " + pod.name + " is not ready" + pod.state};
    finding.remedies = {
        {"Raise spec.resources.limits.memory, or the pool's own limit", found.kubectl("edit " + cluster)}};
  }
}

void check_connector(Case& found, const ResourceFacts::Problem& connector) {
  const std::string subject = fmt::format("{} {}/{}", connector.kind, connector.ns, connector.name);
  Finding& finding = found.add(
      "ConnectorFailed", Severity::kWarning, subject,
      fmt::format("KafkaConnector {}/{} or one of its tasks has failed", connector.ns, connector.name));
  finding.evidence = {connector.words};
  finding.remedies = {
      {"Correct the cause. The status names the worker whose log has the stack trace, and the "
       "time of the next restart",
       fmt::format("kubectl{} -n {} describe kafkaconnectors.penstock.dev {}", found.kubeconfig(),
                   shell_word(connector.ns), shell_word(connector.name))}};
}

void report_stalled_copy(Case& found, const ResourceFacts::Problem& topic, const std::string& subject) {
  Finding& finding = found.add(
      "ReassignmentStalled", Severity::kWarning, subject,
      fmt::format("The replication factor change of KafkaTopic {}/{} has stalled", topic.ns, topic.name));
  finding.evidence = {topic.words};
  finding.remedies = {
      {"Follow the advice in the evidence. The throttle and the volume sizes are set in the KafkaCluster",
       found.kubectl("edit kafkacluster " + found.now.resource->name)}};
}

}  // namespace

void check_resources(Case& found) {
  if (!found.now.resource) return;
  const ResourceFacts& resource = *found.now.resource;
  for (const auto& [name, node] : resource.nodes) {
    if (node.is_down) report_down_node(found, name, node);
  }
  for (const auto& [id, pod] : resource.pods) check_pod(found, id, pod);
  for (const ResourceFacts::Problem& problem : resource.problems) {
    const std::string subject = fmt::format("{} {}/{}", problem.kind, problem.ns, problem.name);
    if (problem.kind == "kafkatopic" && problem.words.starts_with("ReassignmentStalled:")) {
      report_stalled_copy(found, problem, subject);
      continue;
    }
    Finding& finding = found.add("ResourceRefused", Severity::kWarning, subject,
                                 "The operator cannot apply the spec of " + subject);
    finding.evidence = {problem.words};
    // With its group: Strimzi has kinds of the same names, and kubectl would take those.
    finding.remedies = {
        {"Follow the advice in the evidence. If the spec is wrong, correct its manifest or edit the resource",
         fmt::format("kubectl{} -n {} edit {}s.penstock.dev {}", found.kubeconfig(), shell_word(problem.ns),
                     problem.kind, shell_word(problem.name))}};
  }
  for (const ResourceFacts::Problem& connector : resource.failed_connectors)
    check_connector(found, connector);
  const auto& earlier = found.before.resource;
  const bool is_stopped = resource.is_operator_stopped && earlier && earlier->is_operator_stopped;
  if (is_stopped || (resource.unseen_generation != 0 && earlier &&
                     earlier->unseen_generation == resource.unseen_generation)) {
    Finding& finding = found.add(
        "OperatorAway", Severity::kWarning, "operator",
        is_stopped ? "No operator is running, so changes are not applied and every status may be outdated"
                   : fmt::format("The operator has not reconciled the latest change to KafkaCluster {}/{}",
                                 resource.ns, resource.name));
    finding.evidence = {is_stopped
                            ? "No pod of the operator is ready, and no operator holds its Lease"
                            : fmt::format("status.observedGeneration is behind metadata.generation ({})",
                                          resource.unseen_generation)};
    finding.remedies = {
        {"Check that the operator is running and watches this namespace",
         "kubectl" + found.kubeconfig() + " get pods -A -l app.kubernetes.io/name=penstock-operator"}};
  }
  if (resource.is_asleep) {
    Finding& finding = found.add("Hibernated", Severity::kNote, kCluster,
                                 "The cluster is hibernated, so no broker is running");
    finding.evidence = {"spec.state is Hibernated"};
    finding.remedies = {{"To start the brokers, set spec.state to Running",
                         found.kubectl(fmt::format(R"(patch kafkacluster {} --type=merge -p '{}')",
                                                   resource.name, R"({"spec":{"state":"Running"}})"))}};
  }
}

// The operator gets to brokers, and to their metrics, where we may not.
void repeat_operator(Case& found) {
  const Facts& now = found.now;
  const bool has_seen_all = now.is_reached && std::ranges::all_of(now.brokers, [](const auto& entry) {
                              return entry.second.is_fenced || entry.second.gauges.has_value();
                            });
  if (!now.resource || has_seen_all) return;
  for (const Finding& told : now.resource->findings) {
    const auto is_same = [&told](const Finding& own) { return printable(own.summary) == told.summary; };
    if (std::ranges::any_of(found.findings(), is_same)) continue;
    Finding& finding = found.add(told.reason, told.severity, kCluster, told.summary);
    finding.evidence = {"Reported by the operator in the KafkaCluster's NeedsAttention condition"};
    finding.remedies = told.remedies;
    // The operator does not know by which file we get to its Kubernetes.
    for (Remedy& remedy : finding.remedies) {
      for (const std::string_view program : {"kubectl ", "penstock port-forward "})
        if (remedy.command.starts_with(program))
          remedy.command.insert(program.size() - 1, found.kubeconfig());
    }
  }
}

}  // namespace penstock::diagnosis
