// The health report that every node sends to every voter. docs/adr/0032-health-reports.md explains the
// design.
//
// Threads: These are plain values.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/clock.h"
#include "base/saturating.h"
#include "kafka/ids.h"
#include "kafka/messages/api_versions_request.h"

namespace penstock::health {

// WriteLatencyMs is the mean since the previous report, or -1 if the node has written nothing.
using Report = kafka::ApiVersionsRequest::HealthReport;
using BrokerWait = kafka::ApiVersionsRequest::BrokerWait;

inline constexpr base::Duration kReportInterval = base::milliseconds(500);
// Reports omit shorter waits, so no timeout may be shorter than this.
inline constexpr base::Duration kReportedWaitMin = 2 * kReportInterval;

inline std::int32_t to_ms(base::Duration time) {
  return base::saturating_cast<std::int32_t>(std::chrono::duration_cast<base::milliseconds>(time).count());
}

}  // namespace penstock::health
