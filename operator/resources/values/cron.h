// A schedule in the syntax of a Kubernetes CronJob, in a time zone.
//
// A time that daylight saving repeats is due twice, as in a CronJob. A schedule that names a single hour is
// the exception, because a second daily backup would expire a day of history. A time that daylight saving
// skips is due when the clock changes, whereas a CronJob omits that run. Source:
// https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/#schedule-syntax Threads: values. The
// first use of a time zone reads its file from /usr/share/zoneinfo.
#pragma once

#include <bitset>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <absl/time/time.h>

#include "base/error.h"

namespace penstock::resources {

class CronSchedule {
 public:
  // ERRORS: kInvalidArgument naming the field, also for a schedule that is never due, such as February 30.
  static base::Result<CronSchedule> parse(const std::string& schedule, const std::string& time_zone);

  // Returns the first time after `wall_ms` at which the schedule is due.
  std::int64_t next_after(std::int64_t wall_ms) const { return search(wall_ms, 1).value_or(INT64_MAX); }
  // Returns the last time up to and including `wall_ms` at which it was due.
  std::int64_t last_until(std::int64_t wall_ms) const { return search(wall_ms, -1).value_or(0); }

  struct Field {
    std::bitset<60> values;
    bool is_wildcard = false;
  };

 private:
  bool is_due_on(absl::CivilDay day) const;
  std::vector<std::int64_t> times_on(absl::CivilDay day) const;
  std::optional<std::int64_t> search(std::int64_t wall_ms, int direction) const;

  Field minutes_, hours_, days_, months_, weekdays_;
  absl::TimeZone zone_;
};

}  // namespace penstock::resources
