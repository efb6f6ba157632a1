// Looks at the cluster again and again, so that plots and timeline have a past when somebody opens them.
//
// It has no login of its own: who the brokers are, it asks as whoever called last; their metrics it reads
// also while nobody is logged in. What it has seen is everybody's, so calls.cc shows each only their part.
// Threads:  one reactor.
// Lifetime: what it is given outlives it; stop() before destruction.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/aio/cancel.h"
#include "cli/console/history.h"
#include "cli/console/sessions.h"
#include "kafka/client/cluster.h"

namespace penstock::console {

// Where a broker's metrics are, by its id. Of the others, the monitor and the admin port of their hosts are
// tried.
using MetricsAddresses = std::map<std::int32_t, kafka::Endpoint>;

class Watcher {
 public:
  Watcher(aio::Reactor& reactor, aio::Transport& sockets, Sessions& sessions, MetricsAddresses given);

  void start();
  aio::Task<> stop();
  // Somebody has the page open: it looks more often for a while.
  void attend();

  const History& history() const { return history_; }
  std::int64_t since_ms() const { return since_ms_; }
  // Which broker that is up gives no metrics, and why; empty when all do.
  const std::string& trouble() const { return trouble_; }

 private:
  struct Target {
    std::vector<kafka::Endpoint> candidates;
    std::optional<kafka::Endpoint> found;
    base::MonoTime searches_at{};
    std::string trouble;
  };

  aio::Task<> run();
  aio::Task<> look_once();
  void aim_at(const view::Cluster& cluster);
  aio::Task<> scrape(std::int32_t id, Target& target, Look& look);

  aio::Reactor& reactor_;
  aio::Transport& sockets_;
  Sessions& sessions_;
  const MetricsAddresses given_;
  const std::int64_t since_ms_;
  std::string cluster_id_;
  std::map<std::int32_t, Target> targets_;
  std::string trouble_;
  History history_;
  base::MonoTime attended_until_{};
  aio::CancelSource dozing_;
  aio::Gate gate_;
};

}  // namespace penstock::console
