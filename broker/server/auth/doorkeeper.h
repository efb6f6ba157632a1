// Stands before the router of one listener: learns who a client is, by its certificate or by SASL, and until
// then lets nothing through but ApiVersions. Whoever breaks the order of a login loses the connection.
//
// Threads: the connection's reactor. Lifetime: what it is given outlives it.
// Source: KIP-43 (handshake), KIP-152 (SaslAuthenticate), KIP-306 (delay), KIP-368 (logging in again).
#pragma once

#include <functional>
#include <optional>

#include "base/aio/slot_queue.h"
#include "base/random.h"
#include "broker/net/request_sink.h"
#include "broker/security/login/scram_passwords.h"
#include "broker/security/standard_authorizer.h"
#include "broker/server/auth/door.h"

namespace penstock::server {

class Doorkeeper final : public net::RequestSink {
 public:
  using Workers = std::function<void(aio::Reactor::Work)>;

  // `random` is the system's, which any thread may use. `workers` is required only if PLAIN uses the SCRAM
  // credentials. `acls` never returns null.
  Doorkeeper(const Door& door, const security::ScramUsers& users, security::AclSource acls,
             base::Random& random, net::RequestSink& router, Workers workers);

  base::Result<> greet(net::Session& session, const std::string& certificate) override;
  bool is_revoked(const net::Session& session) const override;
  bool is_pipelined(base::ByteSpan frame) const override { return router_.is_pipelined(frame); }
  bool is_of_node(base::ByteSpan frame) const override { return router_.is_of_node(frame); }
  base::Result<std::size_t> memory_to_reserve(base::ByteSpan frame) const override {
    return router_.memory_to_reserve(frame);
  }
  aio::Task<net::Response> handle(net::Session& session, aio::Reactor& reactor, aio::CancelToken disconnected,
                                  net::Frame frame) override;

 private:
  aio::Task<net::Response> log_in(net::Session& session, aio::Reactor& reactor, aio::CancelToken disconnected,
                                  net::Frame frame);
  net::Response shake_hands(net::Session& session, aio::Reactor& reactor, base::ByteSpan frame);
  aio::Task<net::Response> authenticate(net::Session& session, aio::Reactor& reactor,
                                        aio::CancelToken disconnected, base::ByteSpan frame);
  // Returns nothing if the password check was not admitted. Clients retry after a closed connection, but
  // not after an authentication error.
  aio::Task<std::optional<security::SaslStep>> step(net::Session& session, aio::Reactor& reactor,
                                                    aio::CancelToken disconnected, base::ByteSpan message);
  security::SaslStep apply_step(net::Session& session, aio::Reactor& reactor, security::SaslStep done);

  const Door& door_;
  const security::ScramUsers& users_;
  const security::AclSource acls_;
  base::Random& random_;
  net::RequestSink& router_;
  const Workers workers_;
  security::ScramPasswords passwords_{users_};
  aio::SlotQueue password_checks_;
};

}  // namespace penstock::server
