// Caches credentials and refreshes them before they expire. One call at a time fetches. The others use the
// old credentials meanwhile, or wait for the fetch if there are none.
//
// A refresh is due 15 minutes before the expiration, but not before half of the lifetime or 10 seconds have
// passed. Credentials without an expiration are fetched again after a minute.
//
// Threads: one reactor.
// Lifetime: the reactor outlives it, and it outlives its calls.
#pragma once

#include <functional>
#include <list>
#include <optional>

#include "base/aio/cancel.h"
#include "base/aio/completion.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/error.h"
#include "base/identity/credentials.h"
#include "base/log.h"

namespace penstock::identity {

class CredentialCache {
 public:
  using Fetch = std::function<aio::Task<base::Result<Credentials>>(aio::CancelToken)>;

  // `log` reports a failed refresh.
  CredentialCache(aio::Reactor& reactor, base::Logger log, Fetch fetch)
      : reactor_(reactor), log_(log), fetch_(std::move(fetch)) {}

  // If a refresh fails, this returns the old credentials until they expire. ERRORS: those of the fetch.
  aio::Task<base::Result<Credentials>> get(aio::CancelToken cancel);
  // Reports that the server rejected the credentials, so that the next get() fetches. This has an effect at
  // most every 10 seconds, because a wrong role must not flood the identity service.
  void reject(const Credentials& rejected);

 private:
  // An empty value tells a waiter to check the cache again.
  using Waiter = aio::Completion<std::optional<base::Error>>;

  bool is_usable() const;
  aio::Task<base::Result<Credentials>> refresh(aio::CancelToken cancel);

  aio::Reactor& reactor_;
  const base::Logger log_;
  const Fetch fetch_;
  std::optional<Credentials> current_;
  base::MonoTime refresh_at_{};
  std::optional<base::MonoTime> rejected_at_;
  bool is_fetching_ = false;
  std::list<Waiter> waiters_;  // It has at most one entry for each call in progress.
};

}  // namespace penstock::identity
