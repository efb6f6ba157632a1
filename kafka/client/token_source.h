// Supplies the tokens with which a client authenticates over SASL OAUTHBEARER. kafka/login implements it.
//
// Threads: a TokenSource belongs to one reactor. A TokenProvider may be called from any thread.
// Lifetime: the arguments of the provider outlive the source, which outlives its calls.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/aio/reactor.h"
#include "base/aio/transport.h"
#include "base/random.h"
#include "base/secret.h"

namespace penstock::kafka {

struct BearerToken {
  base::Secret value;
  std::optional<std::int64_t> expires_ms{};  // This is wall-clock time.
};

class TokenSource {
 public:
  // This limits a request to an identity service.
  static constexpr base::Duration kTimeout = base::seconds(5);

  virtual ~TokenSource() = default;

  // Returns a token for the broker at `host`.
  // ERRORS: kPermissionDenied, or kUnavailable if a retry may help. Both have the identity service's reason.
  virtual aio::Task<base::Result<BearerToken>> get(std::string host) = 0;
  // Reports that a broker has rejected the token, and returns the broker's reason without secrets. The code
  // is kLimitExceeded if the broker only limits the rate of new connections, and otherwise kPermissionDenied.
  virtual base::Error on_rejected(const base::Secret& token, std::string_view reason) = 0;
};

// `sockets` is plain TCP.
using TokenProvider = std::function<std::unique_ptr<TokenSource>(
    aio::Reactor& reactor, aio::Transport& sockets, base::Random& random)>;

}  // namespace penstock::kafka
