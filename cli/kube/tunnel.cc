#include "cli/kube/tunnel.h"

#include <algorithm>
#include <atomic>
#include <future>
#include <thread>

#include <fmt/format.h>

#include "base/net/host_check.h"
#include "cli/client/client_config.h"
#include "cli/client/detour.h"
#include "cli/client/kubeconfig.h"
#include "cli/client/session.h"
#include "cli/kube/forwarder.h"
#include "cli/kube/status_report.h"
#include "operator/resources/desired/desired.h"

namespace penstock::cli {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using kube::Json;

namespace {

constexpr auto kTunnelPatience = base::seconds(10);

constexpr OptionSpec kTunnelOptions[] = {
    {"kafka", "CLUSTER",
     "KafkaCluster to connect to by port forwarding, instead of a bootstrap address (default: the only one "
     "in the namespace)."},
    {"namespace", "NS", "Namespace of the KafkaCluster (default: the namespace of the kubeconfig context).",
     'n'},
    kKubeconfigOption,
    kContextOption,
};

// Empty when only a forward leads there.
Task<std::string> own_address(InKube kube, Json cluster) {
  // Not in any pod: with a kubeconfig it may be of another Kubernetes, where that name is somebody else's.
  if (kube.client.credentials().context.empty()) co_return kube::text_at(cluster, "/status/bootstrapServers");
  const kube::Selection own{kube.ns, fmt::format("{}={}", resources::kClusterLabel, kube::name_of(cluster))};
  const auto services = co_await kube.client.list(kube::kServiceKind, own);
  Json clusters;
  clusters["items"].push_back(std::move(cluster));
  const std::string address = kube::text_at(
      status_report(clusters, Json(), Json(), services.value_or(Json())), "/clusters/0/bootstrapServers");
  const auto server = kube::parse_url(kube.client.credentials().server);
  // Behind a proxy, a loopback address belongs to the proxy's machine.
  const bool is_local = server && server->scheme == "http" && kube::is_loopback(server->host) &&
                        !kube.client.credentials().proxy;
  co_return is_local&& net::is_loopback_host(address) ? address : "";
}

Detours detours_by(const Forwarder& forwarder, const Json& cluster, const std::string& words) {
  Detours detours{kube::text_at(cluster, "/status/bootstrapServers"), "", {}, words};
  for (const auto& [told, open] : forwarder.ports()) {
    detours.bootstrap += fmt::format("{}localhost:{}", detours.bootstrap.empty() ? "" : ",", told);
    detours.ports[told] = open.port;
  }
  return detours;
}

bool names_address(const Options& options) {
  if (options.has("bootstrap-controller")) return true;
  // The command itself tells of a file that cannot be read.
  const auto properties =
      properties_of(options, {"command-config", "consumer.config", "producer.config"},
                    {"command-property", "consumer-property", "producer-property", "producer-props"});
  return !properties || given_bootstrap(options, *properties);
}

}  // namespace

struct Tunnel::State {
  // On `thread`, until it is closed.
  Task<int> carry(InKube kube, std::string kubeconfig, std::string name) {
    const auto cluster = co_await find_cluster(kube, std::move(name));
    if (!cluster) co_return tell(fail(cluster.error()));
    if (std::string address = co_await own_address(kube, *cluster); !address.empty()) {
      set_detours(Detours{address, address, {}, words});
      co_return tell({});
    }
    name = kube::name_of(*cluster);
    Forwarder forwarder(kube, std::move(kubeconfig), name, Forwarder::Ports::kAnyFree);
    if (const auto started = co_await forwarder.start(); !started)
      co_return tell(fail(
          started.error().context(fmt::format("Failed to connect to KafkaCluster {}/{}", kube.ns, name))));
    is_forwarded = true;
    set_detours(detours_by(forwarder, *cluster, words));
    tell({});
    const auto goes_on = [&] {
      set_detours(detours_by(forwarder, *cluster, words));
      return !is_closed;
    };
    // The command says which broker it misses.
    co_await forwarder.keep_up(goes_on, [](const std::string&) {});
    co_return 0;
  }

  int tell(Result<> outcome) {
    opened.set_value(std::move(outcome));
    return 0;
  }

  std::string words;
  std::promise<Result<>> opened;
  std::atomic<bool> is_forwarded = false;
  std::atomic<bool> is_closed = false;
  std::thread thread;
};

Tunnel::Tunnel() : state_(std::make_unique<State>()) {}

Result<std::unique_ptr<Tunnel>> Tunnel::open(const Options& options, std::string ns, std::string name) {
  auto credentials = credentials_of(options);
  if (!credentials) return fail(Errc::kUnavailable, credentials.error().what());
  if (ns.empty()) ns = credentials->default_namespace;
  std::unique_ptr<Tunnel> tunnel(new Tunnel);
  State& state = *tunnel->state_;
  state.words = where_words(options);
  auto opened = state.opened.get_future();
  state.thread = std::thread([&state, credentials, kubeconfig = kubeconfig_of(options), ns, name] {
    const auto carry = [&](kube::HttpKubeClient& client, aio::Reactor& reactor) {
      return state.carry({client, reactor, ns}, kubeconfig, name);
    };
    run_with_kube(*credentials, carry, kTunnelPatience);
  });
  if (const Result<> outcome = opened.get(); !outcome)
    return fail(Errc::kUnavailable, outcome.error().what());
  return tunnel;
}

Tunnel::~Tunnel() {
  state_->is_closed = true;
  state_->thread.join();
  set_detours(std::nullopt);
}

bool Tunnel::is_forwarded() const { return state_->is_forwarded; }

std::vector<OptionSpec> with_tunnel_options(std::span<const OptionSpec> options) {
  std::vector<OptionSpec> all(options.begin(), options.end());
  const auto address = std::ranges::find(all, "bootstrap-server", &OptionSpec::name);
  if (address != all.end() && std::ranges::count(all, "kubeconfig", &OptionSpec::name) == 0)
    all.insert(address + 1, std::begin(kTunnelOptions), std::end(kTunnelOptions));
  return all;
}

Result<std::unique_ptr<Tunnel>> tunnel_for(const Options& options) {
  const auto* named =
      std::ranges::find_if(kTunnelOptions, [&](const OptionSpec& one) { return options.has(one.name); });
  if (named == std::end(kTunnelOptions)) {
    if (!is_kubectl_plugin() || names_address(options)) return nullptr;
    // Either may have been forgotten.
    if (const char* variable = std::getenv(kBootstrapVariable); variable != nullptr && *variable != '\0') {
      return fail(
          Errc::kInvalidArgument,
          fmt::format("The target cluster is ambiguous: ${} is set to {}, and kubectl has a current context. "
                      "Choose one with --bootstrap-server, or with -n, --context or --kafka.",
                      kBootstrapVariable, variable));
    }
  } else if (names_address(options)) {
    TRY(properties_of(options, {"command-config"}, {}));
    return fail(Errc::kInvalidArgument, fmt::format("--{} selects a KafkaCluster and cannot be combined with "
                                                    "a bootstrap address. Remove one of them.",
                                                    named->name));
  }
  return Tunnel::open(options, options.value_or("namespace", ""), options.value_or("kafka", ""));
}

}  // namespace penstock::cli
