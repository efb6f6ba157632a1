// Connections to the nodes of a cluster as one of them: with their keys, and in TLS when they dial it.
//
// Their Secret is read when a connection is made, so no pass depends on another that has seen it. While the
// API server does not answer, what was read last counts.
// Bounds: an entry for each cluster, until it is forgotten. Threads: one reactor.
// Lifetime: what it is given outlives it, and it outlives its calls.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/aio/reactor.h"
#include "base/aio/transport.h"
#include "base/random.h"
#include "kafka/tls/context.h"
#include "operator/kube/client.h"

namespace penstock::reconcile {

class NodeDialer {
 public:
  // For so long what was read is not read again.
  static constexpr base::Duration kFreshFor = base::milliseconds(500);

  NodeDialer(aio::Reactor& reactor, aio::Transport& transport, base::Random& random, kube::KubeClient& kube)
      : reactor_(reactor), transport_(transport), random_(random), kube_(kube) {}

  // `cluster_key`: "NAMESPACE/NAME". ERRORS: kUnavailable, kTimedOut.
  aio::Task<base::Result<std::unique_ptr<aio::Stream>>> connect(std::string cluster_key, std::string host,
                                                                std::uint16_t port, base::MonoTime deadline);
  // The same for who takes a Transport.
  std::unique_ptr<aio::Transport> transport_of(std::string cluster_key);
  void forget(const std::string& cluster_key) { known_.erase(cluster_key); }

 private:
  using Keys = std::shared_ptr<const kafka::TlsContext>;  // Null: plain.
  struct Known {
    Keys keys;
    base::MonoTime read_at;
  };
  aio::Task<base::Result<Keys>> keys_of(const std::string& cluster_key);

  aio::Reactor& reactor_;
  aio::Transport& transport_;
  base::Random& random_;
  kube::KubeClient& kube_;
  std::map<std::string, Known> known_;
};

}  // namespace penstock::reconcile
