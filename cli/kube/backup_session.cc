#include "cli/kube/backup_session.h"

#include <unistd.h>

#include <algorithm>

#include <fmt/format.h>

#include "cli/backup/broker_target.h"
#include "cli/backup/pod_target.h"
#include "cli/backup/store_target.h"
#include "cli/client/kubeconfig.h"
#include "cli/client/session.h"
#include "cli/framework/child_process.h"
#include "cli/framework/refuse.h"
#include "cli/kube/kubectl.h"

namespace penstock::cli {
namespace {

// Without a terminal, each report is a line of its own.
constexpr base::Duration kProgressLineInterval = base::seconds(10);

}  // namespace

base::Result<> check_backup_target_options(const Options& options) {
  for (const std::string& name : options.order()) {
    const bool is_flag = name == "full" || name == "no-wait" || name == "yes" || name == "ignore-not-found" ||
                         name == "suspend-retention" || name == "dry-run" ||
                         name == backups::kNewClusterOption || name == backups::kResultOnlyOption;
    // An unset shell variable must not select another cluster or prefix.
    if (!is_flag && std::ranges::any_of(options.values(name), &std::string::empty))
      return refuse("--" + name + " must not be empty");
  }
  const auto exclude = [&](std::string_view given,
                           std::initializer_list<const char*> others) -> base::Result<> {
    for (const char* other : others) {
      if (options.has(given) && options.has(other))
        return refuse(fmt::format("--{} cannot be combined with --{}", given, other));
    }
    return {};
  };
  const auto require = [&](std::string_view needed,
                           std::initializer_list<const char*> names) -> base::Result<> {
    for (const char* name : names)
      if (options.has(name) && !options.has(needed))
        return refuse(fmt::format("--{} requires --{}", name, needed));
    return {};
  };
  for (const char* target : {"admin-url", "store"})
    TRY(exclude(target, {"kafka", "namespace", "kubeconfig", "context", "to", "like", "file", "new-prefix"}));
  TRY(exclude("store", {"admin-url", "prefix", "timeout"}));
  TRY(exclude("no-wait", {"timeout", "dry-run"}));
  TRY(exclude("like", {"file"}));
  TRY(exclude("topic", {"to", "like", "file", "new-prefix"}));
  TRY(require("topic", {"until", "group"}));
  TRY(require("dry-run", {"new-cluster"}));
  TRY(require("admin-url", {"token-file", "tls-dir"}));
  return require("store", {"endpoint", "region", "ca-file", "checksum", "addressing"});
}

BackupSession::BackupSession(backups::Runtime runtime, const Options& options,
                             std::optional<base::Duration> timeout)
    : runtime_(runtime),
      options_(options),
      following_{.report = [this](const backups::JobProgress& progress) { report(progress); },
                 .waits = !options.has("no-wait"),
                 .timeout = timeout} {}

aio::Task<> BackupSession::stop() {
  clear_progress();
  if (client_) co_await client_->stop();
}

base::Result<InKube> BackupSession::kubernetes() {
  if (!client_) {
    auto credentials = credentials_of(options_);
    if (!credentials) {
      return base::fail(
          credentials.error().code(),
          credentials.error().what() +
              "\nSelect a Kubernetes cluster with --kubeconfig FILE, or a broker with --admin-url URL.");
    }
    client_ =
        std::make_unique<kube::HttpKubeClient>(runtime_.reactor, runtime_.random, std::move(*credentials));
  }
  return InKube{*client_, runtime_.reactor,
                options_.value_or("namespace", client_->credentials().default_namespace)};
}

aio::Task<base::Result<kube::Json>> BackupSession::cluster() {
  if (cluster_.is_null()) {
    CO_TRY_ASSIGN(const InKube kube, kubernetes());
    auto found = co_await find_cluster(kube, options_.value_or("kafka", ""));
    if (!found && found.error().code() == base::Errc::kNotFound && !options_.has("kafka"))
      co_return base::fail(found.error().code(),
                           found.error().what() + "\nName the cluster with --kafka NAME.");
    CO_TRY_ASSIGN(cluster_, std::move(found));
  }
  co_return cluster_;
}

aio::Task<base::Result<backups::BackupTarget*>> BackupSession::target(std::size_t skipped_pods) {
  const auto value = [this](std::string_view name) { return options_.value_or(name, ""); };
  if (options_.has("admin-url")) {
    const backups::BrokerSettings settings{value("admin-url"), value("token-file"), value("tls-dir")};
    CO_TRY_ASSIGN(target_, backups::open_broker_target(runtime_, settings, following_));
  } else if (options_.has("store")) {
    const backups::StoreOptions store{value("store"),   value("endpoint"), value("region"),
                                      value("ca-file"), value("checksum"), value("addressing")};
    CO_TRY_ASSIGN(const base::Properties environment, backups::store_variables(store));
    CO_TRY_ASSIGN(auto settings, backups::store_settings_of(store, environment));
    CO_TRY_ASSIGN(target_, backups::open_store_target(runtime_, std::move(settings), following_));
  } else {
    CO_TRY_ASSIGN(kube::Json found, co_await cluster());
    backups::KubeAccess access{*client_, client_->credentials(), [this](std::vector<std::string> arguments) {
                                 return run_kubectl(std::move(arguments));
                               }};
    CO_TRY_ASSIGN(target_, co_await backups::open_pod_target(runtime_, std::move(access), std::move(found),
                                                             following_, skipped_pods));
  }
  co_return target_.get();
}

void BackupSession::report(const backups::JobProgress& progress) {
  const base::MonoTime now = runtime_.reactor.now();
  if (::isatty(STDERR_FILENO) != 1 && progress.step == printed_step_ &&
      now - printed_at_ < kProgressLineInterval)
    return;
  printed_step_ = progress.step;
  printed_at_ = now;
  if (!progress_) progress_.emplace("");
  progress_->tell(progress.amounts.empty() ? progress.step : progress.step + ": " + progress.amounts);
}

base::Result<std::string> BackupSession::run_kubectl(std::vector<std::string> arguments) {
  TRY_ASSIGN(const auto command, kubectl_command(client_->credentials(), kubeconfig_of(options_)));
  arguments.insert(arguments.begin(), command.begin(), command.end());
  return output_of(arguments);
}

}  // namespace penstock::cli
