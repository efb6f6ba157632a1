#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>

#include "base/config_text.h"
#include "base/net/host_check.h"
#include "base/text.h"
#include "cli/client/admin_command.h"
#include "cli/client/client_config.h"
#include "cli/client/client_properties.h"
#include "cli/client/detour.h"
#include "cli/console/server.h"
#include "cli/framework/command.h"
#include "operator/doctor/rules/words.h"
#include "operator/resources/desired/console_status.h"

namespace penstock::cli {

namespace {

using base::Errc;
using base::fail;
using base::Result;

constexpr std::uint16_t kPort = 9640;

constexpr OptionSpec kConsoleOptions[] = {
    kBootstrapServerOption,
    kCommandConfigOption,
    {"command-property", "KEY=VALUE", "Client property that overrides --command-config. Repeatable.", 0,
     true},
    {"listen", "IP:PORT",
     "Comma-separated addresses to listen on; port 0 picks a free port (default 127.0.0.1:9640)."},
    {"allow-host", "NAME",
     "Host name that browsers may use to reach the console, besides localhost. Repeatable.", 0, true},
    {"tls-cert", "FILE",
     "PEM certificate for serving HTTPS. A renewed certificate is reloaded automatically."},
    {"tls-key", "FILE", "PEM private key for --tls-cert."},
    {"allow-tokens", "", "Let users log in with an OAuth token as well as with a password."},
    {"access", "read-only|read-write",
     "With read-write, users can produce records and reset offsets if their ACLs allow it (default "
     "read-only)."},
    {"name", "TEXT", "Cluster name to display (default: the first bootstrap address)."},
    {"metrics", "ID=HOST:PORT",
     "Metrics address of a broker. Repeatable (default: the broker's host, port 9404 or 9644).", 0, true},
    {"status-kubeconfig", "FILE",
     "With a bootstrap address, the kubeconfig through which to read the KafkaCluster's balancing status, "
     "backups and restores."},
    {"admin-url", "URL", "Without Kubernetes, the admin port of a broker through which to list backups."},
    {"token-file", "FILE", "File with the admin port's bearer token."},
    {"tls-dir", "DIRECTORY", "The broker's penstock.nodes.tls.dir, if its admin port uses TLS."},
    kSchemaRegistryOption,
    kSchemaRegistryConfigOption,
    kSchemaRegistrySecretsOption,
    kKeySchemaOption,
    kValueSchemaOption,
    kProtoPathOption,
    kSchemaFramingOption,
};

// Returns the options with which a user's own command connects as the console does. The console's file is
// of use only if it is complete, and on the user's machine. Otherwise, the user must supply
// client.properties.
std::string login_options_of(const Options& options, const console::Settings& settings, bool is_private) {
  const kafka::ClientSecurity& security = settings.client.security;
  if (!security.tls && !security.login) return "";
  if (is_private && !settings.has_logins && !options.has("command-property")) {
    const auto file = options.value("command-config");
    // Without a file, the login is that of a tunnel, which the command opens too.
    if (!file) return "";
    std::error_code error;
    const std::filesystem::path path = std::filesystem::absolute(*file, error);
    if (std::filesystem::is_regular_file(path, error))
      return " --command-config " + diagnosis::shell_word(path.string());
  }
  return " --command-config client.properties";
}

// ERRORS: kInvalidArgument, also when others could act under a name that is not theirs.
Result<> read_console_client(const Options& options, console::Settings& settings) {
  TRY_ASSIGN(auto properties, properties_of(options, {"command-config"}, {"command-property"}));
  // Only sasl.jaas.config lets every visitor act as one user.
  properties.erase("sasl.username");
  properties = as_java_properties(std::move(properties));
  AdminOptions& client = settings.client;
  TRY_ASSIGN(client.bootstrap, bootstrap_of(options, properties));
  bool has_login = properties.contains("sasl.jaas.config");
  const bool has_key =
      properties.contains("ssl.keystore.location") || properties.contains("ssl.keystore.key");
  // There is no sasl.jaas.config with a token, so the rest is checked as that of a login by password.
  const auto mechanism = properties.find("sasl.mechanism");
  const bool is_by_token =
      !has_login && mechanism != properties.end() && (mechanism->second + " ").starts_with("OAUTHBEARER ");
  if (is_by_token) mechanism->second = "PLAIN";
  // A line in the place of each person's, so that the rest is read and checked as any client's.
  properties.try_emplace("sasl.jaas.config", R"(Login required username="-" password="-";)");
  TRY_ASSIGN(client.security, take_security(properties));
  // A token provider authenticates as this process, whatever password a user enters.
  if (client.security.tokens) has_login = true;
  settings.has_logins = client.security.login && !has_login;
  settings.takes_passwords = settings.has_logins && !is_by_token;
  settings.takes_tokens = settings.has_logins && (is_by_token || options.has("allow-tokens"));
  if (options.has("allow-tokens") && !settings.has_logins)
    return fail(Errc::kInvalidArgument,
                "--allow-tokens requires client properties that enable SASL and do not set sasl.jaas.config");
  const auto is_loopback = [](const kafka::Endpoint& at) { return net::is_loopback_host(at.to_string()); };
  const bool is_private = settings.hosts.empty() && std::ranges::all_of(settings.listen, is_loopback);
  if ((has_login || has_key) && !settings.has_logins && !is_private) {
    return fail(Errc::kInvalidArgument,
                "refusing to serve beyond localhost, because anyone who reaches the console would act with "
                "your password or client key. Listen on localhost only, without --allow-host, or use SASL "
                "without sasl.jaas.config so that each user logs in");
  }
  if (settings.has_logins && !is_private && settings.key_file.empty())
    fmt::print(stderr,
               "penstock console: warning: users' credentials reach the console unencrypted; enable HTTPS "
               "with --tls-cert and --tls-key\n");
  settings.login_options = login_options_of(options, settings, is_private);
  properties.erase("bootstrap.servers");
  const auto id = properties.extract("client.id");
  client.client_id = id ? base::trim_config_value(id.mapped()) : "penstock-console";
  const auto request_ms = integer_property(properties, "request.timeout.ms");
  if (request_ms) properties.erase("request.timeout.ms");
  for (const auto& [name, value] : properties)
    fmt::print(stderr, "penstock console: ignoring the property '{}', which the console does not use\n",
               name);
  // Somebody waits at a page, which asks again by itself.
  client.call_timeout = base::seconds(8);
  client.request_timeout =
      base::milliseconds(std::clamp<std::int64_t>(request_ms.value_or(INT64_MAX), 1, 5000));
  client.connect_timeout = base::seconds(3);
  return {};
}

Result<kafka::Endpoint> listen_address(std::string text) {
  const bool is_any_port = text.ends_with(":0");
  // An empty host means every address of both families.
  const bool is_any_host = text.starts_with(':') && text.rfind(':') == 0;
  if (is_any_port) text.resize(text.size() - 2);
  auto given = kafka::parse_endpoints(is_any_host ? "[::]" + text : text, kPort);
  if (!given) return fail(given.error().context("--listen"));
  kafka::Endpoint& at = given->front();
  if (is_any_host) at.host.clear();
  return kafka::Endpoint{at.host == "localhost" ? "127.0.0.1" : at.host,
                         is_any_port ? std::uint16_t{0} : at.port};
}

Result<console::MetricsAddresses> metrics_of(const Options& options) {
  console::MetricsAddresses addresses;
  for (const std::string& text : options.values("metrics")) {
    std::int32_t id = -1;
    const char* end = std::from_chars(text.data(), text.data() + text.size(), id).ptr;
    const auto at = kafka::parse_endpoints(*end == '=' ? end + 1 : "", 0);
    if (id < 0 || !at || at->size() != 1 || at->front().port == 0)
      return fail(Errc::kInvalidArgument,
                  fmt::format("invalid value '{}' for --metrics: expected ID=HOST:PORT", text));
    addresses[id] = at->front();
  }
  return addresses;
}

// The console works without this status, so a kubeconfig that cannot be read only causes a warning.
console::BalancingOrigin balancing_origin_of(const Options& options) {
  console::BalancingOrigin origin;
  if (const char* file = std::getenv(resources::kBalancingFileVariable)) origin.file = file;
  const auto kubeconfig = options.value("status-kubeconfig");
  // The detours exist only if the options have selected a KafkaCluster.
  if (!kubeconfig && !detour_address()) return origin;
  auto credentials = kubeconfig ? kube::load_kubeconfig(*kubeconfig, "") : credentials_of(options);
  if (credentials) {
    origin.ns = options.value_or("namespace", credentials->default_namespace);
    origin.credentials = std::move(*credentials);
  } else {
    fmt::print(stderr, "penstock console: warning: the operator's status is not shown: {}\n",
               credentials.error().what());
  }
  return origin;
}

Result<int> run_console(const Options& options) {
  if (!options.positional().empty())
    return fail(Errc::kInvalidArgument, "unexpected argument; select the cluster with --bootstrap-server");
  const std::string access = options.value_or("access", "read-only");
  if (access != "read-only" && access != "read-write")
    return fail(Errc::kInvalidArgument, "--access must be read-only or read-write");
  console::Settings settings{.hosts = options.values("allow-host"), .may_write = access == "read-write"};
  for (const std::string& text : base::split_list(options.value_or("listen", "127.0.0.1"))) {
    TRY_ASSIGN(auto address, listen_address(text));
    settings.listen.push_back(std::move(address));
  }
  if (settings.listen.empty()) return fail(Errc::kInvalidArgument, "--listen requires an address");
  settings.certificate_file = options.value_or("tls-cert", "");
  settings.key_file = options.value_or("tls-key", "");
  if ((options.has("tls-cert") || options.has("tls-key")) &&
      (settings.certificate_file.empty() || settings.key_file.empty()))
    return fail(Errc::kInvalidArgument, "--tls-cert and --tls-key must be used together, each with a file");
  TRY_ASSIGN(settings.metrics, metrics_of(options));
  TRY(read_console_client(options, settings));
  TRY_ASSIGN(settings.schemas, read_schema_options(options, RegistryVariables::kRead));
  settings.balancing = balancing_origin_of(options);
  if (const auto url = options.value("admin-url")) {
    settings.admin_port =
        backups::BrokerSettings{*url, options.value_or("token-file", ""), options.value_or("tls-dir", "")};
  } else if (options.has("token-file") || options.has("tls-dir")) {
    return fail(Errc::kInvalidArgument, "--token-file and --tls-dir require --admin-url");
  }
  settings.name =
      options.value_or("name", detour_address().value_or(settings.client.bootstrap.front().to_string()));
  const Result<> served = console::serve(settings);
  if (served) return 0;
  fmt::print(stderr, "penstock console: {}\n", served.error().what());
  return 1;
}

}  // namespace

extern const Command console_command;
const Command console_command = {
    .name = "console",
    .tool_name = "",
    .summary = "Serve a web console for brokers, topics, records, groups and metrics.",
    .synopsis = "[--bootstrap-server HOST:PORT] [options]",
    .details =
        "The console connects as an ordinary Kafka client. If the client properties set sasl.mechanism but "
        "not\n"
        "sasl.jaas.config, each user logs in to the console and sees what their ACLs allow. With "
        "OAUTHBEARER, users\n"
        "log in with a token. If the console listens beyond localhost, enable HTTPS with --tls-cert and "
        "--tls-key.",
    .options = kConsoleOptions,
    .run = run_console,
};

}  // namespace penstock::cli
