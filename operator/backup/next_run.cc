#include "operator/backup/next_run.h"

#include <nlohmann/json.hpp>

#include "operator/kube/object/rfc3339.h"

namespace penstock::reconcile {

base::Result<NextRun> track_next_run(const std::string& schedule, const std::string& time_zone,
                                     kube::Json& record, std::int64_t wall_ms) {
  const auto parsed = resources::CronSchedule::parse(schedule, time_zone);
  if (!parsed) {
    record.erase("nextScheduleTime");
    return base::fail(parsed.error());
  }
  const auto next_ms = kube::parse_rfc3339(kube::text_at(record, "/nextScheduleTime"));
  // A clock that was ahead may have put the next run too far into the future.
  if (!next_ms || *next_ms > parsed->next_after(wall_ms) || record["schedule"] != schedule ||
      record["timeZone"] != time_zone) {
    record["schedule"] = schedule;
    record["timeZone"] = time_zone;
    record["nextScheduleTime"] = kube::rfc3339(parsed->next_after(wall_ms));
    return NextRun{*parsed, std::nullopt};
  }
  return NextRun{*parsed, wall_ms >= *next_ms ? next_ms : std::nullopt};
}

}  // namespace penstock::reconcile
