#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <set>

#include <fmt/format.h>

#include "base/version.h"
#include "cli/bundle/archive.h"
#include "cli/bundle/redactor.h"
#include "cli/client/answer.h"
#include "cli/client/kubeconfig.h"
#include "cli/framework/config_table.h"
#include "cli/framework/output.h"
#include "cli/framework/progress.h"
#include "cli/framework/words.h"
#include "cli/kube/kube_command.h"
#include "cli/view/json.h"
#include "operator/api/kinds.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/desired/desired.h"
#include "operator/resources/schema/pod_template.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Result;
using kube::Json;

constexpr std::streamoff kLogBytesMax = 4 << 20;

constexpr OptionSpec kBundleOptions[] = {
    {"file", "FILE", "Archive to create, which must not exist yet (default CLUSTER-TIME.tar.gz).", 'f'},
    {"log-lines", "N",
     "Lines to collect from the end of each log, up to 4 MiB; 0 skips logs (default 10000)."},
    kNamespaceOption,
    kKubeconfigOption,
    kContextOption,
    kKafkaUserOption,
    kBootstrapServerOption,
    kCommandConfigOption,
};

// No Secrets.
constexpr kube::Kind kLabelledKinds[] = {kube::kStatefulSetKind,
                                         kube::kPodKind,
                                         kube::kServiceKind,
                                         kube::kConfigMapKind,
                                         kube::kPersistentVolumeClaimKind,
                                         kube::kPodDisruptionBudgetKind,
                                         kube::kNetworkPolicyKind};

// Whole lines.
Result<std::string> tail_of(const std::filesystem::path& path, int lines) {
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  if (!file) return base::fail(base::Errc::kNotFound, "cannot read " + path.string());
  const std::streamoff size = file.tellg();
  std::string text(static_cast<std::size_t>(std::min(size, kLogBytesMax)), '\0');
  file.seekg(size - std::ssize(text)).read(text.data(), std::ssize(text));
  if (size > kLogBytesMax) text.erase(0, text.find('\n') + 1);
  std::size_t begin = 0;
  for (auto more = std::ranges::count(text, '\n') - lines; more > 0; --more)
    begin = text.find('\n', begin) + 1;
  return text.substr(begin);
}

// What cannot be read is written down, and the rest is read: it is wanted when things are broken.
class Collector {
 public:
  Collector(std::filesystem::path local_home, int lines, Progress& progress)
      : local_home_(std::move(local_home)), lines_(lines), progress_(progress) {}

  Task<Result<>> read_kubernetes(InKube kube, std::string name) {
    CO_TRY_ASSIGN(cluster, co_await find_cluster(kube, std::move(name)));
    name = kube::name_of(cluster);
    objects_["kubernetes/kafkacluster"] = cluster;
    names_.insert(name);
    for (const kube::Kind& kind : kLabelledKinds)
      keep(kind, co_await list(kube, kind, {kube.ns, fmt::format("{}={}", resources::kClusterLabel, name)}),
           [](const Json&) { return true; });
    for (const api::ResourceKind& row : api::dependent_kinds()) {
      keep(row.kind, co_await list(kube, row.kind, {.ns = kube.ns}),
           [&](const Json& one) { return api::referenced_cluster(one) == kube.ns + "/" + name; });
    }
    keep(kube::kEventKind, co_await list(kube, kube::kEventKind, {.ns = kube.ns}),
         [this](const Json& one) { return names_.contains(kube::text_at(one, "/involvedObject/name")); });
    if (lines_ == 0) co_return Result<>{};
    for (const Json& pod : objects_["kubernetes/pods"]) co_await read_logs(kube, pod);
    const std::size_t gaps = missing.size();
    Json operators = co_await list(kube, kube::kPodKind, {"", "app.kubernetes.io/name=penstock-operator"});
    // The chart's nameOverride, or its alias as a subchart, changes that label.
    if (operators.empty() && missing.size() == gaps) {
      operators =
          co_await list(kube, kube::kPodKind,
                        {"", "app.kubernetes.io/part-of=penstock,app.kubernetes.io/component=operator"});
    }
    for (const Json& pod : operators) co_await read_logs(kube, pod);
    if (operators.empty())
      add_log("penstock-operator", tail_of(local_home_ / "logs" / "penstock-operator.log", lines_));
    co_return Result<>{};
  }

  Task<> read_kafka(kafka::AdminClient& admin) {
    const auto found = co_await view::read_cluster(admin, {.with_offsets = true,
                                                           .with_sizes = true,
                                                           .with_min_isr = true,
                                                           .with_moves = true,
                                                           .with_quorum = true});
    if (!found) co_return lack("Kafka", found.error());
    view::ConfigQuery of_brokers{.owner = view::ConfigOwner::kBroker, .without_defaults = true};
    view::ConfigQuery of_topics{.without_defaults = true};
    for (const view::Broker& broker : found->brokers) of_brokers.names.push_back(std::to_string(broker.id));
    for (const view::Topic& topic : found->topics) of_topics.names.push_back(topic.name);
    add_with_configs("kafka/brokers", found->brokers,
                     co_await view::read_configs(admin, std::move(of_brokers)));
    add_with_configs("kafka/topics", found->topics, co_await view::read_configs(admin, std::move(of_topics)));
    if (found->quorum) objects_["kafka/quorum"] = view::json_of(*found->quorum);
    for (const view::Gap& gap : found->gaps) missing.push_back(gap.to_string());
    const auto groups = co_await view::read_groups(admin, {});
    if (!groups) co_return lack("groups", groups.error());
    view::ConfigQuery of_groups{.owner = view::ConfigOwner::kGroup, .without_defaults = true};
    for (const view::Group& group : groups->groups) of_groups.names.push_back(group.id);
    add_with_configs("kafka/groups", groups->groups,
                     co_await view::read_configs(admin, std::move(of_groups)));
    for (const view::Gap& gap : groups->gaps) missing.push_back(gap.to_string());
  }

  void lack(std::string_view what, const base::Error& error) {
    missing.push_back(fmt::format("{}: {}", what, error.what()));
  }

  ArchiveFiles files(const std::string& folder, std::int64_t now_ms) {
    objects_["about"] = {
        {"penstock", PENSTOCK_PROJECT_VERSION}, {"time", kube::rfc3339(now_ms)}, {"missing", missing}};
    Redactor redactor;
    for (auto& [name, object] : objects_) redactor.clean(object);
    ArchiveFiles all;
    for (auto& [name, object] : objects_) {
      redactor.clean_texts(object);
      all[fmt::format("{}/{}.json", folder, name)] = formatted(object, Format::kJson);
    }
    for (auto& [name, text] : logs_)
      all[fmt::format("{}/logs/{}.log", folder, name)] = redactor.text(std::move(text));
    return all;
  }

  Json cluster;
  std::vector<std::string> missing;

 private:
  Task<Json> list(InKube kube, kube::Kind kind, kube::Selection selection) {
    progress_.set(fmt::format("reading {}", kind.plural));
    const auto found = co_await kube.client.list(kind, std::move(selection));
    if (!found) lack(kind.plural, found.error());
    co_return found ? kube::list_at(*found, "/items") : Json::array();
  }

  void keep(kube::Kind kind, const Json& items, const std::function<bool(const Json&)>& is_ours) {
    Json& kept = objects_[fmt::format("kubernetes/{}", kind.plural)] = Json::array();
    for (const Json& one : items) {
      if (!is_ours(one)) continue;
      kept.push_back(one);
      names_.insert(kube::name_of(one));
    }
  }

  // The logs of sidecars are left out, because the redactor does not know what they contain.
  Task<> read_logs(InKube kube, const Json& pod) {
    const std::string ns = kube::namespace_of(pod), name = kube::name_of(pod);
    const std::string container = kube::text_at(resources::main_container(pod), "/name");
    progress_.set("reading the log of " + name);
    auto text = co_await kube.client.read_log(ns, name, container, lines_, false);
    if (!text && text.error().code() == base::Errc::kNotFound) {
      const auto local = tail_of(
          local_home_ / "logs" / fmt::format("{}{}.log", ns == "default" ? "" : ns + ".", name), lines_);
      co_return add_log(name, local ? local : text);
    }
    add_log(name, text);
    // Mostly there was none before.
    if (const auto before = co_await kube.client.read_log(ns, name, container, lines_, true))
      add_log(name + ".previous", before);
  }

  void add_log(const std::string& name, const Result<std::string>& text) {
    if (text) logs_[name] = *text;
    if (!text) lack("log of " + name, text.error());
  }

  template <typename Owner>
  void add_with_configs(const char* name, const std::vector<Owner>& owners,
                        const std::vector<view::Configs>& configs) {
    Json& all = objects_[name] = Json::array();
    for (std::size_t i = 0; i < owners.size(); ++i)
      all.emplace_back(view::json_of(owners[i]))["configs"] = configs_json(configs[i]);
  }

  const std::filesystem::path local_home_;  // Of the kubeconfig: the local runtime has its logs there.
  const int lines_;
  Progress& progress_;
  std::map<std::string, Json> objects_;
  std::map<std::string, std::string> logs_;
  std::set<std::string> names_;  // Of the objects, for their events.
};

Result<int> run_bundle(const Options& options) {
  TRY_ASSIGN(const auto lines, options.number("log-lines", 0, 1'000'000));
  if (const auto file = options.value("file"); file && ::access(file->c_str(), F_OK) == 0)
    return base::fail(base::Errc::kAlreadyExists, *file + " already exists");
  std::optional<Progress> progress(std::in_place, "reading Kubernetes");
  Collector found(std::filesystem::path(kubeconfig_files(kubeconfig_of(options)).front()).parent_path(),
                  static_cast<int>(lines.value_or(10'000)), *progress);
  const std::string name = options.positional().empty() ? "" : options.positional().front();
  if (!run_in_kube(options, [&](InKube kube) { return found.read_kubernetes(kube, name); })) return 1;
  progress->set("reading Kafka");
  const auto read = run_in_kafka(options, found.cluster,
                                 [&](kafka::AdminClient& admin) { return found.read_kafka(admin); });
  if (!read) found.lack("Kafka", read.error());
  progress->set("redacting secrets");
  const std::int64_t now_ms = base::SystemClock().wall_ms();
  std::string time = kube::rfc3339(now_ms);
  std::erase_if(time, [](char c) { return c == ':' || c == '-'; });
  const std::string folder = fmt::format("{}-{}", kube::name_of(found.cluster), time);
  const std::string path = options.value_or("file", folder + ".tar.gz");
  const ArchiveFiles files = found.files(folder, now_ms);
  TRY(write_archive(path, files, now_ms));
  progress.reset();
  for (const std::string& what : found.missing)
    fmt::print(stderr, "warning: could not collect {}\n", printable(what));
  print_out(
      "Wrote {}, {}.\n"
      "The bundle contains no Secrets or records, but it does contain topic, group, user and host names. "
      "Review it before you share it.\n",
      path, counted(std::ssize(files), "file"));
  return 0;
}

}  // namespace

extern const Command bundle_command;
const Command bundle_command = {
    .name = "bundle",
    .tool_name = "",
    .summary = "Collect a support bundle.",
    .synopsis = "[CLUSTER] [options]",
    .details =
        "The bundle contains the cluster's Kubernetes resources, events and logs, and the state of its "
        "brokers, topics,\n"
        "configs and groups. Secrets are not included. Passwords, tokens and keys in configs, environment "
        "variables and\n"
        "logs are redacted.",
    .options = kBundleOptions,
    .run = run_bundle,
    .arguments = "[CLUSTER]",
};

}  // namespace penstock::cli
