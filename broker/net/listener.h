// Accepts connections of one listener and spreads them over the reactors.
//
// Threads: start() and stop() on the reactor that accepts. A connection lives on one reactor at a time, and
// may move between requests (lane_affinity.h).
// Lifetime: stop() closes every connection and waits for the acknowledgement of each reactor.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "broker/net/acceptor.h"
#include "broker/net/connection.h"
#include "kafka/tls/serving/channel.h"

namespace penstock::net {

// What the limits on connections say to a new one.
struct Admission {
  std::shared_ptr<const void> place;  // Held while it lasts. Null: it is closed.
  base::Duration pause{};             // Before the next one is accepted.
};

struct ListenerOptions {
  std::string name;  // "PLAINTEXT"
  ConnectionLimits limits;
  // When there are so many, the next one takes the place of some that do nothing, if there are any. A quarter
  // more is let in to hear whether it is a node of the cluster: no crowd of clients keeps a follower out.
  std::size_t connections_max = 16'384;
  // A further limit of the same kind, which may change while the listener runs. It outlives the listener.
  const std::atomic<std::size_t>* dynamic_connections_max = nullptr;
  // If it is set, nodes count against neither limit. They have a quarter of connections_max, up to 4,096.
  bool is_shared_with_nodes = false;
  base::Duration idle_max = std::chrono::minutes(10);  // connections.max.idle.ms
  std::shared_ptr<ListenerMemory> memory;              // Of all requests; null: no bound.
  std::shared_ptr<const TlsPort> tls;                  // Null: plain.
  aio::Reactor* accepting = nullptr;  // This reactor accepts. If it is null, the first one does.
  // On the reactor that accepts. Null: everybody.
  std::function<Admission(const std::string& host, base::MonoTime now)> admit;
  // Where a reactor counts its requests; it outlives them. Null: nowhere.
  std::function<RequestTally*(const aio::Reactor&)> tally_of;
};

class Listener {
 public:
  // `reactors` is not empty. They and the sink outlive the listener.
  Listener(ListenerOptions options, std::unique_ptr<Acceptor> acceptor, std::vector<aio::Reactor*> reactors,
           RequestSink& sink);
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  // Binds the port. Connections wait in its backlog until accept(). ERRORS: those of Acceptor::listen.
  base::Result<> listen();
  // Starts serving connections. REQUIRES: listen() has succeeded.
  void accept();
  // Calls listen() and accept().
  base::Result<> start();
  aio::Task<> stop();
  // Ends the current connections. Any thread may call it, also while the reactors are blocked.
  void disconnect_all(bool keeps_spared);

  // The port that was bound, also when 0 was asked for.
  std::uint16_t port() const;
  const std::string& name() const;
  std::size_t connection_count() const;  // Any thread.

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace penstock::net
