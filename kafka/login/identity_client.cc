#include "kafka/login/identity_client.h"

#include <utility>

#include "kafka/login/https_transport.h"

namespace penstock::kafka {

IdentityClient::IdentityClient(aio::Reactor& reactor, aio::Transport& sockets, base::Random& random,
                               const HttpsSettings& https, Fetch fetch)
    : environment_{reactor, sockets,
                   std::make_shared<HttpsTransport>(reactor, sockets, random, https.tls, https.proxies),
                   disk_, random},
      cache_(reactor, base::Logger("sasl"),
             [this, fetch = std::move(fetch)](const aio::CancelToken&) { return fetch(environment_); }) {}

aio::Task<base::Result<identity::Credentials>> IdentityClient::get() {
  using enum base::Errc;
  if (failure_ && environment_.reactor.now() < retry_at_) co_return base::fail(*failure_);
  auto credentials = co_await cache_.get(aio::CancelToken());
  if (credentials) co_return credentials;
  const base::Errc code = credentials.error().code();
  const bool is_transient = code == kUnavailable || code == kTimedOut || code == kLimitExceeded;
  failure_.emplace(is_transient ? kUnavailable : kPermissionDenied, credentials.error().what());
  retry_at_ = environment_.reactor.now() + base::seconds(1);
  co_return base::fail(*failure_);
}

}  // namespace penstock::kafka
