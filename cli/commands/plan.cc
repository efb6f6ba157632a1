#include "cli/plan/plan.h"

#include <filesystem>
#include <set>

#include <fmt/format.h>

#include "cli/client/answer.h"
#include "cli/framework/output.h"
#include "cli/framework/progress.h"
#include "cli/kube/kube_command.h"
#include "cli/kube/manifests.h"
#include "cli/kube/pruning.h"
#include "kafka/client/traffic.h"
#include "kafka/messages/create_topics_request.h"
#include "kafka/messages/create_topics_response.h"
#include "operator/resources/desired/desired.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using kube::Json;

constexpr OptionSpec kPlanOptions[] = {
    {"filename", "PATH", "Manifest file, directory of manifests, or '-' for standard input. Repeatable.", 'f',
     true},
    {"prune", "", "Also show what 'apply --prune' would delete."},
    kOutputOption,
    {"namespace", "NS",
     "Namespace for resources that do not specify one (default: that of the kubeconfig context).", 'n'},
    kKubeconfigOption,
    kContextOption,
    kKafkaUserOption,
    kBootstrapServerOption,
    kCommandConfigOption,
};

// Reads what there is in Kubernetes. Our own kinds are listed, once for each namespace: there may be
// thousands.
class Gatherer {
 public:
  Task<Result<>> gather(InKube kube, const Manifests& manifests, const std::set<std::string>& pruned) {
    for (const LoadedObject& object : manifests.objects) {
      const std::string ns = object.ns().empty() ? kube.ns : object.ns();
      CO_TRY_ASSIGN(Json before, co_await find(kube, object.kind, ns, object.name()));
      Json after = plan::as_applied(*object.document.object, before);
      after["metadata"]["namespace"] = ns;
      resources.push_back({std::move(before), std::move(after)});
    }
    CO_TRY_ASSIGN(auto deleted, co_await find_pruned(kube.client, manifests.objects, pruned, kube.ns));
    for (PrunedResource& one : deleted) resources.push_back({std::move(one.object), Json()});
    for (const plan::Resource& resource : resources) CO_TRY(co_await add_cluster(kube, resource.either()));
    co_return Result<>{};
  }

  std::vector<plan::Resource> resources;
  plan::LiveClusters clusters;

 private:
  // A kind that the server does not have yet has no objects.
  static Task<Result<Json>> list(InKube kube, kube::Kind kind, kube::Selection selection) {
    auto found = co_await kube.client.list(kind, std::move(selection));
    if (!found && found.error().code() != Errc::kNotFound) co_return found;
    co_return found ? kube::list_at(*found, "/items") : Json::array();
  }

  // Null when it is not there.
  Task<Result<Json>> find(InKube kube, kube::Kind kind, std::string ns, std::string name) {
    if (kind.group != kube::kKafkaClusterKind.group || kind == kube::kKafkaClusterKind) {
      auto found = co_await kube.client.get(kind, ns, name);
      co_return !found && found.error().code() == Errc::kNotFound ? Result<Json>(Json()) : found;
    }
    const auto [objects, is_new] = listed_.try_emplace(kind.path(ns));
    if (is_new) {
      CO_TRY_ASSIGN(Json all, co_await list(kube, kind, {.ns = ns}));
      for (Json& one : all) {
        const std::string own = kube::name_of(one);
        objects->second[own] = std::move(one);
      }
    }
    co_return objects->second[name];
  }

  Task<Result<>> add_cluster(InKube kube, const Json& object) {
    const std::string key = plan::cluster_key(object);
    if (key.empty()) co_return Result<>{};
    const std::string ns = key.substr(0, key.find('/')), name = key.substr(key.find('/') + 1);
    const auto [found, is_new] = clusters.try_emplace(key);
    plan::LiveCluster& cluster = found->second;
    if (is_new) {
      CO_TRY_ASSIGN(cluster.resource, co_await find(kube, kube::kKafkaClusterKind, ns, name));
    }
    // Who has only topics need not be allowed to see pods.
    if (kube::text_at(object, "/kind") != "KafkaCluster" || cluster.resource.is_null()) co_return Result<>{};
    const kube::Selection own{ns, fmt::format("{}={}", resources::kClusterLabel, name)};
    CO_TRY_ASSIGN(const Json sets, co_await list(kube, kube::kStatefulSetKind, own));
    // A copy that somebody has made has the labels too.
    for (const Json& set : sets) {
      const std::string pool = kube::label_of(set, resources::kPoolLabel);
      if (kube::name_of(set) == resources::set_name(kube::read_meta(cluster.resource), pool))
        cluster.sets.push_back(set);
    }
    CO_TRY_ASSIGN(cluster.pods, co_await list(kube, kube::kPodKind, own));
    CO_TRY_ASSIGN(cluster.config_maps, co_await list(kube, kube::kConfigMapKind, own));
    co_return Result<>{};
  }

  std::map<std::string, std::map<std::string, Json>> listed_;
};

// Kafka returns a new topic's configs when it only validates its creation. The result is empty if this user
// may not create the topic.
Task<std::map<std::string, std::string>> read_topic_defaults(kafka::AdminClient& admin, std::string name) {
  kafka::CreateTopicsRequest request;
  request.validate_only = true;
  auto& topic = request.topics.emplace_back();
  topic.name = std::move(name);
  topic.num_partitions = 1;
  topic.replication_factor = 1;
  const auto response = co_await admin.create_topics(std::move(request));
  std::map<std::string, std::string> defaults;
  if (!response || response->topics.empty() || !response->topics.front().configs) co_return defaults;
  for (const auto& config : *response->topics.front().configs) {
    if (config.value) defaults[config.name] = *config.value;
  }
  co_return defaults;
}

// Adds the configs that the KafkaCluster limits for any namespace.
void add_limited_configs(const Json& cluster, std::set<std::string>& names) {
  for (const Json& entry : kube::list_at(cluster, "/spec/allowedNamespaces")) {
    for (const auto& limit : kube::object_at(entry, "/limits/configs").items()) names.insert(limit.key());
  }
}

Task<> read_kafka(kafka::AdminClient& admin, std::vector<std::string> topics, std::set<std::string> limited,
                  plan::LiveCluster& live) {
  constexpr base::Duration kPatience = base::seconds(10);
  auto cluster =
      co_await view::read_cluster(admin, {.with_sizes = true, .with_moves = true, .patience = kPatience});
  if (!cluster) live.why_no_kafka = cluster.error().what();
  if (!cluster) co_return;
  plan::LiveKafka& kafka = live.kafka.emplace(std::move(*cluster));
  std::vector<std::int32_t> unfenced;
  for (const view::Broker& broker : kafka.cluster.brokers) {
    if (!broker.is_fenced) unfenced.push_back(broker.id);
  }
  kafka.traffic =
      reconcile::to_traffic_reading(co_await view::read_traffic(admin, std::move(unfenced), true));
  const auto is_new = [&](const std::string& name) { return kafka.cluster.topic(name) == nullptr; };
  if (const auto first = std::ranges::find_if(topics, is_new); first != topics.end() && !limited.empty())
    kafka.topic_defaults = co_await read_topic_defaults(admin, *first);
  std::erase_if(topics, is_new);
  limited.insert(plan::kWeightyConfigs.begin(), plan::kWeightyConfigs.end());
  for (const auto& one :
       co_await view::read_configs(admin, {.names = topics, .patience = kPatience, .without_defaults = true}))
    kafka.set[one.name] = one;
  view::ConfigQuery weighty{.names = topics,
                            .keys = {limited.begin(), limited.end()},
                            .with_synonyms = true,
                            .patience = kPatience};
  for (const auto& one : co_await view::read_configs(admin, std::move(weighty)))
    kafka.weighty[one.name] = one;
  const auto up = std::ranges::find(kafka.cluster.brokers, std::optional(true), &view::Broker::answers);
  if (up == kafka.cluster.brokers.end()) co_return;
  view::ConfigQuery of_broker{
      .owner = view::ConfigOwner::kBroker, .names = {std::to_string(up->id)}, .patience = kPatience};
  kafka.broker = (co_await view::read_configs(admin, std::move(of_broker))).front();
}

void add_kafkas(const Options& options, Gatherer& found) {
  for (auto& [key, live] : found.clusters) {
    if (live.resource.is_null()) continue;
    std::vector<std::string> topics;
    std::set<std::string> limited;
    add_limited_configs(live.resource, limited);
    for (const plan::Resource& resource : found.resources) {
      const Json& object = resource.either();
      if (plan::cluster_key(object) == key) add_limited_configs(object, limited);
      if (kube::text_at(object, "/kind") == "KafkaTopic" && plan::cluster_key(object) == key)
        topics.push_back(plan::topic_name(object));
    }
    const auto done = run_in_kafka(options, live.resource, [&](kafka::AdminClient& admin) {
      return read_kafka(admin, topics, limited, live);
    });
    if (!done) live.why_no_kafka = done.error().what();
  }
}

Result<int> run_plan(const Options& options) {
  const auto& paths = options.values("filename");
  if (!options.positional().empty()) {
    return fail(Errc::kInvalidArgument, fmt::format("unexpected argument '{}'; use -f FILE or -f DIRECTORY",
                                                    options.positional().front()));
  }
  if (paths.empty())
    return fail(Errc::kInvalidArgument, "no manifests specified; use -f FILE or -f DIRECTORY");
  TRY_ASSIGN(const Format format, format_of(options));
  TRY_ASSIGN(const Manifests manifests, load_manifests(paths, options.has("prune")));
  for (const std::string& warning : manifests.warnings) fmt::print(stderr, "warning: {}\n", warning);
  for (const std::string& error : manifests.errors) fmt::print(stderr, "{}\n", error);
  if (!manifests.errors.empty()) return 1;
  std::set<std::string> pruned;
  for (const std::string& path : paths) {
    std::error_code ignored;
    if (options.has("prune") && std::filesystem::is_directory(path, ignored))
      pruned.insert(std::filesystem::weakly_canonical(path, ignored));
  }
  if (options.has("prune") && pruned.empty())
    return fail(Errc::kInvalidArgument, "--prune requires -f DIRECTORY");
  Gatherer found;
  {
    Progress progress("reading Kubernetes");
    if (!run_in_kube(options, [&](InKube kube) { return found.gather(kube, manifests, pruned); })) return 1;
    progress.set("reading Kafka");
    add_kafkas(options, found);
  }
  const std::vector<plan::Item> items = plan::make_plan(found.resources, found.clusters);
  write_output(format == Format::kTable ? plan::plan_text(items) : formatted(plan::plan_json(items), format));
  (void)flush_output();
  for (const auto& [key, live] : found.clusters) {
    if (!live.why_no_kafka.empty())
      fmt::print(stderr,
                 "warning: could not query the brokers of {}, so the plan for topics is based on KafkaTopic "
                 "status: {}\n",
                 key, live.why_no_kafka);
  }
  return plan::exit_status(items);
}

}  // namespace

extern const Command plan_command;
const Command plan_command = {
    .name = "plan",
    .tool_name = "",
    .summary = "Preview the changes, restarts, reassignments and deletions that manifests would cause.",
    .synopsis = "-f PATH [--prune] [options]",
    .details =
        "This command changes nothing.\n\n"
        "exit status:\n"
        "  0  Nothing would change.\n"
        "  1  An error occurred, or a change would be rejected or cannot be carried out.\n"
        "  2  Something would change.\n"
        "  3  Brokers would restart, or data would be moved or deleted, or this cannot be ruled out.",
    .options = kPlanOptions,
    .run = run_plan,
};

}  // namespace penstock::cli
