// What Kubernetes and the operator know.
#include <algorithm>

#include "operator/diagnosis/rules.h"

namespace penstock::diagnosis {
namespace {

void check_pod(Case& found, std::int32_t id, const ResourceFacts::Pod& pod) {
  const std::string cluster = "kafkacluster " + found.now.resource->name;
  if (!pod.lost.empty()) {
    Finding& finding = found.add("VolumeLost", Severity::kWarning, broker_name(id),
                                 fmt::format("the volume of broker {} is gone", id));
    finding.evidence = {pod.lost};
    finding.remedies = {{"do as the condition Degraded says", found.kubectl("describe " + cluster)}};
  }
  if (pod.has_run_out_of_memory && !pod.is_ready) {
    Finding& finding = found.add("OutOfMemory", Severity::kWarning, broker_name(id),
                                 fmt::format("broker {} was killed for the memory that it took", id));
    finding.evidence = {"pod " + pod.name + pod.state};
    finding.remedies = {{"raise spec.resources.limits.memory", found.kubectl("edit " + cluster)}};
  }
}

}  // namespace

void check_resources(Case& found) {
  if (!found.now.resource) return;
  const ResourceFacts& resource = *found.now.resource;
  for (const auto& [id, pod] : resource.pods) check_pod(found, id, pod);
  for (const ResourceFacts::Problem& problem : resource.problems) {
    const std::string subject = fmt::format("{} {}/{}", problem.kind, problem.ns, problem.name);
    Finding& finding =
        found.add("ResourceRefused", Severity::kWarning, subject, subject + " cannot be as it asks");
    finding.evidence = {problem.words};
    // With its group: Strimzi has kinds of the same names, and kubectl would take those.
    finding.remedies = {{"put it right, in its manifest or here",
                         fmt::format("kubectl{} -n {} edit {}s.penstock.dev {}", found.kubeconfig(),
                                     shell_word(problem.ns), problem.kind, shell_word(problem.name))}};
  }
  if (resource.unseen_generation != 0 && found.before.resource &&
      found.before.resource->unseen_generation == resource.unseen_generation) {
    Finding& finding = found.add("OperatorAway", Severity::kWarning, "operator",
                                 fmt::format("no operator has taken up the last change of kafkacluster {}/{}",
                                             resource.ns, resource.name));
    finding.evidence = {fmt::format("its status is not of generation {}", resource.unseen_generation)};
    finding.remedies = {
        {"see whether it runs, and watches this namespace",
         "kubectl" + found.kubeconfig() + " get pods -A -l app.kubernetes.io/name=penstock-operator"}};
  }
  if (resource.is_asleep) {
    Finding& finding =
        found.add("Hibernated", Severity::kNote, kCluster, "no broker runs, as spec.state asks");
    finding.evidence = {"spec.state is Hibernated"};
    finding.remedies = {
        {"wake it", found.kubectl(fmt::format(R"(patch kafkacluster {} --type=merge -p '{}')", resource.name,
                                              R"({"spec":{"state":"Running"}})"))}};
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
    finding.evidence = {"the operator has found it, and tells it in the condition NeedsAttention"};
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
