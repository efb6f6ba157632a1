#include "cli/kube/kube_command.h"

#include <fmt/format.h>

#include "cli/client/answer.h"
#include "cli/client/client_config.h"
#include "cli/client/session.h"
#include "cli/framework/words.h"
#include "cli/kube/tunnel.h"
#include "kafka/client/asking.h"
#include "kafka/messages/describe_cluster_request.h"
#include "kafka/messages/describe_cluster_response.h"

namespace penstock::cli {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

namespace {

Task<int> keep_outcome(Task<Result<>> work, Result<>& outcome) {
  outcome = co_await work;
  co_return 0;
}

Task<Result<>> if_it_is(kafka::AdminClient& admin, std::string cluster_id,
                        const std::function<Task<>(kafka::AdminClient&)>& work) {
  CO_TRY_ASSIGN(const auto told, co_await view::ask(admin, view::kAnyBroker, kafka::DescribeClusterRequest{},
                                                    view::kPatience));
  if (told.cluster_id != cluster_id)
    co_return fail(Errc::kConflict, "the broker's cluster ID does not match the KafkaCluster's");
  co_await work(admin);
  co_return Result<>{};
}

}  // namespace

bool run_in_kube(const Options& options, const std::function<Task<Result<>>(InKube kube)>& work) {
  auto credentials = credentials_of(options);
  Result<> done;
  if (credentials) {
    const std::string ns = options.value_or("namespace", credentials->default_namespace);
    run_with_kube(std::move(*credentials), [&](kube::HttpKubeClient& client, aio::Reactor& reactor) {
      return keep_outcome(work({client, reactor, ns}), done);
    });
  }
  if (credentials && done) return true;
  fmt::print(stderr, "error: {}\n", (credentials ? done.error() : credentials.error()).what());
  if (!credentials || done.error().code() == Errc::kUnavailable)
    fmt::print(
        stderr,
        "Select a Kubernetes cluster with --kubeconfig FILE, or start a local cluster with `penstock up`.\n");
  return false;
}

Task<Result<kube::Json>> find_cluster(InKube kube, std::string name) {
  if (!name.empty()) {
    auto named = co_await kube.client.get(kube::kKafkaClusterKind, kube.ns, name);
    if (named || named.error().code() != Errc::kNotFound) co_return named;
  }
  CO_TRY_ASSIGN(const kube::Json all, co_await kube.client.list(kube::kKafkaClusterKind, {.ns = kube.ns}));
  const kube::Json& items = kube::list_at(all, "/items");
  if (name.empty() && items.size() == 1) co_return items[0];
  std::vector<std::string> names;
  for (const kube::Json& one : items) names.push_back(kube::name_of(one));
  const std::string lacks =
      name.empty() ? "specify a KafkaCluster" : fmt::format("KafkaCluster '{}' not found", name);
  co_return fail(
      Errc::kNotFound,
      fmt::format("{}. KafkaClusters in namespace {}: {}.\n"
                  "Select another namespace with -n NAMESPACE, or run {} to list all clusters.",
                  lacks, kube.ns, names.empty() ? "none" : fmt::format("{}", fmt::join(names, ", ")),
                  status_command_line()));
}

Result<> run_in_kafka(const Options& options, const kube::Json& cluster,
                      const std::function<Task<>(kafka::AdminClient& admin)>& work) {
  TRY(check_kafka_user_option(options));
  TRY_ASSIGN(const auto properties, properties_of(options, {"command-config"}, {}));
  TRY_ASSIGN(AdminOptions client, admin_options_of(options, properties));
  client.on_retry = {};
  client.call_timeout = base::seconds(15);
  const auto ask = [&]() -> Result<> {
    Result<> done;
    run_with_admin(client, [&](kafka::AdminClient& admin) {
      return keep_outcome(if_it_is(admin, kube::text_at(cluster, "/status/clusterId"), work), done);
    });
    if (done) return {};
    return fail(Errc::kUnavailable, fmt::format("{}: {}", join(client.bootstrap), done.error().what()));
  };
  // Whoever listens at the default address gets the password before we hear which cluster it is.
  if ((!client.security.login && kafka_user_of(options, cluster).empty()) ||
      given_bootstrap(options, properties)) {
    const Result<> at_address = ask();
    if (at_address || options.has("bootstrap-server")) return at_address;
  }
  TRY_ASSIGN(const auto tunnel, Tunnel::open(options, kube::namespace_of(cluster), kube::name_of(cluster)));
  TRY_ASSIGN(client.bootstrap, bootstrap_of(options, {}));
  TRY(apply_tunnel_login(client.security));
  return ask();
}

}  // namespace penstock::cli
