// Limits on clients that come from server.properties; the quotas themselves are in the metadata.
//
// Threads: loaded once, then read by any.
#pragma once

#include <cstdint>
#include <string>

#include "base/clock.h"
#include "base/config.h"

namespace penstock::security {

struct QuotaConfig final : base::ConfigSection {
  template <typename T>
  using Key = base::Key<T>;
  static constexpr base::Update kAtStart = base::Update::kReadOnly;

  Key<std::int32_t> windows{this,
                            "quota.window.num",
                            11,
                            {.min = 1},
                            kAtStart,
                            "The number of client quota windows. An idle client may use the quota of all "
                            "windows but one in a single burst."};
  Key<std::int32_t> window_seconds{this,
                                   "quota.window.size.seconds",
                                   1,
                                   {.min = 1},
                                   kAtStart,
                                   "The length of each client quota window. It is also the maximum throttle "
                                   "time for exceeding request_percentage."};
  Key<std::int32_t> connection_rate_max{
      this,
      "max.connection.creation.rate",
      INT32_MAX,
      {.min = 0},
      base::Update::kClusterWide,
      "The maximum number of new client connections per second. Further connections are delayed."};
  Key<std::int32_t> per_address_max{
      this,       "max.connections.per.ip",   INT32_MAX,
      {.min = 0}, base::Update::kClusterWide, "The maximum number of connections from one IP address."};
  Key<std::string> per_address_overrides{this,
                                         "max.connections.per.ip.overrides",
                                         "",
                                         {},
                                         base::Update::kClusterWide,
                                         "Overrides of max.connections.per.ip, as a comma-separated list of "
                                         "ADDRESS:COUNT. Host names are not supported."};
};

}  // namespace penstock::security
