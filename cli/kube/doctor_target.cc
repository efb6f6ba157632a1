#include "cli/kube/doctor_target.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "cli/client/client_config.h"
#include "cli/client/detour.h"
#include "cli/framework/command.h"
#include "cli/kube/cluster_login.h"
#include "cli/kube/operator_presence.h"
#include "cli/kube/status_report.h"
#include "operator/api/kinds.h"
#include "operator/doctor/rules/sources.h"
#include "operator/doctor/rules/words.h"
#include "operator/resources/desired/desired.h"

namespace penstock::cli {

using base::Errc;
using base::Result;
using kube::Json;

namespace {

constexpr const char* kKubernetes = "pods and KafkaCluster status";

// A list that has failed has no items.
std::vector<const Json*> items_of(const Result<Json>& list) {
  std::vector<const Json*> items;
  if (!list) return items;
  for (const Json& item : kube::list_at(*list, "/items")) items.push_back(&item);
  return items;
}

}  // namespace

aio::Task<Result<>> DoctorTargets::choose(const Options& options) {
  Result<Json> clusters = kube_ ? co_await (*kube_)->list(kube::kKafkaClusterKind, {wish_.ns, ""})
                                : Result<Json>(base::fail(kube_.error()));
  // A user may have permissions only in the current namespace.
  if (kube_ && !clusters && clusters.error().code() == Errc::kPermissionDenied && wish_.ns.empty()) {
    wish_.ns = wish_.current_ns;
    clusters = co_await (*kube_)->list(kube::kKafkaClusterKind, {wish_.ns, ""});
  }
  if (!clusters) {
    if (wish_.needs_resource) co_return base::fail(clusters.error());
    kube_ = base::fail(clusters.error());
    co_return Result<>();
  }
  const std::string ours = std::string(resources::kManagedByLabel) + "=" + resources::kManagedByValue;
  const auto services = co_await (*kube_)->list(kube::kServiceKind, {wish_.ns, ours});
  if (!services) unlisted_.push_back({"Services", services.error().what()});
  const Json report = status_report(*clusters, Json(), Json(), services.value_or(Json()));
  std::vector<std::string> names;
  for (const Json& one : kube::list_at(report, "/clusters")) {
    const Known known{kube::text_at(one, "/namespace"), kube::text_at(one, "/name"),
                      kube::text_at(one, "/clusterId"), kube::text_at(one, "/bootstrapServers")};
    names.push_back(known.name + " -n " + known.ns);
    if (wish_.name.empty() || known.name == wish_.name) known_.push_back(known);
  }
  // As with kubectl, a name refers to the cluster in the current namespace if there is one.
  const auto current = std::ranges::find(known_, wish_.current_ns, &Known::ns);
  if (!wish_.name.empty() && current != known_.end()) known_ = {Known(*current)};
  const std::string choice =
      names.empty() ? "no KafkaClusters were found" : "available: " + diagnosis::some_of(names);
  if (known_.empty() && !wish_.name.empty())
    co_return base::fail(Errc::kNotFound, "KafkaCluster not found: " + wish_.name + "; " + choice);
  if (known_.empty() && wish_.needs_resource)
    co_return base::fail(Errc::kNotFound, "no KafkaCluster found in " +
                                              (wish_.ns.empty() ? "any namespace" : "namespace " + wish_.ns));
  if (known_.size() > 1 && !wish_.is_address_given)
    co_return base::fail(Errc::kInvalidArgument,
                         "found more than one KafkaCluster, so specify one; " + choice);
  if (known_.size() != 1 || wish_.is_address_given) co_return Result<>();
  bool has_user = false;
  for (const Json* one : items_of(clusters)) {
    if (kube::namespace_of(*one) != known_[0].ns || kube::name_of(*one) != known_[0].name) continue;
    has_user = !kafka_user_of(options, *one).empty();
    lacks_credentials_ =
        !has_user && wish_.config_file.empty() && requires_authentication(*one, BrokerRoute::kDirect);
  }
  wish_.has_login = wish_.has_login || has_user;
  if (has_user || known_[0].bootstrap.contains(".svc:") || known_[0].bootstrap.contains(".svc."))
    tunnel_ = Tunnel::open(options, known_[0].ns, known_[0].name);
  co_return Result<>();
}

std::string DoctorTargets::advice() const {
  if (tunnel_ && lacks_credentials_)
    return "The brokers require authentication. Name a KafkaUser with --kafka-user [NAMESPACE/]NAME.\n";
  if (tunnel_ && (*tunnel_ == nullptr || !(*tunnel_)->is_forwarded())) return {};
  return "To reach that address with Kafka's tools, run them in a broker pod: kubectl" +
         diagnosis::kubeconfig_words(wish_.kubeconfig, wish_.context) + " -n " + known_[0].ns +
         " exec POD -- COMMAND\n";
}

aio::Task<examination::Target> DoctorTargets::next(std::string cluster_id) {
  examination::Target target{.bootstrap = wish_.bootstrap, .is_address_guessed = !wish_.is_address_given};
  auto known = std::ranges::find(known_, cluster_id, &Known::cluster_id);
  if (cluster_id.empty()) known = known_.end();
  if (known_.size() == 1 && (!wish_.is_address_given || !wish_.name.empty())) known = known_.begin();
  target.address = join(wish_.bootstrap);
  if (known != known_.end() && !wish_.is_address_given) {
    // The default stays behind them: `penstock port-forward` listens there.
    if (const auto own = kafka::parse_endpoints(known->bootstrap)) {
      if (wish_.has_login) target.bootstrap.clear();
      target.bootstrap.insert(target.bootstrap.begin(), own->begin(), own->end());
      target.address = known->bootstrap;
    }
  }
  if (!tunnel_) target.unseen.push_back({"brokers through port forwarding", tunnel_.error().what()});
  const bool is_open = tunnel_ && *tunnel_ != nullptr;
  if (is_open && !(*tunnel_)->user().empty()) {
    target.user_login = diagnosis::UserLogin{std::string(program_name()), (*tunnel_)->user(), known_[0].name};
    target.connection = " -n " + known_[0].ns + diagnosis::kubeconfig_words(wish_.kubeconfig, wish_.context);
  }
  if (is_open && ((*tunnel_)->is_forwarded() || !(*tunnel_)->user().empty())) {
    target.bootstrap = kafka::parse_endpoints(*detour_bootstrap()).value_or(target.bootstrap);
    // The ports end with this command, so remedies keep the address within Kubernetes.
    target.is_address_guessed = false;
  }
  if (!wish_.config_file.empty())
    target.connection += " --command-config " + diagnosis::shell_word(wish_.config_file);
  if (known == known_.end()) {
    const bool has_none = !kube_ && kube_.error().code() == Errc::kNotFound;
    target.unseen.push_back(
        {kKubernetes, kube_ ? "no accessible KafkaCluster matches this cluster's ID"
                      : has_none
                          ? "no Kubernetes cluster with KafkaClusters was found; select one with --kubeconfig"
                          : kube_.error().what()});
    co_return target;
  }
  auto resource = co_await read(known->ns, known->name, target.unseen);
  if (resource) target.resource = std::move(*resource);
  if (!resource) target.unseen.push_back({kKubernetes, resource.error().what()});
  co_return target;
}

aio::Task<Result<diagnosis::ResourceFacts>> DoctorTargets::read(std::string ns, std::string name,
                                                                std::vector<diagnosis::Unseen>& unseen) {
  kube::KubeClient& client = **kube_;
  CO_TRY_ASSIGN(const Json cluster, co_await client.get(kube::kKafkaClusterKind, ns, name));
  const auto pods =
      co_await client.list(kube::kPodKind, {ns, std::string(resources::kClusterLabel) + "=" + name});
  if (!pods) unseen.push_back({"pods", pods.error().what()});
  // Once: there may be thousands, and what is wrong with one stays so.
  if (!dependents_) {
    Json all;
    for (const api::ResourceKind& row : api::dependent_kinds()) {
      // The spec of a job that has failed cannot be corrected any more.
      if (row.runs_once) continue;
      const auto listed = co_await client.list(row.kind, {wish_.ns, ""});
      // A kind whose CRD is not installed has no resources.
      if (!listed && listed.error().code() != Errc::kNotFound)
        unlisted_.push_back({std::string(row.kind.kind) + " resources", listed.error().what()});
      for (const Json* item : items_of(listed)) all["items"].emplace_back(*item)["kind"] = row.kind.kind;
    }
    dependents_ = std::make_shared<Result<Json>>(std::move(all));
  }
  unseen.insert(unseen.end(), unlisted_.begin(), unlisted_.end());
  diagnosis::ResourceFacts facts = diagnosis::read_resources(cluster, items_of(pods), items_of(*dependents_));
  // A user without permission to read Nodes gets what the pods show.
  for (auto& [node_name, node] : facts.nodes) {
    const auto object = co_await client.get(kube::kNodeKind, "", node_name);
    if (object) diagnosis::read_node(*object, node);
    if (!object && node.is_down) unseen.push_back({"Kubernetes node " + node_name, object.error().what()});
  }
  const auto is_running = co_await is_operator_running(client);
  if (!is_running) unseen.push_back({kOperatorCheck, is_running.error().what()});
  facts.is_operator_stopped = is_running == false;
  facts.kubeconfig = wish_.kubeconfig;
  facts.context = wish_.context;
  co_return facts;
}

}  // namespace penstock::cli
