#include "cli/rebalance/managed.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/config_text.h"
#include "kafka/client/configs.h"
#include "operator/resources/cluster/kafka_cluster.h"

namespace penstock::cli {

using aio::Task;
using base::Result;

namespace {

Task<Result<RebalanceStep>> read_operator_step(kube::KubeClient& client, kube::ObjectMeta meta) {
  CO_TRY_ASSIGN(const kube::Json cluster, co_await client.get(kube::kKafkaClusterKind, meta.ns, meta.name));
  co_return RebalanceStep{.status = operator_balancing_status(cluster), .pause = base::seconds(1)};
}

}  // namespace

Task<Result<bool>> is_managed_by_operator(kafka::AdminClient& client, std::int32_t broker,
                                          base::Duration timeout) {
  constexpr const char* kProtocols = "listener.security.protocol.map";
  constexpr const char* kTokenFile = "penstock.admin.token.file";
  view::ConfigQuery query{.owner = view::ConfigOwner::kBroker,
                          .names = {std::to_string(broker)},
                          .keys = {kProtocols, kTokenFile},
                          .patience = timeout};
  const view::Configs configs = (co_await view::read_configs(client, std::move(query))).front();
  if (configs.error)
    co_return base::fail(
        configs.error->context(fmt::format("Failed to read the configs of broker {}", broker)));
  const auto value_of = [&](const char* name) {
    const view::Config* config = configs.find(name);
    return config == nullptr ? std::string() : config->value.value_or("");
  };
  // resources::server_properties() sets both on every broker. The protocol depends on spec.portForward.
  co_return value_of(kProtocols).contains("LOOPBACK:") && !value_of(kTokenFile).empty();
}

Task<Result<kube::Json>> find_cluster_by_id(kube::KubeClient& client, std::string ns,
                                            std::string cluster_id) {
  const std::string scopes[] = {ns, ""};
  for (const std::string& scope : scopes) {
    const Result<kube::Json> listed = co_await client.list(kube::kKafkaClusterKind, {.ns = scope});
    if (!listed && (scope.empty() || listed.error().code() != base::Errc::kPermissionDenied))
      co_return listed;
    if (!listed) continue;
    for (const kube::Json& cluster : kube::list_at(*listed, "/items")) {
      if (!cluster_id.empty() && kube::text_at(cluster, "/status/clusterId") == cluster_id) co_return cluster;
    }
  }
  co_return base::fail(base::Errc::kNotFound, "no KafkaCluster has the cluster ID " + cluster_id);
}

reconcile::BalanceRequest operator_balance_request(const kube::Json& cluster) {
  reconcile::BalanceRequest request;
  request.goals.balance_traffic = cluster.is_null() || !operator_balancing_status(cluster).is_unfinished();
  if (cluster.is_null()) return request;
  const auto parsed = resources::KafkaCluster::parse(cluster);
  if (!parsed) return request;
  if (parsed->balancing.mode == resources::BalancingMode::kContinuous)
    request.goals = planner::Options::continuous();
  request.bytes_per_second = parsed->balancing.bytes_per_second;
  request.excluded_topics = parsed->balancing.excluded_topics;
  if (const auto automatic = parsed->config.find("auto.leader.rebalance.enable");
      automatic != parsed->config.end())
    request.elects_leaders = !base::is_same_config_value(automatic->second, "false");
  return request;
}

diagnosis::BalancingStatus operator_balancing_status(const kube::Json& cluster) {
  diagnosis::BalancingStatus status =
      diagnosis::read_balancing_status(kube::object_at(cluster, "/status/balancing"));
  const bool is_reconciled =
      kube::number_at(cluster, "/status/observedGeneration", 0) >= kube::read_meta(cluster).generation;
  if (is_reconciled || status.is_unfinished()) return status;
  status.state = "Waiting";
  status.reason = "NotReconciled";
  status.message = "The operator has not reconciled the latest change to the KafkaCluster";
  return status;
}

bool is_scaling(const kube::Json& cluster) {
  const auto parsed = resources::KafkaCluster::parse(cluster);
  return !parsed || parsed->brokers() != std::ssize(kube::list_at(cluster, "/status/brokers"));
}

std::string operator_balancing_advice(const kube::Json& cluster, bool balances_traffic) {
  const std::string mode = cluster.is_null() ? "" : kube::text_at(cluster, "/status/balancing/mode");
  const char* modes = balances_traffic || mode == "OnScale" ? "Continuous" : "OnScale or Continuous";
  if (cluster.is_null()) {
    return fmt::format(
        "The operator manages this cluster, so this command starts no moves. Set spec.balancing.mode of the "
        "KafkaCluster to {}, and follow the progress with 'kubectl penstock rebalance'.",
        modes);
  }
  const std::string start =
      fmt::format("The operator manages KafkaCluster {}, so this command starts no moves.",
                  kube::read_meta(cluster).key());
  if (mode != "Continuous")
    return fmt::format("{} To let the operator start them, set spec.balancing.mode to {}.", start, modes);
  return start + " Its balancing mode is Continuous, so the operator starts them" +
         (balances_traffic ? " once the uneven traffic has lasted." : ".");
}

Task<RebalanceOutcome> follow_operator(aio::Reactor& reactor, kube::KubeClient& client,
                                       const kube::Json& cluster, RebalanceLimits limits) {
  const kube::ObjectMeta meta = kube::read_meta(cluster);
  fmt::print(stderr,
             "Following the operator's rebalance of KafkaCluster {}. To change it, edit spec.balancing.\n",
             meta.key());
  const RebalanceStepper stepper = [&] { return read_operator_step(client, meta); };
  RebalanceOutcome outcome = co_await watch_rebalance(reactor, limits, stepper);
  if (outcome.kind == RebalanceOutcome::kFinished) {
    outcome.message = outcome.latest.state == "Balanced"
                          ? "The operator has finished the rebalance."
                          : "The operator has no reassignments left, and balancing is off.";
  } else {
    if (outcome.latest.is_blocked())
      outcome.message += "\n" + diagnosis::balancing_state_text(outcome.latest);
    outcome.message += "\nThe operator continues the rebalance. Repeat the command to follow it.";
  }
  co_return outcome;
}

}  // namespace penstock::cli
