// penstock-operator: runs KafkaCluster, KafkaTopic and KafkaUser resources.
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <thread>

#include <malloc.h>
#include <pthread.h>
#include <unistd.h>

#include "base/aio/asio_reactor.h"
#include "base/aio/asio_transport.h"
#include "base/aio/sleep.h"
#include "base/log.h"
#include "base/uuid.h"
#include "base/version.h"
#include "operator/admin/http_broker_admin.h"
#include "operator/admin/kafka_topic_admin.h"
#include "operator/admin/node_dialer.h"
#include "operator/connect/http_connect_api.h"
#include "operator/kube/http_client.h"
#include "operator/kube/leader_elector.h"
#include "operator/server/health.h"
#include "operator/server/log_levels.h"
#include "operator/server/operator.h"
#include "operator/server/options.h"

namespace penstock::server {
namespace {

constexpr base::Logger log("operator");

// Objects come as JSON on one thread and go on another. With an arena for each thread, what a busy time has
// freed stays scattered over them.
constexpr int kArenasMax = 1;
constexpr int kKeptBytesMax = 1 << 20;

// The lease, and a client of its own: its calls must not wait behind others, nor longer than the lease holds.
struct Election {
  Election(aio::AsioReactor& reactor, base::Random& random, const kube::Credentials& credentials,
           const Arguments& arguments, const kube::ElectionOptions& options)
      : client(reactor, random, credentials, kube::LeaderElector::client_options(options)),
        elector(
            reactor, random, client,
            {arguments.lease_namespace.empty() ? credentials.default_namespace : arguments.lease_namespace,
             arguments.lease_name},
            options),
        levels(arguments.log_level) {
    elector.set_onlooker(
        [this](const kube::Json& lease) { levels.follow(kube::annotation_of(lease, kLogLevelAnnotation)); });
  }
  kube::HttpKubeClient client;
  kube::LeaderElector elector;
  LogLevels levels;
};

// Everything that lives on the reactor, in the order it is stopped in.
struct Parts {
  Parts(aio::AsioReactor& reactor, base::Random& random, const kube::Credentials& credentials,
        const Arguments& arguments)
      : transport(reactor),
        election(arguments.leader_elect ? std::make_unique<Election>(reactor, random, credentials, arguments,
                                                                     election_options(random))
                                        : nullptr),
        client(reactor, random, credentials, client_options()),
        nodes(reactor, transport, random, client),
        admins(reactor, transport, random, &nodes),
        brokers(reactor, transport, resources::kAdminPort, &nodes),
        checkups(reactor, transport, nodes),
        connect(reactor, transport),
        app(reactor, random, client, admins, brokers, arguments.options, &checkups, &connect) {}

  void start() {
    app.start();
    if (!election) return app.lead();
    election->elector.start([this] { app.lead(); }, on_deposed);
  }

  static kube::ElectionOptions election_options(base::Random& random) {
    char host[256] = {};
    (void)::gethostname(host, sizeof host - 1);
    kube::ElectionOptions options;
    options.identity = std::string(host) + "_" + base::Uuid::random(random).to_string();
    return options;
  }
  kube::HttpClientOptions client_options() {
    kube::HttpClientOptions options;
    if (election) options.may_write = [this] { return election->elector.is_leader(); };
    return options;
  }
  // Nothing may be written any more, and to be killed at any moment is what everything here is made for.
  static void on_deposed() {
    log.error("Leader election lost: failed to renew the lease in time; exiting");
    std::_Exit(1);
  }

  aio::AsioTransport transport;
  std::unique_ptr<Election> election;
  kube::HttpKubeClient client;
  reconcile::NodeDialer nodes;
  reconcile::KafkaTopicAdmins admins;
  reconcile::HttpBrokerAdmin brokers;
  reconcile::Checkups checkups;
  reconcile::HttpConnectApi connect;
  Operator app;
};

aio::Task<> stop_parts(Parts& parts, aio::AsioReactor& reactor) {
  parts.app.stop_watching();
  parts.connect.stop();
  co_await parts.client.stop();
  co_await parts.admins.stop();
  co_await parts.app.stop();
  // Last, when nothing is written any more.
  if (parts.election) {
    co_await parts.election->elector.stop();
    co_await parts.election->client.stop();
  }
  reactor.stop();
}

std::string metrics_of(const Parts& parts) {
  MetricsText text;
  parts.app.add_metrics(text);
  text.family("leader_election_master_status", "gauge",
              "1 if this operator replica is the leader, otherwise 0.");
  text.sample({{"name", "penstock-operator"}},
              !parts.election || parts.election->elector.is_leader() ? 1 : 0);
  text.family("rest_client_requests_total", "counter",
              "Requests to the Kubernetes API by method and HTTP status code. Code 0 means that no complete "
              "response was received.");
  for (const auto& [key, count] : parts.client.requests())
    text.sample({{"method", key.first}, {"code", std::to_string(key.second)}}, count);
  return text.take();
}

// What the reactor knows, asked for from the health port's thread. Not live when the reactor does not answer.
net::HttpReply ask(aio::Reactor& reactor, const std::function<net::HttpReply()>& route) {
  auto answer = std::make_shared<std::promise<net::HttpReply>>();
  auto future = answer->get_future();
  reactor.post([answer, route] { answer->set_value(route()); });
  if (future.wait_for(std::chrono::seconds(2)) == std::future_status::ready) return future.get();
  return {.status = 503, .body = "the operator's event loop is not responding\n"};
}

net::HttpRoutes health_routes(aio::Reactor& reactor, const Parts& parts) {
  net::HttpRoutes routes;
  const auto add = [&](const char* path, std::function<net::HttpReply()> route) {
    routes.add("GET", path, [&reactor, route](const net::HttpRequest&) { return ask(reactor, route); });
  };
  add("/healthz", [] { return net::HttpReply{.body = "ok\n"}; });
  add("/metrics", [&parts] { return net::HttpReply{.body = metrics_of(parts)}; });
  add("/readyz", [&parts] {
    if (parts.app.is_ready()) return net::HttpReply{.body = "ok\n"};
    return net::HttpReply{.status = 503,
                          .body = "waiting for the Kubernetes API\n" + parts.app.why_not_ready()};
  });
  return routes;
}

int run(const Arguments& arguments, const sigset_t& signals) {
  auto credentials = kube::find_credentials(arguments.kubeconfig);
  if (!credentials) {
    log.error(
        "Failed to load Kubernetes credentials: {}. Pass --kubeconfig FILE, or run the operator in a pod.",
        credentials.error().what());
    return 1;
  }
  // cpprestsdk parses the system's CA bundle for each connection, on the reactor, although only the cluster's
  // CA is trusted. On a busy node, that delay fails the liveness probe. No other connection uses the bundle.
  if (!credentials->ca_pem.empty()) ::setenv("SSL_CERT_FILE", "/dev/null", 1);
  log.info("Using Kubernetes API server {}", credentials->server);
  if (credentials->skip_tls_verify)
    log.warn("TLS certificate verification of the API server is disabled (insecure-skip-tls-verify)");
  base::SystemClock clock;
  base::SystemRandom random;
  aio::BlockingPool pool(2);  // A name lookup must not wait for the planning of a large cluster.
  aio::AsioReactor reactor(clock, pool);
  Parts parts(reactor, random, *credentials, arguments);
  HealthServer health(health_routes(reactor, parts));
  if (!arguments.health.empty()) {
    if (const auto started = health.start(arguments.health); !started) {
      log.error(
          "Failed to start the health and metrics server: {}. Choose another address with --health, or "
          "disable the server with --health \"\".",
          started.error().what());
      return 1;
    }
  }
  aio::Gate gate;
  std::thread waiter([&] {
    int signal = 0;
    sigwait(&signals, &signal);
    log.info("Received {}, shutting down", signal == SIGTERM ? "SIGTERM" : "SIGINT");
    reactor.post([&] { aio::spawn(gate, "stop", stop_parts(parts, reactor)); });
  });
  reactor.post([&] { parts.start(); });
  reactor.run();
  waiter.join();
  return 0;
}

}  // namespace
}  // namespace penstock::server

int main(int argc, char** argv) {
  using namespace penstock;
  mallopt(M_ARENA_MAX, server::kArenasMax);
  mallopt(M_TRIM_THRESHOLD, server::kKeptBytesMax);
  // Blocked before any thread starts, so that the one that waits gets them.
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  const auto environment = [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value ? value : "");
  };
  const auto arguments = server::parse_arguments({argv + 1, argv + argc}, environment);
  if (!arguments) {
    std::fprintf(stderr, "penstock-operator: %s\n\n%s", arguments.error().what().c_str(), server::kUsage);
    return 2;
  }
  if (arguments->wants_help) return std::fputs(server::kUsage, stdout) < 0;
  if (arguments->wants_version) return std::puts("penstock-operator " PENSTOCK_PROJECT_VERSION) < 0;
  base::set_log_level(arguments->log_level);
  base::set_log_format(arguments->log_format);
  return server::run(*arguments, signals);
}
