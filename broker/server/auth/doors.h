// All ways into this node and from it to the others: what the composition needs of TLS and SASL.
//
// Lifetime: load(), open(), start(), stop(); it outlives the listeners and the transports.
// Threads: start() and stop() on the control reactor; guard() by one at a time.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/aio/gate.h"
#include "base/metrics.h"
#include "broker/net/listener.h"
#include "broker/security/standard_authorizer.h"
#include "broker/server/auth/door.h"
#include "broker/server/auth/node_tls.h"

namespace penstock::server {

class Doors {
 public:
  // ERRORS: naming listener and config, also for one that would protect something and has no listener to do
  // it on.
  base::Result<> load(const base::Properties& properties, const ServerConfig& config,
                      const Listeners& listeners, const std::vector<std::string>& controller_names);
  // Reads keys and certificates. Blocks.
  base::Result<> open(Environment& environment, security::ScramUsers users, security::AclSource acls);
  // From now on they are read again each second.
  void start();
  aio::Task<> stop();

  // Sets up TLS and the limits for strangers. What it returns takes the listener's requests in the place of
  // the router.
  net::RequestSink& guard(net::ListenerOptions& options, net::RequestSink& router);
  // One more port for nodes, with threads of its own. Null without penstock.nodes.tls.dir.
  std::shared_ptr<const net::TlsPort> nodes_port();

  enum class To { kBrokers, kControllers };
  std::unique_ptr<aio::Transport> transport(aio::Reactor& reactor, To to);

  // Returns null without penstock.nodes.tls.dir.
  const NodeTls* nodes() const { return nodes_.get(); }
  void write_metrics(base::Exposition& out) const;

 private:
  void warn_about_unused(const base::Properties& properties, const Listeners& listeners) const;
  base::Result<> refresh();
  aio::Task<> keep_fresh();

  std::map<std::string, std::unique_ptr<Door>> doors_;  // By listener.
  std::map<To, const Door*> dialled_;
  std::unique_ptr<NodeTls> nodes_;
  Environment* environment_ = nullptr;
  security::ScramUsers users_;
  security::AclSource acls_;
  std::vector<std::unique_ptr<net::RequestSink>> keepers_;
  std::vector<std::unique_ptr<aio::Transport>> beneath_;  // The plain ones under those that were given out.
  std::shared_ptr<base::MemoryBudget> strangers_memory_;
  aio::CancelSource stop_;
  aio::Gate gate_;
};

}  // namespace penstock::server
