#include "broker/health/limits.h"

#include <algorithm>
#include <cstdint>

#include "broker/health/config.h"
#include "broker/health/report.h"
#include "broker/metadata/config.h"

namespace penstock::health {

Limits limits_of(const base::Properties& broker_configs) {
  HealthConfig config;
  metadata::MetadataConfig kafka;
  (void)config.load(broker_configs);
  (void)kafka.load(broker_configs);
  // An explicit session timeout states how long a pause the user wants to tolerate.
  const std::int32_t tolerated_ms = kafka.session_timeout_ms.is_set() ? kafka.session_timeout_ms() : 0;
  const auto timeout = [tolerated_ms](const base::Key<std::int32_t>& key) {
    return base::milliseconds(key.is_set() ? key() : std::max(key(), tolerated_ms));
  };
  constexpr base::Duration kLeaseMin = 3 * kReportInterval;
  const base::Duration demotion =
      std::min(timeout(config.silence_timeout_ms), timeout(config.stall_timeout_ms));
  return {.silence = timeout(config.silence_timeout_ms),
          .stall = timeout(config.stall_timeout_ms),
          .disk_wait = timeout(config.disk_timeout_ms),
          .write_latency = base::milliseconds(config.slow_write_ms()),
          .probation = base::milliseconds(config.probation_ms()),
          .session = base::milliseconds(kafka.session_timeout_ms()),
          .lease = std::max(demotion - kReportInterval, kLeaseMin)};
}

}  // namespace penstock::health
