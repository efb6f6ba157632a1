// Keeps the next run of a schedule in a resource's status.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "operator/kube/object/object.h"
#include "operator/resources/values/cron.h"

namespace penstock::reconcile {

struct NextRun {
  resources::CronSchedule schedule;
  std::optional<std::int64_t> due_ms;  // It is set if the recorded run is due.
};

// Updates the fields schedule, timeZone and nextScheduleTime of `record` if they do not fit the schedule. The
// caller advances nextScheduleTime when it has started a run. ERRORS: those of CronSchedule::parse().
base::Result<NextRun> track_next_run(const std::string& schedule, const std::string& time_zone,
                                     kube::Json& record, std::int64_t wall_ms);

}  // namespace penstock::reconcile
