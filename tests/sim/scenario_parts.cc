#include "tests/sim/scenario_parts.h"

#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "base/metrics.h"
#include "kafka/messages/incremental_alter_configs_request.h"
#include "kafka/messages/incremental_alter_configs_response.h"

namespace penstock::sim {

aio::SimScheduler::Options speed_of(std::uint64_t seed) {
  aio::SimScheduler::Options speed;
  if (seed % 4 == 0) speed.blocking_max = base::milliseconds(200);
  return speed;
}

void expect_within(Cluster& cluster, const std::function<bool()>& condition, base::Duration limit,
                   const std::string& what) {
  if (cluster.run_until(condition, limit) || cluster.has_failed()) return;
  const auto ms = std::chrono::duration_cast<base::milliseconds>(limit).count();
  cluster.history.violation(fmt::format("this did not happen within {} ms: {}", ms, what));
}

aio::Task<> change_config(Client& client, metadata::ResourceType type, std::string resource_name,
                          std::string name, std::string value) {
  kafka::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<std::int8_t>(type);
  resource.resource_name = std::move(resource_name);
  resource.configs.push_back({.name = std::move(name), .value = std::move(value)});
  while (true) {
    const auto answer = co_await client.call(client.any_broker(), request);
    if (answer && answer->responses.size() == 1 && answer->responses[0].error_code == 0) co_return;
    co_await client.pause(base::milliseconds(200));
  }
}

aio::Task<> change_default(Client& client, std::string name, std::string value) {
  return change_config(client, metadata::ResourceType::kBroker, "", std::move(name), std::move(value));
}

aio::Task<> change_retention(Client& client, std::int64_t ms) {
  return change_default(client, "log.retention.ms", std::to_string(ms));
}

namespace {

// By all brokers of this process, those that have died too.
int counted(std::string_view metric) {
  const std::string all = base::metrics_text();
  const std::size_t at = all.find(metric);
  return at == std::string::npos ? 0 : std::atoi(all.c_str() + at + metric.size());
}

}  // namespace

Outcome outcome_of(Cluster& cluster, int faults) {
  Outcome outcome{
      .violations = cluster.history.violations(),
      .records_acked = cluster.history.acked_count(),
      .faults = faults,
      .epochs = cluster.raft_checks.epochs(),
      .simulated_ms =
          std::chrono::duration_cast<base::milliseconds>(cluster.scheduler.now().time_since_epoch()).count(),
      .digest = cluster.random().next()};
  const auto note = [&outcome](const char* what, int count) {
    if (count > 0) outcome.seen[what] = static_cast<std::uint64_t>(count);
  };
  note("metadata logs cleaned", cluster.snapshots.cleaned());
  note("metadata snapshots fetched", cluster.snapshots.fetched());
  note("brokers fenced at once", cluster.fence_checks.fast_fences());
  note("brokers fenced at once that lived", cluster.fence_checks.wrong_fences());
  note("connections lost with a late message", static_cast<int>(cluster.network.late_count()));
  note("coordinators taken over by warm successors",
       counted(R"(penstock_coordinator_elections_total{successor="warm"} )"));
  return outcome;
}

}  // namespace penstock::sim
