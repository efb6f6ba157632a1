#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "cli/client/answer.h"
#include "cli/client/kubeconfig.h"
#include "cli/framework/output.h"
#include "cli/framework/progress.h"
#include "cli/framework/words.h"
#include "cli/kube/kube_command.h"
#include "operator/kube/object/conditions.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/desired/desired.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using kube::Json;
using resources::kRestartedAtAnnotation;

constexpr OptionSpec kRestartOptions[] = {
    {"no-wait", "", "Request the restart and return without waiting for it."},
    {"timeout", "SECONDS",
     "Maximum time to wait. The restart continues after a timeout (default: no limit)."},
    kNamespaceOption,
    kKubeconfigOption,
    kContextOption,
};

// Of the pools that it lists: the operator restarts no others.
Task<Result<std::vector<Json>>> pods_of(InKube kube, const resources::KafkaCluster& cluster) {
  const kube::Selection selection{kube.ns, fmt::format("{}={}", resources::kClusterLabel, cluster.meta.name)};
  CO_TRY_ASSIGN(const Json all, co_await kube.client.list(kube::kPodKind, selection));
  std::vector<Json> pods;
  for (const Json& pod : kube::list_at(all, "/items")) {
    const auto node = resources::node_of_pod(cluster.meta, 0, pod);
    if (node && std::ranges::find(cluster.pools, node->pool, &resources::Pool::name) != cluster.pools.end())
      pods.push_back(pod);
  }
  co_return pods;
}

// The later of two counts, so it is behind all that there are, whatever this machine's clock says.
std::string next_time(const Json& cluster, const std::vector<Json>& pods) {
  std::int64_t ms = base::SystemClock().wall_ms();
  const auto pass = [&ms](const Json& object) {
    ms = std::max(
        ms, kube::parse_rfc3339(kube::annotation_of(object, kRestartedAtAnnotation)).value_or(0) + 1000);
  };
  pass(cluster);
  std::ranges::for_each(pods, pass);
  return kube::rfc3339(ms);
}

// How far it is; empty when it is done.
Task<Result<std::string>> look(InKube kube, std::string name, std::string time) {
  CO_TRY_ASSIGN(const Json object, co_await kube.client.get(kube::kKafkaClusterKind, kube.ns, name));
  CO_TRY_ASSIGN(const auto cluster, resources::KafkaCluster::parse(object));
  CO_TRY_ASSIGN(const std::vector<Json> pods, co_await pods_of(kube, cluster));
  const auto done = std::ranges::count_if(pods, [&](const Json& pod) {
    return !resources::is_restart_due(time, pod) &&
           kube::text_at(kube::find_condition(pod, "Ready"), "/status") == "True";
  });
  const auto total = std::max<std::int64_t>(resources::Plan::of(cluster).nodes(), std::ssize(pods));
  const bool is_rolling = object.contains("status") && object["status"].contains("rollout");
  const bool is_ready = kube::is_condition_true(object, "Ready");
  if (done == total && is_ready && !is_rolling) co_return std::string();
  std::string why = kube::text_at(object, "/status/rollout/message");
  if (why.empty())
    why = is_ready ? "waiting for the operator"
                   : kube::text_at(kube::find_condition(object, "Ready"), "/message");
  co_return fmt::format("{} of {} pods restarted: {}", done, total, why);
}

Task<Result<>> wait_until_done(InKube kube, std::string name, std::string time,
                               std::optional<std::int64_t> timeout_s) {
  Progress progress("waiting for the operator");
  for (const base::MonoTime start = kube.reactor.now();;) {
    CO_TRY_ASSIGN(const std::string state, co_await look(kube, name, time));
    if (state.empty()) co_return Result<>{};
    progress.tell(state);
    if (timeout_s && kube.reactor.now() - start >= base::seconds(*timeout_s))
      co_return fail(Errc::kTimedOut, fmt::format("timed out waiting for the restart: {}\n"
                                                  "The restart continues. Run {} to see its progress.",
                                                  state, status_command_line()));
    CO_TRY(co_await aio::sleep_for(kube.reactor, base::milliseconds(500)));
  }
}

Task<Result<>> restart(InKube kube, const Options& options, std::optional<std::int64_t> timeout_s) {
  const std::string& name = options.positional().front();
  CO_TRY_ASSIGN(const Json object, co_await find_cluster(kube, name));
  CO_TRY_ASSIGN(const auto cluster, resources::KafkaCluster::parse(object));
  // It would be done at some later time, when nobody thinks of it.
  if (cluster.is_suspended || cluster.is_hibernated) {
    co_return fail(Errc::kConflict, fmt::format("cannot restart KafkaCluster {} because it is {}.\n"
                                                "Resume it in its spec first.",
                                                name, cluster.is_suspended ? "suspended" : "hibernated"));
  }
  CO_TRY_ASSIGN(const std::vector<Json> pods, co_await pods_of(kube, cluster));
  const std::string time = next_time(object, pods);
  Json patch;
  patch["metadata"]["annotations"][kRestartedAtAnnotation] = time;
  CO_TRY(co_await kube.client.merge_patch(kube::kKafkaClusterKind, kube.ns, name, std::move(patch), ""));
  print_out("Restarting {} of {}, {}.\n", counted(std::ssize(pods), "pod"), name,
            cluster.brokers() == 1 ? "which is unavailable while its only broker restarts" : "one at a time");
  (void)flush_output();
  if (options.has("no-wait")) co_return Result<>{};
  CO_TRY(co_await wait_until_done(kube, name, time, timeout_s));
  print_out("All pods have restarted, and {} is ready.\n", name);
  co_return Result<>{};
}

Result<int> run_restart(const Options& options) {
  TRY_ASSIGN(const auto timeout_s, options.number("timeout", 0, INT32_MAX));
  if (options.positional().front().empty()) return fail(Errc::kInvalidArgument, "CLUSTER must not be empty");
  if (timeout_s && options.has("no-wait"))
    return fail(Errc::kInvalidArgument, "--timeout cannot be used with --no-wait");
  const auto work = [&](InKube kube) {
    announce_target(kube.client.credentials());
    return restart(kube, options, timeout_s);
  };
  return run_in_kube(options, work) ? 0 : 1;
}

}  // namespace

extern const Command restart_command;
const Command restart_command = {
    .name = "restart",
    .tool_name = "",
    .summary = "Perform a rolling restart of a KafkaCluster.",
    .synopsis = "CLUSTER [options]",
    .details =
        "The operator restarts each broker when it is safe to stop it. Ctrl-C stops waiting, but does not "
        "cancel\n"
        "the restart.",
    .options = kRestartOptions,
    .run = run_restart,
    .arguments = "CLUSTER",
};

}  // namespace penstock::cli
