// Who is at the other end of a connection, how we know, and until when.
//
// The connection owns it and lends it to its sink with each request.
// Threads: the connection's reactor.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "broker/net/sender_speed.h"
#include "broker/security/login/mechanisms.h"
#include "kafka/client_software.h"

namespace penstock::net {

struct Session {
  std::uint64_t id = 0;
  std::string peer_host;
  std::string listener_name;

  std::string principal;                  // "User:alice"; empty until it is known.
  std::string mechanism;                  // Of SASL, once the client has chosen one.
  std::optional<base::MonoTime> expires;  // After it nothing is served but a new login.
  bool has_been_served = false;           // From then on the principal stays the same.
  // After SASL authentication, this is the time of the user's last revocation before it, or 0.
  std::optional<std::int64_t> last_revocation_s{};

  security::SaslExchange exchange;  // While it logs in.
  bool is_exchange_bare = false;    // Its messages come without a request around them.

  // While a quota of time applies: how long the reactor has worked for it since the sink last took that away.
  std::optional<base::Duration> busy;

  kafka::ClientSoftware software = kafka::ClientSoftware::kOther;
  base::MonoTime refresh_prompted_at = base::MonoTime::min();  // See handlers::RefreshPrompts.
  // This is a handlers::ImplicitSession, or null. It is released when the connection closes.
  std::shared_ptr<void> implicit_session{};
  std::shared_ptr<void> place{};  // This is a traffic::ClientPlace, or null.

  bool is_classified = false;  // A request has shown whether the client is a node of the cluster.
  // While this is set, the connection counts against the limit for nodes instead of that for clients.
  std::shared_ptr<const void> node_place;

  // A disconnect would lose or duplicate records of a marked partition, whose leader is not replaced on
  // suspicion. Produce therefore sets until when this connection is spared, and the connection sets the flag.
  std::optional<base::MonoTime> spared_until{};
  bool is_spared = false;

  SenderSpeed speed{};

  std::size_t lane = 0;  // Which of its listener's reactors has it.
  // Set once a request has left state on that reactor, such as a callback on the `disconnected` token.
  bool is_pinned = false;
};

}  // namespace penstock::net
