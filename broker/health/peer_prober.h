// Tests whether other brokers respond on their inter-broker listener, with a new connection for each probe.
//
// Threads: It belongs to the health reactor. Lifetime: Call stop() before it is destroyed.
// Bounds: It has at most one probe in flight for each suspect and each departure, for up to a second.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/aio/transport.h"
#include "broker/health/demotion.h"
#include "broker/health/report.h"
#include "kafka/client/endpoint.h"

namespace penstock::health {

class PeerProber {
 public:
  struct Parts {
    aio::Reactor& reactor;
    aio::Transport& transport;
    kafka::NodeId self;
    // This is called when a probe succeeds after one has failed.
    std::function<void(kafka::NodeId)> on_reached_again;
    // This is called when a broker has lost its leaderships, and neither responds nor refuses connections.
    std::function<void(kafka::NodeId)> on_silent_departure;
  };
  struct Peer {
    kafka::Endpoint endpoint{};
    bool is_fenced = false;
    std::optional<Cause> demotion{};
    friend bool operator==(const Peer&, const Peer&) = default;
  };
  using Peers = std::map<kafka::NodeId, Peer>;

  explicit PeerProber(Parts parts) : parts_(std::move(parts)) {}

  // Probes each broker that has been fenced, or demoted as silent, since the last call.
  void set_peers(Peers peers);
  // Probes `suspects` and the brokers that are demoted as unreachable, and adds their latest results to the
  // report.
  void probe(BrokerIds suspects, Report& report);
  aio::Task<> stop() { co_await gate_.close(); }

 private:
  aio::Task<base::Result<>> connect(kafka::Endpoint endpoint, base::Duration timeout);
  aio::Task<> probe_suspect(kafka::NodeId broker, kafka::Endpoint endpoint);
  aio::Task<> probe_departed(kafka::NodeId broker, kafka::Endpoint endpoint);

  const Parts parts_;
  Peers peers_;
  std::map<kafka::NodeId, bool> is_reached_;
  BrokerIds probed_suspects_;
  BrokerIds probed_departures_;
  aio::Gate gate_;
};

}  // namespace penstock::health
