// Caches credentials and refreshes them before they expire. One call at a time fetches. The others use the
// old credentials meanwhile, or wait for the fetch if there are none.
//
// Threads: one reactor.
// Lifetime: the reactor outlives it, and it outlives its calls.
#pragma once

#include <functional>
#include <list>
#include <optional>

#include "base/aio/completion.h"
#include "base/aio/reactor.h"
#include "base/objects/s3/credential_sources.h"

namespace penstock::objects::s3 {

class CredentialCache {
 public:
  using Fetch = std::function<aio::Task<StoreResult<Credentials>>(aio::CancelToken)>;

  CredentialCache(aio::Reactor& reactor, Fetch fetch) : reactor_(reactor), fetch_(std::move(fetch)) {}

  // If a refresh fails, this returns the old key until it expires. ERRORS: those of the fetch.
  aio::Task<StoreResult<AccessKey>> get(aio::CancelToken cancel);
  // Reports that the server rejected `key`, so that the next get() fetches. This has an effect at most every
  // 10 seconds, because a wrong role must not flood STS.
  void reject(const AccessKey& key);

 private:
  // An empty value tells a waiter to check the cache again.
  using Waiter = aio::Completion<std::optional<StoreError>>;

  bool is_usable() const;
  aio::Task<StoreResult<AccessKey>> refresh(aio::CancelToken cancel);

  aio::Reactor& reactor_;
  const Fetch fetch_;
  std::optional<Credentials> current_;
  base::MonoTime refresh_at_{};
  std::optional<base::MonoTime> rejected_at_;
  bool is_fetching_ = false;
  std::list<Waiter> waiters_;  // It has at most one entry for each call in progress.
};

}  // namespace penstock::objects::s3
