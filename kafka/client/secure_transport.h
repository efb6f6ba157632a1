// A transport whose streams are encrypted and logged in before anybody gets them.
//
// If the broker limits the session (connections.max.reauth.ms), the stream is a SessionStream, whose
// connection a Link replaces in time. Threads: one reactor. Lifetime: what it is given outlives it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/aio/reactor.h"
#include "base/aio/transport.h"
#include "base/random.h"
#include "kafka/client/token_source.h"
#include "kafka/sasl/login.h"
#include "kafka/tls/context.h"

namespace penstock::kafka {

struct ClientSecurity {
  std::shared_ptr<const TlsContext> tls;  // Null: plain.
  bool checks_host = true;
  std::optional<SaslLogin> login;
  TokenProvider tokens{};  // If this is set, it supplies the password of `login` for each connection.
};

// From security.protocol, ssl.* and sasl.* as Kafka's Java clients have them. Blocks.
// ERRORS: kInvalidArgument, kUnsupported and those of reading, naming the config.
base::Result<ClientSecurity> client_security(const base::Properties& properties, base::Disk& disk);
// Reads only the TLS settings. kafka/login adds the mechanisms that need tokens.
base::Result<ClientSecurity> client_tls(const base::Properties& properties, base::Disk& disk);

class SecureTransport final : public aio::Transport {
 public:
  // Asked for each connection, so keys may change. The token provider must stay the same.
  using Choose = std::function<ClientSecurity(const std::string& host)>;

  SecureTransport(aio::Reactor& reactor, aio::Transport& inner, base::Random& random, Choose choose)
      : reactor_(reactor), inner_(inner), random_(random), choose_(std::move(choose)) {}

  // The time that it takes to get a token extends the deadline, so that a silent identity service does not
  // prevent the use of a cached token.
  // ERRORS: also kPermissionDenied when one side does not accept the other. In TLS 1.3 a server tells of a
  // certificate that it refuses only later: then it is the error of the first read.
  aio::Task<base::Result<std::unique_ptr<aio::Stream>>> connect(std::string host, std::uint16_t port,
                                                                base::MonoTime deadline) override;

 private:
  aio::Task<base::Result<std::unique_ptr<aio::Stream>>> open(const ClientSecurity& security,
                                                             const std::string& host, std::uint16_t port,
                                                             base::MonoTime deadline);

  aio::Reactor& reactor_;
  aio::Transport& inner_;
  base::Random& random_;
  const Choose choose_;
  std::unique_ptr<TokenSource> tokens_;  // The first connection that needs a token creates this.
};

}  // namespace penstock::kafka
