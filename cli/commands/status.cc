#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "cli/client/session.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"
#include "cli/kube/kube_command.h"
#include "cli/kube/operator_presence.h"
#include "cli/kube/status_report.h"
#include "operator/api/kinds.h"
#include "operator/kube/http_client.h"
#include "operator/resources/desired/deleted_topic.h"
#include "operator/resources/desired/desired.h"
#include "operator/resources/schema/manifest.h"

namespace penstock::cli {

namespace {

using base::Errc;
using base::Result;
using kube::HttpKubeClient;

constexpr OptionSpec kStatusOptions[] = {
    {"output", "FORMAT", "Output format: text or json (default text).", 'o'},
    {"namespace", "NS", "Show only this namespace (default: all namespaces).", 'n'},
    {"all-namespaces", "", "Show all namespaces, even if -n is given.", 'A'},
    {"check", "", "Exit with status 2 if anything is not ready, or 3 if a cluster is ready but degraded."},
    kKubeconfigOption,
    kContextOption,
};

// A kind that the server does not have yet is an empty list.
aio::Task<Result<kube::Json>> list_or_empty(HttpKubeClient& client, kube::Kind kind, std::string ns) {
  kube::Selection selection;
  selection.ns = std::move(ns);
  auto found = co_await client.list(kind, std::move(selection));
  if (!found && found.error().code() == Errc::kNotFound) co_return kube::Json::object();
  co_return found;
}

aio::Task<Result<kube::Json>> collect(HttpKubeClient& client, std::string ns) {
  const auto clusters = co_await list_or_empty(client, kube::kKafkaClusterKind, ns);
  if (!clusters) co_return clusters;
  const auto topics = co_await list_or_empty(client, kube::kKafkaTopicKind, ns);
  if (!topics) co_return topics;
  const auto pods = co_await list_or_empty(client, kube::kPodKind, ns);
  if (!pods) co_return pods;
  const auto services = co_await list_or_empty(client, kube::kServiceKind, ns);
  if (!services) co_return services;
  kube::Selection deleted;
  deleted.ns = ns;
  deleted.label_selector = std::string(resources::kComponentLabel) + "=" + resources::kDeletedTopicComponent;
  // Who may not read ConfigMaps sees the rest.
  const auto marks = co_await client.list(kube::kConfigMapKind, std::move(deleted));
  kube::Json report = status_report(*clusters, *topics, *pods, *services);
  for (const api::ResourceKind& row : api::dependent_kinds()) {
    if (row.kind == kube::kKafkaTopicKind) continue;
    const auto list = co_await list_or_empty(client, row.kind, ns);
    if (!list && list.error().code() != Errc::kPermissionDenied) co_return list;
    if (list) add_resources(report, row.kind.kind, *list);
    if (!list) report["forbiddenKinds"].push_back(row.kind.kind);
  }
  if (marks) add_deleted_topics(report, *clusters, *marks);
  const auto problems = co_await client.get(kube::kConfigMapKind, "default", resources::kProblemsName);
  if (problems) add_refused_manifests(report, *problems);
  std::optional<std::int64_t> lease_age_ms;
  const auto is_running = co_await is_operator_running(client, &lease_age_ms);
  if (lease_age_ms) report["operatorSilentSeconds"] = *lease_age_ms / 1000;
  add_verdicts(report, is_running ? std::optional(*is_running) : std::nullopt);
  co_return report;
}

struct View {
  bool is_json = false;
  bool is_check = false;
};

aio::Task<int> status_main(HttpKubeClient& client, std::string ns, View view) {
  const auto report = co_await collect(client, std::move(ns));
  if (!report) {
    fmt::print(stderr, "penstock status: {}: {}\n", client.credentials().server, report.error().what());
    if (report.error().code() == Errc::kUnavailable) {
      fmt::print(stderr,
                 "Check that the cluster is running. Start a local cluster with `penstock up`, or select "
                 "another with --kubeconfig FILE.\n");
    }
    co_return 1;
  }
  print_out("{}", view.is_json ? report->dump(2) + "\n" : status_text(*report));
  co_return view.is_check ? status_code(*report) : 0;
}

Result<int> run_status(const Options& options) {
  if (!options.positional().empty()) {
    return base::fail(Errc::kInvalidArgument,
                      fmt::format("unexpected argument '{}'; to show only one namespace, use -n NAMESPACE",
                                  options.positional().front()));
  }
  const std::string format = options.value_or("output", "text");
  if (format != "text" && format != "json") {
    return base::fail(Errc::kInvalidArgument, fmt::format("--output must be text or json, not '{}'", format));
  }
  auto credentials = credentials_of(options);
  if (!credentials) {
    fmt::print(stderr, "penstock status: {}\n", credentials.error().what());
    return 1;
  }
  const View view{.is_json = format == "json", .is_check = options.has("check")};
  return run_with_kube(std::move(*credentials),
                       [ns = options.has("all-namespaces") ? "" : options.value_or("namespace", ""), view](
                           HttpKubeClient& client, aio::Reactor&) { return status_main(client, ns, view); });
}

}  // namespace

extern const Command status_command;
const Command status_command = {
    .name = "status",
    .tool_name = "",
    .summary = "Show the status of KafkaClusters, their brokers, and the resources that refer to them.",
    .synopsis = "[-o json] [-n NAMESPACE] [--check]",
    .details =
        "JSON fields (unknown values are null):\n"
        "  clusters[]: namespace, name, clusterId, ready, bootstrapServers, replicas, readyReplicas, "
        "generation,\n"
        "    observedGeneration, conditions[], controllerId, voters[], fencedBrokers, "
        "underReplicatedPartitions,\n"
        "    underMinISRPartitions, offlinePartitions, lastFailover, rollout,\n"
        "    verdict (healthy, unknown, warning or critical), state[]\n"
        "  clusters[].balancing: mode, state, reason, message, lastTransitionTime, runningMoves, "
        "remainingMoves,\n"
        "    remainingBytes, copiedBytes, bytesPerSecond, requiredBytesPerSecond, estimatedSeconds, "
        "summary,\n"
        "    notes[]; fields that do not apply are absent\n"
        "  clusters[].brokers[]: id, pod, pid, address, phase, ready, fenced, restarts, mendedSegments "
        "(repaired),\n"
        "    damagedSegments (corrupt), damage[], throttled[], downNode (present only if it is down)\n"
        "  clusters[].controllers[]: id, pod, pid, phase, ready, restarts, downNode\n"
        "  clusters[].deletedTopics[]: topicName, resource, deletionTime\n"
        "  topics[]: namespace, name, topicName, topicId, cluster, ready, partitions, replicationFactor,\n"
        "    reassignment, generation, observedGeneration, conditions[]\n"
        "  resources[]: kind, namespace, name, cluster, clusterNamespace, ready, generation,\n"
        "    observedGeneration, conditions[], for every other kind; --check ignores backups and restores\n"
        "  operatorRunning: if it is false, each cluster's ready is null\n"
        "  operatorSilentSeconds: time since the operator renewed its Lease, present only if that has "
        "expired\n"
        "  forbiddenKinds[]: kinds that you may not list, present only if there are any\n"
        "  refusedManifests[]: manifests that a local cluster rejected, present only if there are any",
    .options = kStatusOptions,
    .run = run_status,
};

}  // namespace penstock::cli
