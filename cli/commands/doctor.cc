#include <unistd.h>

#include <cstdlib>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "cli/checklist/checklist_command.h"
#include "cli/client/admin_command.h"
#include "cli/client/client_config.h"
#include "cli/client/kubeconfig.h"
#include "cli/client/session.h"
#include "cli/client/socket_session.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"
#include "cli/kube/doctor_target.h"
#include "cli/kube/kube_command.h"
#include "operator/doctor/rules/forms.h"
#include "operator/doctor/rules/words.h"
#include "operator/kube/http_client.h"

namespace penstock::cli {

namespace {

using base::Errc;
using base::Result;

constexpr OptionSpec kDoctorOptions[] = {
    {"bootstrap-server", "HOST:PORT",
     "Comma-separated list of brokers to connect to (default: the KafkaCluster's, or localhost:9092)."},
    kCommandConfigOption,
    {"output", "text|json", "Output format: text or json (default text).", 'o'},
    {"production", "", "Check a KafkaCluster against the production checklist instead."},
    {"patience", "SECONDS",
     "Seconds without progress before a consumer group or replica is reported as stuck (default 35)."},
    {"timeout", "SECONDS", "Seconds to wait for a response from a broker or Kubernetes (default 5)."},
    {"namespace", "NS", "Namespace of the KafkaCluster (default: search all namespaces).", 'n'},
    kKubeconfigOption,
    kContextOption,
    kKafkaUserOption,
};

struct DoctorRequest {
  const Options& given;
  DoctorWish wish;
  kafka::ClientSecurity security;
  Result<kube::Credentials> credentials;
  examination::Options options;
  bool is_json = false;
};

void tell_waiting(const std::vector<std::string>& undecided) {
  static bool is_told = ::isatty(STDERR_FILENO) == 0;
  if (std::exchange(is_told, true)) return;
  fmt::print(stderr, "Waiting up to --patience seconds to check for progress: {}\n",
             diagnosis::printable(diagnosis::some_of(undecided)));
}

aio::Task<int> examine(const DoctorRequest& request, DoctorTargets& targets, examination::Examiner& examiner,
                       kafka::ClientSecurity& security) {
  Result<> chosen = co_await targets.choose(request.given);
  if (chosen) chosen = apply_tunnel_login(security);
  if (!chosen) {
    fmt::print(stderr, "penstock doctor: {}\n", chosen.error().what());
    co_return 1;
  }
  const diagnosis::Report report =
      co_await examiner.watch(std::bind_front(&DoctorTargets::next, &targets), tell_waiting);
  const std::string text =
      request.is_json ? diagnosis::report_json(report).dump(2) + "\n" : diagnosis::report_text(report);
  const bool names_address =
      !request.is_json && !report.findings.empty() && text.contains("--bootstrap-server");
  print_out("{}{}", text, names_address ? targets.advice() : "");
  co_return diagnosis::exit_status(report);
}

// `request` is run_doctor()'s.
aio::Task<int> doctor_main(const DoctorRequest& request, aio::Reactor& reactor, aio::Transport& sockets,
                           base::Random& random) {
  kafka::ClientSecurity security = request.security;
  kafka::SecureTransport secure(reactor, sockets, random,
                                [&security](const std::string&) { return security; });
  std::optional<kube::HttpKubeClient> kube;
  if (request.credentials) {
    kube.emplace(reactor, random, *request.credentials,
                 kube::HttpClientOptions{.call_timeout = request.options.timeout, .attempts_max = 1});
  }
  DoctorTargets targets(request.wish,
                        kube ? Result<kube::KubeClient*>(&*kube) : base::fail(request.credentials.error()));
  examination::Examiner examiner(reactor, secure, sockets, request.options);
  const int status = co_await examine(request, targets, examiner, security);
  if (kube) co_await kube->stop();
  co_return status;
}

Result<int> run_doctor(const Options& options) {
  if (options.positional().size() > 1)
    return base::fail(Errc::kInvalidArgument, "too many arguments; specify at most one cluster");
  const std::string format = options.value_or("output", "text");
  if (format != "text" && format != "json")
    return base::fail(Errc::kInvalidArgument, fmt::format("--output must be text or json, not '{}'", format));
  if (options.has("production")) return checklist::run_checklist(options, format == "json");
  TRY(check_kafka_user_option(options));
  TRY_ASSIGN(AdminOptions client, admin_options_of(options));
  TRY_ASSIGN(const auto properties, properties_of(options, {"command-config"}, {}));
  TRY_ASSIGN(const auto patience, options.number("patience", 1, 3600));
  TRY_ASSIGN(const auto timeout, options.number("timeout", 1, 600));
  const char* variable = std::getenv(kBootstrapVariable);
  const bool is_in_kube = is_kubernetes_meant(options);
  const bool is_address_given =
      given_bootstrap(options, properties) || (!is_in_kube && variable != nullptr && *variable != '\0');
  DoctorRequest request{
      .given = options,
      .wish = {.bootstrap = std::move(client.bootstrap),
               .is_address_given = is_address_given,
               .needs_resource = !options.positional().empty() || (is_in_kube && !is_address_given),
               .has_login = client.security.login.has_value(),
               .config_file = options.value_or("command-config", ""),
               .kubeconfig = kubeconfig_of(options),
               .context = options.value_or("context", ""),
               .ns = options.value_or("namespace", ""),
               .name = options.positional().empty() ? "" : options.positional().front()},
      .security = std::move(client.security),
      .credentials = credentials_of(options),
      .is_json = format == "json"};
  if (!request.credentials && (options.has("kubeconfig") || options.has("context")))
    return base::fail(request.credentials.error());
  if (request.credentials) request.wish.current_ns = request.credentials->default_namespace;
  if (patience) request.options.patience = base::seconds(*patience);
  if (timeout) request.options.timeout = base::seconds(*timeout);
  return run_with_sockets(std::bind_front(doctor_main, std::cref(request)));
}

}  // namespace

extern const Command doctor_command;
const Command doctor_command = {
    .name = "doctor",
    .tool_name = "",
    .summary = "Diagnose a cluster's problems and suggest fixes, root causes first.",
    .synopsis = "[CLUSTER] [--bootstrap-server HOST:PORT] [-o json]",
    .details =
        "The doctor is read-only and needs only the address of a Kafka cluster. It runs more checks if it "
        "can reach\n"
        "the brokers' metrics and Kubernetes, and it lists what it could not check. It observes the cluster "
        "for two\n"
        "seconds, or longer while a consumer group or a replica that is catching up makes no progress.\n\n"
        "exit status:\n"
        "  0  No findings, or only notes.\n"
        "  1  No problem was found, but the brokers, the quorum or some topics could not be checked.\n"
        "  2  At least one critical finding.\n"
        "  3  Warnings, but no critical finding.\n\n"
        "With --production, it reads only from Kubernetes, and the namespace defaults to the context's.\n"
        "It exits with 0 if all items are met, with 3 if one is missing, and otherwise with 1.",
    .options = kDoctorOptions,
    .run = run_doctor,
};

}  // namespace penstock::cli
