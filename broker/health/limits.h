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
  base::Duration session{};
  // After this time without the voters, a leader waits for its ISR. It cannot be replaced earlier.
  base::Duration lease{};
};

// REQUIRES: the values in `broker_configs` have been validated, as those of BrokerConfigView are.
Limits limits_of(const base::Properties& broker_configs);

}  // namespace penstock::health
