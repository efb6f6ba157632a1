// Who the brokers are, whether they answer, who leads the metadata quorum, and what their metrics say.
#include <algorithm>

#include "base/config_text.h"
#include "base/net/http_client.h"
#include "kafka/client/messages.h"
#include "kafka/error_codes.h"
#include "kafka/messages/describe_cluster_request.h"
#include "kafka/messages/describe_cluster_response.h"
#include "operator/doctor/collect/look.h"
#include "operator/doctor/rules/sources.h"

namespace penstock::examination {
namespace {

using diagnosis::BrokerFacts;
using diagnosis::Contact;
using diagnosis::QuorumFacts;
using kafka::ErrorCode;

// One that is cut off knows of no controller, though the others have one.
constexpr std::size_t kAskedForQuorumMax = 3;
constexpr const char* kMetrics =
    "broker metrics (clock skew, certificates, quotas, log corruption and disk latency)";

std::int64_t rate_of(std::optional<std::int64_t> rate) { return rate == INT64_MAX ? -1 : rate.value_or(-1); }

// At the host that clients know it by. A port that is bound to another address is tried there too.
void add_monitors(const std::string& listener, const std::string& host,
                  std::vector<kafka::Endpoint>& monitors) {
  const auto bound = kafka::parse_endpoints(listener.starts_with(':') ? "0.0.0.0" + listener : listener);
  if (!bound) return;
  const kafka::Endpoint& at = bound->front();
  if (at.host != host && at.host != "0.0.0.0" && at.host != "::") monitors.push_back(at);
  monitors.push_back({host, at.port});
}

}  // namespace

aio::Task<> Look::reach(std::vector<kafka::Endpoint> bootstrap) {
  std::vector<Link> links(bootstrap.size());
  facts_.bootstrap.resize(bootstrap.size());
  // A Service may pass a connection to the one broker that hangs.
  constexpr int kAttempts = 3;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    Tasks tasks;
    for (std::size_t i = 0; i < links.size(); ++i)
      tasks.push_back(connect(bootstrap[i], links[i], facts_.bootstrap[i]));
    co_await all(std::move(tasks));
    if (std::ranges::any_of(links, [](const Link& link) { return link != nullptr; }) ||
        std::ranges::count(facts_.bootstrap, Contact::kSilent, &Contact::outcome) == 0)
      break;
    for (Contact& contact : facts_.bootstrap) {
      if (attempt + 1 < kAttempts) contact = {};
    }
  }
  for (std::size_t i = 0; i < links.size() && !facts_.is_reached; ++i) {
    if (!links[i]) continue;
    guide_ = links[i];
    Contact& contact = facts_.bootstrap[i];
    co_await list_brokers();
    if (facts_.is_reached) break;
    // A port that wants a login tells its versions to anybody, and nothing else.
    contact.outcome = facts_.cluster_id.empty() ? Contact::kOtherProtocol : Contact::kOtherNode;
    contact.error = facts_.cluster_id.empty() ? contact.address +
                                                    " responded to ApiVersions but returned no cluster "
                                                    "metadata; the listener may require SASL authentication"
                                              : fmt::format("{} belongs to another cluster (cluster ID {})",
                                                            contact.address, facts_.cluster_id);
    facts_.cluster_id.clear();
    std::erase_if(facts_.unseen, [](const auto& unseen) { return unseen.what == "brokers"; });
  }
  if (facts_.is_reached) co_return;
  miss("partitions, consumer groups and transactions",
       facts_.bootstrap.empty() ? "no broker address is known" : facts_.bootstrap.front().error);
}

aio::Task<> Look::list_brokers() {
  kafka::DescribeClusterRequest request;
  request.include_fenced_brokers =
      guide_->common_version(request.kApiKey, 2, request.kHighestVersion).has_value();
  const auto cluster = co_await ask(guide_, std::move(request), "brokers");
  if (!cluster) co_return;
  facts_.cluster_id = cluster->cluster_id;
  if (facts_.resource && !facts_.resource->cluster_id.empty() &&
      facts_.resource->cluster_id != cluster->cluster_id)
    co_return;
  facts_.is_reached = true;
  for (auto& [id, broker] : facts_.brokers) broker.is_fenced = true;
  for (const auto& broker : cluster->brokers) {
    facts_.brokers[broker.broker_id].is_fenced = broker.is_fenced;
    nodes_[broker.broker_id].endpoint = {broker.host, static_cast<std::uint16_t>(broker.port)};
  }
}

aio::Task<> Look::meet_brokers() {
  Tasks tasks;
  tasks.push_back(ask_quorum(guide_->endpoint()));
  for (std::size_t asked = 1; const auto& [id, node] : nodes_) {
    tasks.push_back(meet_broker(id));
    if (!facts_.brokers[id].is_fenced && node.endpoint != guide_->endpoint() && asked++ < kAskedForQuorumMax)
      tasks.push_back(ask_quorum(node.endpoint));
  }
  co_await all(std::move(tasks));
  // That may have taken seconds, and the guide be another one.
  co_await list_brokers();
  for (const auto& [id, node] : nodes_) {
    if (node.link || facts_.brokers[id].is_fenced) continue;
    has_all_coordinators_ = false;
    miss(fmt::format("the disks, consumer groups and transactions of broker {}", id),
         "the broker is not responding");
  }
}

aio::Task<> Look::meet_broker(std::int32_t id) {
  Node& node = nodes_[id];
  co_await connect(node.endpoint, node.link, facts_.brokers[id].contact);
  if (node.link) co_await read_broker_configs(id);
}

aio::Task<> Look::read_broker_configs(std::int32_t id) {
  Node& node = nodes_[id];
  BrokerFacts& broker = facts_.brokers[id];
  const auto tell_other = [&](std::string who) {
    broker.contact = {broker.contact.address, Contact::kOtherNode,
                      fmt::format("Found {} listening at {}", who, broker.contact.address)};
    node.link.reset();
  };
  const std::string what = "broker configs, which are needed to find the metrics port";
  const auto cluster = co_await ask(node.link, kafka::DescribeClusterRequest{}, what);
  if (cluster && cluster->cluster_id != facts_.cluster_id)
    co_return tell_other("a broker of cluster " + cluster->cluster_id);
  const view::ConfigQuery query{
      view::ConfigOwner::kBroker,
      {std::to_string(id)},
      {"process.roles", "controller.quorum.bootstrap.servers", "controller.quorum.voters",
       "leader.replication.throttled.rate", "follower.replication.throttled.rate", "penstock.admin.listener",
       "penstock.monitor.listener", "penstock.restore.required", "penstock.restore.running",
       "penstock.restore.completed", "auto.leader.rebalance.enable"}};
  auto answer = co_await ask(node.link, view::configs_request(query), what);
  if (!answer) co_return;
  const view::Configs configs = view::to_configs(query, std::move(*answer)).front();
  // A broker describes only its own configs.
  if (configs.code == ErrorCode::kInvalidRequest) co_return tell_other("another broker");
  if (is_refused(what, kafka::to_wire(configs.code))) co_return;
  for (const view::Config& config : configs.configs)
    broker.config_sources[config.name] = static_cast<std::int8_t>(config.source);
  broker.is_controller = configs.text("process.roles").contains("controller");
  broker.elects_leaders = !base::is_same_config_value(configs.text("auto.leader.rebalance.enable"), "false");
  broker.leader_rate = rate_of(configs.number("leader.replication.throttled.rate"));
  broker.follower_rate = rate_of(configs.number("follower.replication.throttled.rate"));
  const std::string restoring = configs.text("penstock.restore.running");
  broker.restoring_backup = restoring.substr(0, restoring.find('/'));
  broker.requires_restore = configs.text("penstock.restore.required") == "true" &&
                            configs.text("penstock.restore.completed").empty();
  const std::string voters = configs.text("controller.quorum.voters");
  facts_.quorum.addresses = voters.empty() ? configs.text("controller.quorum.bootstrap.servers") : voters;
  const std::string monitor = configs.text("penstock.monitor.listener");
  add_monitors(monitor.empty() ? configs.text("penstock.admin.listener") : monitor, node.endpoint.host,
               node.monitors);
}

// On a connection of its own: without a controller the broker waits, and answers nothing else meanwhile.
aio::Task<> Look::ask_quorum(kafka::Endpoint endpoint) {
  Link link;
  Contact contact;
  co_await connect(std::move(endpoint), link, contact);
  if (!link) co_return;
  const auto answer = co_await link->call(view::quorum_request(), deadline());
  QuorumFacts& quorum = facts_.quorum;
  if (quorum.state == QuorumFacts::kLed) co_return;
  const auto led = answer ? view::to_quorum(*answer) : base::fail(answer.error());
  if (!led && led.error().code() == (answer ? base::Errc::kUnavailable : base::Errc::kTimedOut)) {
    quorum.state = QuorumFacts::kWithoutLeader;
    quorum.error = fmt::format("{} did not return a quorum leader: {}", contact.address,
                               answer ? led.error().what() : "the request timed out");
    co_return;
  }
  if (!led && led.error().code() == base::Errc::kPermissionDenied)
    is_refused(diagnosis::kQuorumCheck, kafka::to_wire(ErrorCode::kClusterAuthorizationFailed));
  if (!led) co_return miss(diagnosis::kQuorumCheck, led.error().what());
  quorum.state = QuorumFacts::kLed;
  quorum.leader = led->leader;
  guide_ = link;
  for (const view::QuorumNode& node : led->nodes) {
    const std::int64_t ago_ms = led->silence_ms_of(node).value_or(-1);
    if (node.is_voter) quorum.voters[node.id] = ago_ms;
    const auto broker = facts_.brokers.find(node.id);
    if (broker != facts_.brokers.end() && ago_ms >= 0 &&
        (broker->second.heard_ago_ms < 0 || ago_ms < broker->second.heard_ago_ms))
      broker->second.heard_ago_ms = ago_ms;
  }
}

aio::Task<> Look::read_metrics() {
  if (facts_.resource) {
    for (const auto& [id, pod] : facts_.resource->pods) {
      facts_.brokers.try_emplace(id);
      if (!pod.ip.empty() && pod.metrics_port > 0)
        nodes_[id].monitors = {{pod.ip, static_cast<std::uint16_t>(pod.metrics_port)}};
    }
  }
  Tasks tasks;
  for (const auto& [id, node] : nodes_) tasks.push_back(read_metrics_of(id));
  return all(std::move(tasks));
}

aio::Task<> Look::read_metrics_of(std::int32_t id) {
  Node& node = nodes_[id];
  const std::string cluster_id = facts_.is_reached ? facts_.cluster_id : facts_.resource->cluster_id;
  std::string why = "no Penstock metrics port is known for it";
  for (const kafka::Endpoint& monitor : std::exchange(node.monitors, {})) {
    const std::int64_t asked_ms = reactor_.wall_ms();
    const auto text = co_await scrape(monitor, "node");
    why = text ? "another node is listening at " + monitor.to_string() : text.error().what();
    if (!text) continue;
    diagnosis::Gauges gauges = diagnosis::read_gauges(*text, asked_ms, reactor_.wall_ms());
    if (gauges.node_id != id || gauges.cluster_id != cluster_id) continue;
    // These parts wait for every reactor, so a broker that hangs must not lose the first part with them.
    if (node.link) {
      const auto requests = co_await scrape(monitor, "requests");
      gauges.reactors_read_ms = reactor_.wall_ms();
      if (requests) gauges.reactor_cpu_seconds = diagnosis::read_gauges(*requests, 0, 0).reactor_cpu_seconds;
      if (!requests) miss("CPU saturation", fmt::format("broker {}: {}", id, requests.error().what()));
    }
    if (node.link && facts_.brokers.size() > 1) {
      const auto topics = co_await scrape(monitor, "topics");
      if (topics) gauges.acks_one_batches = diagnosis::read_gauges(*topics, 0, 0).acks_one_batches;
      if (!topics) miss("producers with acks=1", fmt::format("broker {}: {}", id, topics.error().what()));
    }
    facts_.brokers[id].gauges = std::move(gauges);
    node.monitors = {monitor};
    co_return;
  }
  const auto* pod = facts_.pod(id);
  if (node.link || (pod != nullptr && pod->is_ready))
    miss(kMetrics, fmt::format("unavailable for broker {} and possibly others: {}", id, why));
}

aio::Task<base::Result<std::string>> Look::scrape(kafka::Endpoint monitor, std::string part) {
  if (is_over_) co_return base::fail(base::Errc::kCancelled, "the check has ended");
  net::HttpUrl url{false, monitor.host, monitor.port, monitor.to_string(), "/metrics?parts=" + part};
  co_return co_await net::http_get(reactor_, plain_, std::move(url), deadline(), options_.metrics_bytes_max);
}

}  // namespace penstock::examination
