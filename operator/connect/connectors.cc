#include "operator/connect/connectors.h"

#include <memory>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "operator/connect/config_topic.h"
#include "operator/connect/connector_state.h"
#include "operator/connect/owners.h"
#include "operator/connect/worker_client.h"
#include "operator/controller/dependent.h"
#include "operator/controller/logger.h"
#include "operator/kube/object/conditions.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/connect/kafka_connect.h"
#include "operator/resources/spec_checks.h"

namespace penstock::reconcile {
namespace {

constexpr auto kConnectorInterval = base::seconds(15);
constexpr auto kConnectorWaitInterval = base::seconds(2);
// After a write, the workers report the previous config and state for a moment.
constexpr std::int64_t kPropagationMs = 4'000;
// A config can be rejected only because a database is down, or until a plugin is installed.
constexpr std::int64_t kRejectionRetryMs = 30'000;
constexpr std::int64_t kRestartMemoryMs = 900'000;
constexpr std::int64_t kUnassignedMsMax = 120'000;
constexpr std::int64_t kOutdatedTasksMsMax = 60'000;
constexpr std::int64_t kConnectorStallMs = 600'000;

class ConnectorPass {
 public:
  ConnectorPass(Deps& deps, const Json& resource, std::int64_t wall_ms)
      : deps_(deps),
        resource_(std::make_shared<const Json>(resource)),
        wall_ms_(wall_ms),
        meta_(kube::read_meta(resource)),
        spec_(resources::parse_connector_spec(resource)),
        path_("/connectors/" + spec_.name),
        workers_(deps, meta_.ns, spec_.connect_name, spec_.name),
        status_(resources::parse_connector_status(resource)) {}

  aio::Task<base::Result<PassOutcome>> run() {
    if (meta_.is_deleting && !kube::has_finalizer(*resource_, kConnectorFinalizer)) co_return PassOutcome{};
    Json reported = kube::object_at(*resource_, "/status");
    if (status_.observed_generation != meta_.generation) {
      status_.rejection.reset();
      status_.restarts = {};
    }
    base::Result<Verdict> verdict = co_await (meta_.is_deleting ? remove() : apply());
    if (meta_.is_deleting && !kube::has_finalizer(*resource_, kConnectorFinalizer)) co_return PassOutcome{};
    if (!verdict) co_return base::fail(verdict.error());
    if (meta_.is_deleting) {
      verdict->is_stalled =
          has_passed(kube::text_at(*resource_, "/metadata/deletionTimestamp"), kConnectorStallMs);
      verdict->message += ". To finish the deletion without them, scale the KafkaConnect to 0";
    }
    if (!state_ || state_->count("Unassigned") == 0) status_.unassigned_since.clear();
    resources::write_connector_status(status_, reported);
    set_connector_state(reported, state_);
    CO_TRY(
        co_await report_verdict(deps_, kube::kKafkaConnectorKind, resource_, reported, *verdict, wall_ms_));
    const bool is_settled = verdict->ready == "True" || verdict->is_stalled;
    co_return PassOutcome{is_settled ? kConnectorInterval : kConnectorWaitInterval};
  }

 private:
  const Json& connect() const {
    return deps_.store.resources_of(kube::kKafkaConnectKind).find(meta_.ns, spec_.connect_name);
  }

  std::int64_t now_ms() const { return wall_ms_ + workers_.elapsed_ms(); }

  bool has_passed(const std::string& time, std::int64_t duration_ms) const {
    const auto time_ms = kube::parse_rfc3339(time);
    // A time in the future comes from a clock that has been set back since.
    return !time_ms || std::abs(now_ms() - *time_ms) >= duration_ms;
  }

  Verdict no_workers() const {
    if (!connect().is_object())
      return {"False", false, "ConnectNotFound", "KafkaConnect " + spec_.connect_name + " not found"};
    return {"False", false, "WorkersNotReady",
            fmt::format("No worker of KafkaConnect {} is ready. Check its status", spec_.connect_name)};
  }

  // The message stays the same whatever failed, because each change of the status starts another reconcile.
  Verdict unreachable(const base::Error& error) const {
    log.info("A request for KafkaConnector {} failed: {}", meta_.key(), error.what());
    return {
        "False", false, "WorkersUnavailable",
        fmt::format("The workers of KafkaConnect {} are rebalancing or do not respond. The operator's log "
                    "has the error",
                    spec_.connect_name)};
  }

  aio::Task<base::Result<Verdict>> remove() {
    const Json& set = deps_.store.stateful_sets.find(meta_.ns, resources::workers_name(spec_.connect_name));
    const bool may_run = connect().is_object() && !kube::is_being_deleted(connect()) &&
                         kube::number_at(set, "/spec/replicas", 0) > 0;
    // A renamed resource takes the connector over.
    if (may_run && find_connector_owner(deps_.store, meta_.ns, spec_.connect_name, spec_.name) == nullptr) {
      if (!workers_.has_workers()) co_return no_workers();
      const auto config = co_await workers_.read(path_ + "/config");
      if (!config) co_return unreachable(config.error());
      if (!kube::member_text(*config, resources::kManagedConnectorConfig).empty()) {
        CO_TRY(co_await check_is_current());
        log.info("Deleting the connector {} of KafkaConnect {}/{}", spec_.name, meta_.ns, spec_.connect_name);
        if (const auto deleted = co_await workers_.write("DELETE", path_); !deleted)
          co_return unreachable(deleted.error());
      }
    }
    CO_TRY(co_await set_finalizer(deps_, kube::kKafkaConnectorKind, resource_, kConnectorFinalizer, false));
    co_return Verdict{"False", false, "Deleting", "The connector is deleted"};
  }

  aio::Task<base::Result<>> check_is_current() {
    CO_TRY_ASSIGN(const bool is_current,
                  co_await is_still_there(deps_, kube::kKafkaConnectorKind, *resource_));
    if (!is_current) co_return base::fail(base::Errc::kConflict, "the KafkaConnector has changed");
    co_return base::Result<>();
  }

  aio::Task<base::Result<Verdict>> apply() {
    if (connect().is_object()) {
      const resources::ClusterRef cluster = resources::parse_connect_spec(connect()).cluster;
      status_.cluster_name = cluster.name;
      status_.cluster_namespace = cluster.ns;
    }
    if (const Json* owner = find_connector_owner(deps_.store, meta_.ns, spec_.connect_name, spec_.name);
        owner != nullptr && kube::uid_of(*owner) != meta_.uid) {
      co_return Verdict{
          "False", true, "Conflict",
          fmt::format("KafkaConnector {} manages the connector {}. Delete one of the two resources",
                      kube::name_of(*owner), spec_.name)};
    }
    if (const auto errors = resources::check_spec(*resource_).errors; !errors.empty())
      invalid_spec_ = Verdict{"False", true, "InvalidSpec", resources::join(errors)};
    cluster_id_ = kube::text_at(deps_.store.clusters.find(status_.cluster_namespace, status_.cluster_name),
                                "/status/clusterId");
    if (!connect().is_object() || !workers_.has_workers() || cluster_id_.empty())
      co_return invalid_spec_.value_or(no_workers());
    CO_TRY(co_await set_finalizer(deps_, kube::kKafkaConnectorKind, resource_, kConnectorFinalizer, true));
    const base::Result<Verdict> verdict = co_await converge();
    if (!verdict && verdict.error().code() == base::Errc::kConflict) co_return verdict;
    co_return invalid_spec_.value_or(verdict ? *verdict : unreachable(verdict.error()));
  }

  aio::Task<base::Result<Verdict>> converge() {
    CO_TRY_ASSIGN(const Json config, co_await workers_.read(path_ + "/config"));
    const bool exists = config.is_object();
    if (exists) {
      CO_TRY_ASSIGN(const Json response, co_await workers_.read(path_ + "/status"));
      state_ = read_connector_state(response, [this](const std::string& id) { return workers_.pod_of(id); });
    }
    const bool has_config = exists && kube::text_map(config) == spec_.stored_config(cluster_id_);
    is_from_elsewhere_ =
        exists && kube::member_text(config, resources::kManagedConnectorConfig) != cluster_id_;
    if (has_config) status_.rejection.reset();
    if (state_ && state_->count("Unassigned") > 0 && status_.unassigned_since.empty())
      status_.unassigned_since = kube::rfc3339(now_ms());
    if (has_settled()) CO_TRY(co_await change(has_config));
    if (const auto& rejection = status_.rejection) {
      const std::string& reason = rejection->reason;
      const char* effect = state_ && state_request(*state_, spec_.state) == "resume"
                               ? "The connector does not resume until its config is accepted or reverted. "
                               : "The connector keeps its previous config. ";
      co_return Verdict{"False", reason != "WorkerError", reason,
                        (exists ? effect : "") + rejection->message};
    }
    // A restart is no reason to hide the failure.
    if (state_ && state_->count("Failed") > 0 && has_config)
      co_return judge_connector(spec_, status_, *state_);
    if (has_config && is_stuck_unassigned()) {
      co_return Verdict{"False", true, "Unassigned",
                        "No worker reports the connector or one of its tasks. Read the workers' logs, then "
                        "set spec.state to Stopped and back to Running"};
    }
    if (!has_config || !has_settled())
      co_return Verdict{"False", false, "Transitioning", "Waiting for the workers to apply the change"};
    Verdict verdict = judge_connector(spec_, status_, *state_);
    if (verdict.reason == "NoTasks")
      verdict.is_stalled = has_passed(status_.last_change_time, kConnectorStallMs);
    if (verdict.reason == "Running" && !was_ready()) co_return co_await verify_tasks(std::move(verdict));
    co_return verdict;
  }

  bool was_ready() const {
    return kube::is_condition_true(*resource_, "Ready") && status_.observed_generation == meta_.generation;
  }

  // If taskConfigs() throws, the REST API reports the new config, and the old tasks as running.
  aio::Task<Verdict> verify_tasks(Verdict running) {
    ConfigTopic topic(deps_, kube::namespace_of(connect()), resources::parse_connect_spec(connect()));
    const auto stored = co_await topic.read(spec_.name);
    if (!stored) co_return *judge({topic.unavailable(stored.error())});
    const auto own = stored->find(spec_.name);
    if (own == stored->end() || own->second.tasks_digest == own->second.config_digest) co_return running;
    // After compaction, a reverted config looks like one without tasks. A worker that starts ignores the
    // tasks of both.
    const char* problem =
        own->second.tasks_digest.empty()
            ? "The tasks are older than the connector's config, and may run with a previous one"
            : "The connector has not generated tasks for its new config, so they run with the previous one";
    co_return Verdict{"False", has_passed(status_.last_change_time, kOutdatedTasksMsMax), "TasksOutdated",
                      fmt::format("{}. Search the log of {} for \"Failed to reconfigure\". If there is no "
                                  "recent error, set spec.state to Stopped and back to Running",
                                  problem, state_->connector.worker)};
  }

  bool has_settled() const { return has_passed(status_.last_change_time, kPropagationMs); }

  bool is_stuck_unassigned() const {
    return state_ && state_->count("Unassigned") > 0 &&
           has_passed(status_.unassigned_since, kUnassignedMsMax);
  }

  bool is_restart_due() const {
    if (!state_ || (state_->count("Failed") == 0 && !is_stuck_unassigned())) return false;
    const std::optional<std::int64_t> due_ms = next_restart_ms(spec_, status_);
    return due_ms && now_ms() >= *due_ms;
  }

  // Makes at most one change. A connector stops before its config changes, and resumes only afterwards.
  aio::Task<base::Result<>> change(bool has_config) {
    const std::string_view request = state_ ? state_request(*state_, spec_.state) : "";
    if (!request.empty() && (request != "resume" || has_config)) co_return co_await change_state(request);
    if (spec_.state != TargetState::kStarted && is_restart_due()) co_return co_await restart();
    const auto retry_ms = kube::parse_rfc3339(status_.rejection ? status_.rejection->retry_time : "");
    const bool is_due = !retry_ms || now_ms() >= *retry_ms || *retry_ms - now_ms() > kRejectionRetryMs;
    if (!has_config && !invalid_spec_ && is_due) {
      CO_TRY(co_await change_config());
      if (!status_.rejection) co_return base::Result<>();
    }
    if (is_restart_due()) co_return co_await restart();
    if (state_ && state_->count(spec_.state_name) == std::ssize(state_->tasks) + 1 &&
        has_passed(status_.restarts.last_time, kRestartMemoryMs))
      status_.restarts = {};
    co_return base::Result<>();
  }

  void note_change(std::string_view what) {
    log.info("{} the connector {} of KafkaConnect {}/{}", what, spec_.name, meta_.ns, spec_.connect_name);
    status_.last_change_time = kube::rfc3339(now_ms());
  }

  aio::Task<base::Result<>> change_state(std::string_view request) {
    CO_TRY(co_await check_is_current());
    CO_TRY(co_await workers_.write("PUT", fmt::format("{}/{}", path_, request)));
    note_change(fmt::format("Requested to {}", request));
    co_return base::Result<>();
  }

  aio::Task<base::Result<>> change_config() {
    CO_TRY(co_await check_is_current());
    if (is_from_elsewhere_ && !status_.rejection)
      CO_TRY(co_await workers_.write("POST", path_ + kRestartAll));
    const Json config = spec_.stored_config(cluster_id_);
    ConnectRequest request{"PUT", path_ + "/config", config.dump()};
    if (!state_) {
      // With its initial state, a paused or stopped connector does not run for a moment.
      const Json body = {
          {"name", spec_.name}, {"config", config}, {"initial_state", base::to_upper(spec_.state_name)}};
      request = {"POST", "/connectors", body.dump()};
    }
    CO_TRY_ASSIGN(const ConnectResponse response, co_await workers_.send(std::move(request)));
    if (response.status / 100 == 2) {
      note_change(state_ ? "Reconfigured" : "Created");
      status_.rejection.reset();
      status_.restarts = {};
      co_return base::Result<>();
    }
    std::string message = error_message_of(response);
    // A worker responds with 409 during a rebalance, and if the connector has been created meanwhile.
    if (response.status == 409) co_return base::fail(base::Errc::kUnavailable, message);
    const char* reason = response.status == 400 ? "InvalidConfig" : "WorkerError";
    if (message.contains("Failed to find any class that implements Connector")) {
      reason = "PluginMissing";
      message = fmt::format(
          "The workers have no plugin with the class {}. Correct spec.class, or add the plugin "
          "to the image, plugin.path or spec.plugins of KafkaConnect {}",
          spec_.class_name, spec_.connect_name);
    }
    status_.rejection = {
        reason,
        base::replace_all(message.substr(0, message.find("\nYou can also find the above list")), "\n", " "),
        kube::rfc3339(now_ms() + kRejectionRetryMs)};
    co_return base::Result<>();
  }

  aio::Task<base::Result<>> restart() {
    CO_TRY(co_await check_is_current());
    // The status does not show the last requested state, in which the connector would restart.
    if (spec_.state != TargetState::kStarted)
      CO_TRY(
          co_await workers_.write("PUT", path_ + (spec_.state == TargetState::kPaused ? "/pause" : "/stop")));
    CO_TRY(co_await workers_.write("POST",
                                   path_ + kRestartAll + (is_stuck_unassigned() ? "" : "&onlyFailed=true")));
    note_change("Restarted");
    status_.restarts = {status_.restarts.count + 1, kube::rfc3339(now_ms()),
                        is_stuck_unassigned() ? "Unassigned" : state_->first_failure()};
    co_return base::Result<>();
  }

  // A worker does not record a failed start over a status of a higher group generation, and the generation
  // begins again after a restore, a failover or a long stop. This request overwrites every status.
  static constexpr const char* kRestartAll = "/restart?includeTasks=true";

  Deps& deps_;
  Seen resource_;
  const std::int64_t wall_ms_;
  const kube::ObjectMeta meta_;
  const resources::ConnectorSpec spec_;
  const std::string path_;
  WorkerClient workers_;
  resources::ConnectorStatus status_;
  std::string cluster_id_;
  bool is_from_elsewhere_ = false;  // The connector was last configured by hand or in another Kafka cluster.
  std::optional<Verdict>
      invalid_spec_;  // With this, the connector keeps its config, and still follows spec.state.
  std::optional<ConnectorState>
      state_;  // It is unset while the connector is missing or its state is unknown.
};

}  // namespace

aio::Task<base::Result<PassOutcome>> reconcile_connector(Deps& deps, std::string ns, std::string name,
                                                         std::int64_t wall_ms) {
  const Json& resource = deps.store.resources_of(kube::kKafkaConnectorKind).find(ns, name);
  if (!resource.is_object()) co_return PassOutcome{};
  ConnectorPass pass(deps, resource, wall_ms);
  co_return co_await pass.run();
}

}  // namespace penstock::reconcile
