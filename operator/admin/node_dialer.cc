#include "operator/admin/node_dialer.h"

#include <nlohmann/json.hpp>

#include "kafka/client/secure_transport.h"
#include "operator/pki/secrets.h"
#include "operator/resources/cluster/security.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using base::Result;
using Connected = aio::Task<Result<std::unique_ptr<aio::Stream>>>;

Result<std::shared_ptr<const kafka::TlsContext>> context_of(const kube::Json& secret) {
  const auto phase = resources::phase_named(pki::entry_of(secret, resources::kPhaseEntry));
  if (phase && *phase < resources::NodeTls::kDial) return nullptr;
  const pki::KeyPair pair = pki::pair_of(secret);
  kafka::SslConfig config;
  TRY(config.load({{"ssl.keystore.type", "PEM"},
                   {"ssl.keystore.key", pair.key},
                   {"ssl.keystore.certificate.chain", pair.certificate},
                   {"ssl.truststore.type", "PEM"},
                   {"ssl.truststore.certificates", pki::entry_of(secret, pki::kTrustedEntry)}}));
  return kafka::TlsContext::for_client(config, {});
}

class ClusterTransport final : public aio::Transport {
 public:
  ClusterTransport(NodeDialer& dialer, std::string key) : dialer_(dialer), key_(std::move(key)) {}
  Connected connect(std::string host, std::uint16_t port, base::MonoTime deadline) override {
    return dialer_.connect(key_, std::move(host), port, deadline);
  }

 private:
  NodeDialer& dialer_;
  const std::string key_;
};

}  // namespace

aio::Task<Result<NodeDialer::Keys>> NodeDialer::keys_of(const std::string& cluster_key) {
  if (const auto known = known_.find(cluster_key); known != known_.end()) {
    if (reactor_.now() - known->second.read_at < kFreshFor) co_return known->second.keys;
    known->second.read_at = reactor_.now();  // Who comes meanwhile does not ask too.
  }
  const std::size_t slash = cluster_key.find('/');
  const auto secret = co_await kube_.get(kube::kSecretKind, cluster_key.substr(0, slash),
                                         resources::node_keys_name(cluster_key.substr(slash + 1)));
  const Result<Keys> keys = secret ? context_of(*secret) : base::fail(secret.error());
  if (keys) known_[cluster_key] = {*keys, reactor_.now()};
  if (known_.contains(cluster_key)) co_return known_[cluster_key].keys;
  // The doctor reports a connection error that contains "TLS" or "certificate" as a fault of the listener.
  co_return base::fail(Errc::kUnavailable, "failed to load the node credentials of KafkaCluster " +
                                               cluster_key + ": " + keys.error().what());
}

Connected NodeDialer::connect(std::string cluster_key, std::string host, std::uint16_t port,
                              base::MonoTime deadline) {
  CO_TRY_ASSIGN(const Keys keys, co_await keys_of(cluster_key));
  // Pods are dialled by their addresses, which no certificate has. The authority signs these nodes alone.
  kafka::SecureTransport secure(reactor_, transport_, random_, [&keys](const std::string&) {
    return kafka::ClientSecurity{.tls = keys, .checks_host = false};
  });
  auto stream = co_await secure.connect(std::move(host), port, deadline);
  // Its keys are on their way, or another pod has the address by now: the next node may answer.
  if (!stream && stream.error().code() == Errc::kPermissionDenied)
    co_return base::fail(Errc::kUnavailable, stream.error().what());
  co_return std::move(stream);
}

std::unique_ptr<aio::Transport> NodeDialer::transport_of(std::string cluster_key) {
  return std::make_unique<ClusterTransport>(*this, std::move(cluster_key));
}

}  // namespace penstock::reconcile
