#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/cluster/cluster_context.h"
#include "operator/controller/logger.h"

namespace penstock::reconcile {
namespace {

// A process whose pod is gone or whose container has ended or was started again.
bool has_ended(const ClusterContext& context, const std::string& pod_name,
               const BrokerProcesses::Known& known) {
  const Json& pod = context.deps.store.pods.find(context.cluster.meta.ns, pod_name);
  return !pod.is_object() || BrokerProcesses::run_of(pod) != known.run;
}

// True when nothing more is to be told.
aio::Task<bool> tell_controller(ClusterContext& context, BrokerProcess process) {
  const auto* broker = context.view ? context.view->find(process.id) : nullptr;
  const auto controller = context.controller_port();
  if (!controller) co_return false;
  // Out of service already, or another one by now.
  if (broker == nullptr || broker->is_fenced || broker->epoch != process.epoch) co_return true;
  const auto fenced = co_await context.deps.brokers.report_dead(*controller, process);
  if (!fenced) {
    log.debug("Failed to report the exit of broker {} to the active controller: {}", process.id,
              fenced.error().what());
    co_return false;
  }
  if (*fenced)
    log.info("Fenced broker {} of KafkaCluster {} because its container exited", process.id,
             context.cluster.meta.key());
  co_return true;
}

// By pod: those that run and are not known yet, and where to ask them.
std::map<std::string, std::pair<std::string, AdminPort>> find_unknown(const ClusterContext& context) {
  std::map<std::string, std::pair<std::string, AdminPort>> unknown;
  const auto& processes = context.deps.processes.of(context.cluster.meta.key());
  for (const Json* pod : context.pods()) {
    const std::string name = kube::read_meta(*pod).name;
    std::string run = BrokerProcesses::run_of(*pod);
    AdminPort port = context.admin_port(*pod);
    // It serves before it is ready.
    if (run.empty() || port.host.empty() || processes.contains(name)) continue;
    unknown[name] = {std::move(run), std::move(port)};
  }
  return unknown;
}

// Their epochs.
aio::Task<> learn(ClusterContext& context) {
  const auto unknown = find_unknown(context);
  for (const auto& [name, asked] : unknown) {
    const auto process = co_await context.deps.brokers.describe_broker(asked.second);
    if (!process && process.error().code() == base::Errc::kTimedOut)
      co_return;  // The others may take as long.
    if (process && process->epoch >= 0)
      context.deps.processes.of(context.cluster.meta.key())[name] = {asked.first, *process};
  }
}

}  // namespace

StepResult look_for_deaths(ClusterContext& context) {
  const auto& known = context.deps.processes.of(context.cluster.meta.key());
  const bool is_news =
      std::any_of(known.begin(), known.end(),
                  [&](const auto& one) { return has_ended(context, one.first, one.second); }) ||
      !find_unknown(context).empty();
  // Of a cluster that is suspended nothing is changed.
  const bool is_suspended = kube::flag_at(*context.object, "/spec/suspend");
  co_return is_news && !is_suspended ? StepOutcome::go_on() : StepOutcome::stop();
}

// That a container has ended is known here before a session has: the active controller is told, and fences
// the broker if that was its process (docs/adr/0008).
StepResult report_deaths(ClusterContext& context) {
  const std::string key = context.cluster.meta.key();
  std::map<std::string, BrokerProcesses::Known> ended;
  for (auto& [pod, known] : context.deps.processes.of(key)) {
    if (!has_ended(context, pod, known)) continue;
    if (known.ended_ms < 0) known.ended_ms = context.wall_ms;
    ended[pod] = known;
  }
  StepOutcome outcome = StepOutcome::go_on();
  for (const auto& [pod, known] : ended) {
    const bool is_late = context.wall_ms - known.ended_ms > BrokerProcesses::kToldMs;
    if (is_late || co_await tell_controller(context, known.process)) {
      context.deps.processes.of(key).erase(pod);
    } else {
      outcome.look_again = base::seconds(1);
    }
  }
  co_await learn(context);
  co_return outcome;
}

}  // namespace penstock::reconcile
