// The timeout and the retries of requests to an object store or an identity service.
//
// Threads: a value.
#pragma once

#include "base/aio/backoff.h"
#include "base/random.h"

namespace penstock::rest {

struct RetryPolicy {
  base::Duration timeout = base::seconds(30);  // It applies to each attempt.
  int attempts_max = 1;
  base::Duration backoff{};

  // Returns between half and all of a limit that doubles with each attempt, up to 20 seconds.
  base::Duration delay(base::Random& random, int attempts) const {
    const base::Duration limit = aio::Backoff(backoff, base::seconds(20)).after(attempts - 1);
    return limit / 2 + base::Duration(random.below(static_cast<std::uint64_t>(limit.count() / 2 + 1)));
  }
};

}  // namespace penstock::rest
