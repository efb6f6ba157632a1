// Calls an identity service for a TokenSource, and caches its credentials.
//
// Threads: one reactor. Lifetime: the references outlive it, and it outlives its calls.
// Bounds: after a failure, it returns the same error for a second without calling the service.
#pragma once

#include <functional>
#include <optional>

#include "base/identity/credential_cache.h"
#include "base/net/proxy_settings.h"
#include "base/rest/environment.h"
#include "kafka/client/secure_transport.h"

namespace penstock::kafka {

// This is how to reach a service whose URL starts with https.
struct HttpsSettings {
  ClientSecurity tls;
  net::ProxySettings proxies;
};

class IdentityClient {
 public:
  using Fetch = std::function<aio::Task<base::Result<identity::Credentials>>(const rest::Environment&)>;

  IdentityClient(aio::Reactor& reactor, aio::Transport& sockets, base::Random& random,
                 const HttpsSettings& https, Fetch fetch);

  // ERRORS: those of TokenSource::get().
  aio::Task<base::Result<identity::Credentials>> get();
  void reject(const identity::Credentials& credentials) { cache_.reject(credentials); }

 private:
  base::PosixDisk disk_;
  const rest::Environment environment_;
  identity::CredentialCache cache_;
  std::optional<base::Error> failure_;
  base::MonoTime retry_at_{};
};

}  // namespace penstock::kafka
