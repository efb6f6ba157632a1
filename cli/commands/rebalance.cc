#include <iostream>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/log.h"
#include "cli/client/client_config.h"
#include "cli/client/detour.h"
#include "cli/client/session.h"
#include "cli/client/socket_session.h"
#include "cli/framework/output.h"
#include "cli/framework/progress.h"
#include "cli/rebalance/exclusions.h"
#include "cli/rebalance/managed.h"
#include "cli/rebalance/preview.h"
#include "cli/rebalance/standalone.h"
#include "kafka/client/asking.h"
#include "kafka/messages/describe_cluster_request.h"
#include "kafka/messages/describe_cluster_response.h"
#include "operator/admin/kafka_topic_admin.h"
#include "operator/kube/http_client.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

constexpr base::Duration kRebalanceRequestTimeout = base::seconds(15);

constexpr OptionSpec kRebalanceOptions[] = {
    {"dry-run", "", "Show the plan, and change nothing."},
    {"yes", "", "Start without asking for confirmation.", 'y'},
    {"drain", "BROKER", "Move all replicas off these brokers, given as comma-separated IDs."},
    {"exclude", "TOPIC",
     "Move this topic only to drain a broker. A trailing * matches any suffix. Repeatable.", 0, true},
    {"repair-racks", "", "Also spread the replicas of each partition over as many racks as possible."},
    {"balance-disks", "",
     "Also move replicas off disks that are above --disk-limit, and even out disk usage."},
    {"ignore-traffic", "", "Even out the counts of replicas and leaders, whatever their traffic is."},
    {"disk-limit", "PERCENT", "Disk usage beyond which balancing adds no replica to a broker (default 80)."},
    {"throttle", "BYTES",
     "Bytes per second that each broker may send and fetch for moves (default: 50Mi plus their write rate)."},
    {"max-moves", "COUNT", "Maximum number of partitions that are reassigned at the same time (default 20)."},
    {"cancel", "", "Cancel the reassignments that Penstock started, and remove its throttle."},
    {"timeout", "SECONDS", "Stop waiting after this time (default: no limit while there is progress)."},
    {"patience", "SECONDS", "Stop waiting after this time without progress (default 600)."},
    {"ignore-operator", "", "Rebalance a KafkaCluster directly. Use it only if the operator is not running."},
    kOutputOption,
    kBootstrapServerOption,
    kCommandConfigOption,
};

Result<> confirm_rebalance(Format format) {
  if (format != Format::kTable) return fail(Errc::kInvalidArgument, "--output requires --yes or --dry-run");
  TRY(flush_output());
  fmt::print(stderr, "\nStart the rebalance? [y/N] ");
  std::string answer;
  if (!std::getline(std::cin, answer)) {
    fmt::print(stderr, "\n");
    return fail(
        Errc::kInvalidArgument,
        "standard input closed before the rebalance was confirmed; use --yes to skip the confirmation");
  }
  if (answer == "y" || answer == "Y" || answer == "yes") return {};
  return fail(Errc::kInvalidArgument, "the rebalance was not confirmed, so nothing was changed");
}

// One run of the command. It decides whether the command or the operator does the work, and prints results.
class RebalanceCommand {
 public:
  RebalanceCommand(const Options& options, const RebalanceSettings& settings, const AdminOptions& client,
                   aio::Reactor& reactor, aio::Transport& sockets, base::Random& random)
      : options_(options),
        settings_(settings),
        client_options_(client),
        reactor_(reactor),
        random_(random),
        transport_(reactor, sockets, random, [&client](const std::string&) { return client.security; }),
        client_(reactor, transport_, random, static_cast<const kafka::AdminClientOptions&>(client)),
        admin_(reactor, transport_, random, static_cast<const kafka::AdminClientOptions&>(client)) {}

  Task<int> run() {
    const Result<RebalanceOutcome> outcome = co_await dispatch();
    co_await admin_.stop();
    co_await client_.stop();
    if (kube_) co_await kube_->stop();
    if (outcome) {
      print_outcome(*outcome);
      co_return outcome->exit_status();
    }
    (void)flush_output();
    fmt::print(stderr, "error: {}\n", outcome.error().what());
    if (outcome.error().code() == Errc::kPermissionDenied) {
      fmt::print(stderr,
                 "{}. A rebalance needs Alter, AlterConfigs and "
                 "DescribeConfigs on the cluster, and Describe and AlterConfigs on all topics.\n",
                 detour_login().empty() ? "Pass credentials with --command-config FILE"
                                        : "Add ACLs to the KafkaUser, or name another one with --kafka-user");
    }
    co_return 1;
  }

 private:
  Task<Result<RebalanceOutcome>> dispatch() {
    const base::Duration timeout = client_options_.request_timeout;
    const auto cluster =
        co_await view::ask(client_, view::kAnyBroker, kafka::DescribeClusterRequest{}, timeout);
    if (!cluster || cluster->brokers.empty()) {
      const char* advice = detour_login().empty()
                               ? "Set the address with --bootstrap-server HOST:PORT, and TLS and SASL "
                                 "settings with --command-config FILE."
                               : "Check that the KafkaCluster and the KafkaUser are Ready.";
      co_return fail(Errc::kUnavailable,
                     fmt::format("no broker is available at {}: {}\n{}",
                                 detour_address().value_or(join(client_options_.bootstrap)),
                                 cluster ? "all brokers are fenced" : cluster.error().what(), advice));
    }
    Result<bool> is_managed = false;
    for (const auto& broker : cluster->brokers) {
      if (settings_.ignores_operator) break;
      is_managed = co_await is_managed_by_operator(client_, broker.broker_id, timeout);
      if (is_managed || !view::is_silence(is_managed.error())) break;
    }
    // A preview is harmless whoever manages the cluster.
    if (!is_managed && !settings_.is_dry_run) co_return fail(is_managed.error());
    json_["managedByOperator"] = is_managed ? nlohmann::json(*is_managed) : nlohmann::json();
    if (is_managed.value_or(false)) co_return co_await run_managed(cluster->cluster_id);
    CO_TRY_ASSIGN(RebalanceOutcome outcome, co_await run_standalone());
    if (outcome.kind == RebalanceOutcome::kFinished && !settings_.is_dry_run)
      outcome.message += co_await describe_brokers_left_throttled(client_, timeout);
    co_return outcome;
  }

  // A prefix, or an entry of the KafkaCluster, may be meant for future topics, so it gets only a warning.
  Result<> check_exclusions(const reconcile::BalanceRequest& request,
                            const planner::Snapshot& snapshot) const {
    for (const std::string& pattern : unmatched_exclusions(request.excluded_topics, snapshot.topics)) {
      const std::string text = unmatched_exclusion_text(pattern);
      if (options_.has("exclude") && !pattern.ends_with('*'))
        return fail(Errc::kNotFound, fmt::format("--exclude {}. Correct it or remove it.", text));
      fmt::print(stderr, "warning: the exclusion {}\n", text);
    }
    return {};
  }

  Task<Result<reconcile::BalancePreview>> show_preview(const reconcile::BalanceRequest& request) {
    std::optional<Progress> progress(std::in_place, "planning");
    reconcile::Rebalancer rebalancer(&reactor_);
    CO_TRY_ASSIGN(auto preview, co_await rebalancer.preview(admin_, request, reactor_.wall_ms()));
    CO_TRY(co_await check_drained_brokers(client_, preview, request, client_options_.request_timeout));
    progress.reset();
    CO_TRY(check_exclusions(request, preview.snapshot));
    if (settings_.format == Format::kTable) {
      write_output(preview_text(preview, request.bytes_per_second));
      CO_TRY(flush_output());
    } else {
      json_["plan"] = preview_json(preview, request.bytes_per_second);
    }
    co_return preview;
  }

  Task<Result<RebalanceOutcome>> run_standalone() {
    StandaloneRebalance rebalance(reactor_, admin_, settings_);
    if (settings_.cancels) co_return co_await rebalance.cancel();
    bool has_work = false;
    {
      CO_TRY_ASSIGN(const auto preview, co_await show_preview(settings_.request));
      has_work = has_rebalance_work(preview);
      if (preview.plan.moves.empty() && is_drain_incomplete(preview, settings_.request)) {
        co_return RebalanceOutcome{
            RebalanceOutcome::kUnfinished,
            "The brokers cannot be drained completely. The notes of the plan say why."};
      }
      if (!has_work && preview.plan.find_traffic_wait() != nullptr) {
        co_return RebalanceOutcome{
            RebalanceOutcome::kUnfinished,
            "The rebalance cannot start while the traffic is unknown. Repeat the command "
            "in a few minutes, or add --ignore-traffic."};
      }
    }
    if (settings_.is_dry_run)
      co_return RebalanceOutcome{has_work ? RebalanceOutcome::kPlanned : RebalanceOutcome::kFinished};
    if (!has_work) co_return co_await rebalance.clean_up();
    if (!settings_.is_confirmed) CO_TRY(confirm_rebalance(settings_.format));
    co_return co_await rebalance.run();
  }

  // Returns null, after a warning, if the KafkaCluster cannot be read.
  Task<kube::Json> read_resource(std::string cluster_id) {
    Result<kube::Json> found = kube::Json();
    if (auto credentials = credentials_of(options_)) {
      const std::string ns = options_.value_or("namespace", credentials->default_namespace);
      kube_.emplace(reactor_, random_, std::move(*credentials),
                    kube::HttpClientOptions{.call_timeout = base::seconds(10), .attempts_max = 1});
      found = co_await find_cluster_by_id(*kube_, ns, cluster_id);
    } else {
      found = fail(credentials.error());
    }
    if (!found) fmt::print(stderr, "warning: could not read the KafkaCluster: {}\n", found.error().what());
    co_return found.value_or(kube::Json());
  }

  Task<Result<RebalanceOutcome>> run_managed(std::string cluster_id) {
    const bool is_what_if = !settings_.operator_conflict.empty();
    if (is_what_if && !settings_.is_dry_run) {
      co_return fail(Errc::kConflict,
                     fmt::format("the operator manages this cluster. {} in the KafkaCluster.",
                                 settings_.operator_conflict));
    }
    const kube::Json cluster = co_await read_resource(std::move(cluster_id));
    const diagnosis::BalancingStatus status = operator_balancing_status(cluster);
    const bool is_active = !cluster.is_null() && status.is_unfinished();
    bool has_work = is_active;
    bool balances_traffic = false;
    // Only the operator knows which brokers are leaving, so its own figures replace the preview then.
    if (is_what_if || !is_active || !is_scaling(cluster)) {
      const auto request = is_what_if ? settings_.request : operator_balance_request(cluster);
      CO_TRY_ASSIGN(const auto preview, co_await show_preview(request));
      has_work = has_work || !preview.plan.moves.empty();
      if (!has_work && preview.plan.find_traffic_wait() != nullptr) {
        co_return RebalanceOutcome{
            RebalanceOutcome::kUnfinished,
            "The plan is incomplete while the traffic is unknown. Repeat the command in a few minutes.",
            status};
      }
      balances_traffic = preview.plan.momentum.traffic != planner::TrafficRemedy::kNone;
    }
    if (!has_work) co_return RebalanceOutcome{.latest = status};
    if (!is_active && is_what_if) {
      co_return RebalanceOutcome{RebalanceOutcome::kPlanned,
                                 fmt::format("The operator manages this cluster. {} in the KafkaCluster.",
                                             settings_.operator_conflict),
                                 status};
    }
    if (!is_active)
      co_return RebalanceOutcome{RebalanceOutcome::kPlanned,
                                 operator_balancing_advice(cluster, balances_traffic), status};
    if (!settings_.is_dry_run)
      co_return co_await follow_operator(reactor_, *kube_, cluster, settings_.limits);
    co_return RebalanceOutcome{
        RebalanceOutcome::kPlanned,
        fmt::format("The operator is rebalancing this cluster, with {}.\n{}",
                    diagnosis::remaining_text(status), diagnosis::balancing_state_text(status)),
        status};
  }

  void print_outcome(const RebalanceOutcome& outcome) {
    if (settings_.format != Format::kTable) {
      const diagnosis::BalancingStatus& latest = outcome.latest;
      const auto or_null = [](const std::string& text) {
        return text.empty() ? nlohmann::json() : nlohmann::json(text);
      };
      json_["result"] = outcome.name();
      json_["message"] = or_null(outcome.message);
      nlohmann::json& progress = json_["progress"];
      if (!latest.state.empty()) {
        progress = {{"state", latest.state},
                    {"reason", or_null(latest.reason)},
                    {"runningMoves", latest.running_moves},
                    {"remainingMoves", latest.remaining_moves},
                    {"remainingBytes", latest.remaining_bytes}};
      }
      write_output(formatted(json_, settings_.format));
    } else if (outcome.kind == RebalanceOutcome::kFinished || outcome.kind == RebalanceOutcome::kPlanned) {
      if (!outcome.message.empty()) print_out("{}\n", outcome.message);
    } else {
      fmt::print(stderr, "{}\n", outcome.message);
    }
  }

  const Options& options_;
  const RebalanceSettings& settings_;
  const AdminOptions& client_options_;
  aio::Reactor& reactor_;
  base::Random& random_;
  kafka::SecureTransport transport_;
  kafka::AdminClient client_;
  reconcile::KafkaTopicAdmin admin_;
  std::optional<kube::HttpKubeClient> kube_;
  nlohmann::json json_ = {{"plan", nullptr}};
};

Result<int> run_rebalance(const Options& options) {
  TRY_ASSIGN(const RebalanceSettings settings, read_rebalance_settings(options));
  TRY_ASSIGN(AdminOptions client, admin_options_of(options));
  if (client.call_timeout == AdminOptions().call_timeout) client.call_timeout = kRebalanceRequestTimeout;
  if (client.request_timeout == AdminOptions().request_timeout) client.request_timeout = client.call_timeout;
  client.on_retry = {};
  // The engine logs for the operator. Here, the progress output reports the same events.
  base::set_log_level(base::LogLevel::kError);
  return run_with_sockets(
      [&](aio::Reactor& reactor, aio::Transport& sockets, base::Random& random) -> Task<int> {
        RebalanceCommand command(options, settings, client, reactor, sockets, random);
        co_return co_await command.run();
      });
}

}  // namespace

extern const Command rebalance_command;
const Command rebalance_command = {
    .name = "rebalance",
    .tool_name = "",
    .summary = "Even out partitions and traffic among the brokers, or drain brokers.",
    .synopsis = "[--dry-run | --yes | --cancel] [--drain BROKER] [options]",
    .details =
        "The command shows a plan, asks for confirmation, and reassigns a few partitions at a time under a\n"
        "throttle. If it is interrupted or killed, running reassignments continue. Repeat it with the same\n"
        "options to resume and to remove the throttle. If the operator manages the cluster, the command "
        "only\n"
        "previews and follows the operator's work, which spec.balancing controls.\n\n"
        "exit status:\n"
        "  0    The rebalance has finished or was cancelled, or no move is needed.\n"
        "  1    An error occurred, or the rebalance was not confirmed.\n"
        "  2    Moves are planned or running, but the command only previewed them.\n"
        "  3    Work remains: --timeout or --patience expired, a broker cannot be drained, or uneven\n"
        "       counts must wait until the traffic is known.\n"
        "  130  The command was interrupted.\n\n"
        "JSON fields (unknown values are null):\n"
        "  result (Finished, Failed, Planned, Unfinished or Interrupted), message, managedByOperator\n"
        "  plan: copies, bytes, leaderChanges, runningMoves, bytesPerSecond, estimatedSeconds\n"
        "  plan.brokers[]: id, rack, state, and before and after with replicas, leaders, bytes, traffic\n"
        "    (network bytes per second, in and out)\n"
        "  plan.moves[]: topic, partition, before[], after[], bytes, goal\n"
        "  plan.notes[]: reason, message\n"
        "  progress: state, reason, runningMoves, remainingMoves, remainingBytes",
    .options = kRebalanceOptions,
    .run = run_rebalance,
};

}  // namespace penstock::cli
