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
#include "kafka/messages/api_versions_response.h"

namespace penstock::health {

// WriteLatencyMs is the mean since the previous report, or -1 if the node has written nothing. BusyTopics is
// set only every few seconds, and an empty list leaves the previous one in effect.
using Report = kafka::ApiVersionsRequest::HealthReport;
using BrokerWait = kafka::ApiVersionsRequest::BrokerWait;
using Response = kafka::ApiVersionsResponse;
using Handover = Response::Handover;

inline constexpr base::Duration kReportInterval = base::milliseconds(500);
// Reports omit shorter waits, so no timeout may be shorter than this.
inline constexpr base::Duration kReportedWaitMin = 2 * kReportInterval;
// A leader that reports a handover as ready waits for the successor for at least this long.
inline constexpr base::Duration kHandoverPromise = base::seconds(10);
// A broker gives up its controlled shutdown after 30 s, and then its partitions would have no leader.
inline constexpr base::Duration kShutdownHandoverTimeout = base::seconds(27);

inline constexpr std::size_t kBusyTopicsMax = 1024;

inline std::int32_t to_ms(base::Duration time) {
  return base::saturating_cast<std::int32_t>(std::chrono::duration_cast<base::milliseconds>(time).count());
}

}  // namespace penstock::health
