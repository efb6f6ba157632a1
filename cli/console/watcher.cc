#include "cli/console/watcher.h"

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "base/net/http_client.h"
#include "kafka/client/asking.h"
#include "operator/resources/cluster/security.h"
#include "operator/resources/desired/desired.h"

namespace penstock::console {

using aio::Task;

namespace {

constexpr auto kPause = base::seconds(2);
constexpr auto kPauseUnattended = base::seconds(10);
constexpr auto kAttention = base::seconds(30);
// Whatever else listens at those ports of another kind of broker is not asked more often.
constexpr auto kSearchPause = base::seconds(30);
constexpr auto kScrapeTime = base::seconds(3);
constexpr std::size_t kScrapeBytesMax = 16 << 20;
constexpr const char* kTarget = "/metrics?parts=node,requests,topics,groups";

}  // namespace

Watcher::Watcher(aio::Reactor& reactor, aio::Transport& sockets, Sessions& sessions, MetricsAddresses given)
    : reactor_(reactor),
      sockets_(sockets),
      sessions_(sessions),
      given_(std::move(given)),
      since_ms_(reactor.wall_ms()) {}

void Watcher::start() { aio::spawn(gate_, "watcher", run()); }

Task<> Watcher::stop() {
  reactor_.post([dozing = dozing_]() mutable { dozing.cancel(); });
  co_await gate_.close();
}

void Watcher::attend() {
  const bool was_alone = std::exchange(attended_until_, reactor_.now() + kAttention) < reactor_.now();
  if (was_alone) reactor_.post([dozing = dozing_]() mutable { dozing.cancel(); });
}

Task<> Watcher::run() {
  while (!gate_.is_closed()) {
    co_await look_once();
    if (gate_.is_closed()) break;
    dozing_ = {};
    (void)co_await aio::sleep_for(reactor_, kPause);
    if (reactor_.now() > attended_until_ && !gate_.is_closed())
      (void)co_await aio::sleep_for(reactor_, kPauseUnattended - kPause, dozing_.token());
  }
}

Task<> Watcher::look_once() {
  Look look;
  if (const auto session = sessions_.latest()) {
    const bool may_describe = co_await session->may_describe(reactor_.now());
    const auto cluster = co_await view::read_cluster(
        session->admin,
        {.topics = std::vector<std::string>(), .with_contact = true, .with_quorum = may_describe});
    look.is_silent = !cluster && view::is_silence(cluster.error());
    if (cluster) {
      aim_at(*cluster);
      for (const view::Broker& broker : cluster->brokers) look.is_up[broker.id] = !broker.is_down();
      if (cluster->quorum && cluster->quorum->leader >= 0) look.controller = cluster->quorum->leader;
    }
  }
  look.at_ms = reactor_.wall_ms();
  std::vector<Task<>> scrapes;
  for (auto& [id, target] : targets_) scrapes.push_back(scrape(id, target, look));
  co_await view::all_of(std::move(scrapes));
  trouble_.clear();
  for (const auto& [id, is_up] : look.is_up) {
    if (is_up && !look.readings.contains(id) && trouble_.empty())
      trouble_ = fmt::format("broker {}: {}", id, targets_[id].trouble);
  }
  history_.add(std::move(look));
}

void Watcher::aim_at(const view::Cluster& cluster) {
  cluster_id_ = cluster.id;
  std::erase_if(targets_, [&](const auto& one) { return cluster.broker(one.first) == nullptr; });
  for (const view::Broker& broker : cluster.brokers) {
    Target& target = targets_[broker.id];
    target.candidates = {{broker.host, resources::kMonitorPort}, {broker.host, resources::kAdminPort}};
    if (given_.contains(broker.id)) target.candidates = {given_.at(broker.id)};
    if (broker.is_fenced) target.searches_at = {};  // It is looked for as soon as it is back.
  }
}

Task<> Watcher::scrape(std::int32_t id, Target& target, Look& look) {
  std::vector<kafka::Endpoint> addresses;
  if (target.found) addresses.push_back(*target.found);
  if (reactor_.now() >= target.searches_at) {
    target.searches_at = reactor_.now() + kSearchPause;
    for (const kafka::Endpoint& one : target.candidates) {
      if (one != target.found) addresses.push_back(one);
    }
  }
  const base::MonoTime deadline = reactor_.now() + kScrapeTime;
  for (const kafka::Endpoint& at : addresses) {
    const net::HttpUrl url{false, at.host, at.port, at.to_string(), kTarget};
    // A firewall that is silent at one address leaves time for the other.
    const auto text = co_await net::http_get(
        reactor_, sockets_, url, std::max(deadline, reactor_.now() + kScrapeTime / 3), kScrapeBytesMax);
    Reading reading = read_metrics(text ? *text : std::string_view());
    // Behind a forwarded port, the same host may well have another cluster's broker.
    if (text && reading.cluster_id == cluster_id_ && reading.node_id == std::to_string(id)) {
      target.found = at;
      look.readings[id] = std::move(reading);
      co_return;
    }
    target.trouble =
        text ? "the metrics at " + at.to_string() + " do not belong to this broker" : text.error().what();
  }
}

}  // namespace penstock::console
