// The thresholds of config.h that are in effect.
//
// Threads: These are plain values and pure functions.
#pragma once

#include "base/clock.h"
#include "base/config.h"

namespace penstock::health {

struct Limits {
  base::Duration silence{};
  base::Duration stall{};
  base::Duration disk_wait{};
  base::Duration write_latency{};
  base::Duration probation{};
  // A leader stops acknowledging records after this time without its peers, before any of them can replace
  // it.
  base::Duration lease{};
};

// REQUIRES: the values in `broker_configs` have been validated, as those of BrokerConfigView are.
Limits limits_of(const base::Properties& broker_configs);

}  // namespace penstock::health
