#include "operator/resources/values/cron.h"

#include <gtest/gtest.h>

#include "operator/kube/object/rfc3339.h"

namespace penstock::resources::cron_test {
namespace {

std::string next(const char* schedule, const char* after, const char* zone = "UTC") {
  return kube::rfc3339(
      CronSchedule::parse(schedule, zone).value().next_after(kube::parse_rfc3339(after).value_or(0)));
}

TEST(Cron, FollowsTheSyntaxOfCronJob) {
  constexpr const char* kFriday = "2026-01-02T02:00:00Z";
  EXPECT_EQ(next("0 2 * * *", kFriday), "2026-01-03T02:00:00Z");
  EXPECT_EQ(next(" */15  * ? * * ", kFriday), "2026-01-02T02:15:00Z");
  EXPECT_EQ(next("50/5 1,3-4 * * *", kFriday), "2026-01-02T03:50:00Z");
  EXPECT_EQ(next("0 0 * FEB mon-wed", kFriday), "2026-02-02T00:00:00Z");
  EXPECT_EQ(next("@weekly", kFriday), "2026-01-04T00:00:00Z");
  EXPECT_EQ(next("0 0 29 2 *", kFriday), "2028-02-29T00:00:00Z");
  // If both days are restricted, either one is enough.
  EXPECT_EQ(next("0 0 20 * 1", kFriday), "2026-01-05T00:00:00Z");
}

TEST(Cron, ADailyScheduleIsDueOnceOnTheDaysOfDaylightSaving) {
  EXPECT_EQ(next("30 2 * * *", "2026-03-28T12:00:00Z", "Europe/Berlin"), "2026-03-29T01:00:00Z");
  EXPECT_EQ(next("30 2 * * *", "2026-10-24T12:00:00Z", "Europe/Berlin"), "2026-10-25T00:30:00Z");
  EXPECT_EQ(next("30 2 * * *", "2026-10-25T00:30:00Z", "Europe/Berlin"), "2026-10-26T01:30:00Z");
}

TEST(Cron, AFrequentScheduleKeepsItsIntervalWhenTheClockChanges) {
  constexpr std::int64_t kMinuteMs = 60'000;
  // Lord Howe Island moves its clocks by half an hour, and Santiago does so at midnight.
  for (const auto& [zone, from] : {std::pair("Europe/Berlin", "2026-10-24T12:00:00Z"),
                                   {"Europe/Berlin", "2026-03-28T12:00:00Z"},
                                   {"America/New_York", "2026-10-31T12:00:00Z"},
                                   {"Australia/Lord_Howe", "2026-04-04T00:00:00Z"},
                                   {"America/Santiago", "2026-04-04T12:00:00Z"}}) {
    const CronSchedule schedule = CronSchedule::parse("*/15 * * * *", zone).value();
    std::int64_t time_ms = kube::parse_rfc3339(from).value_or(0);
    for (int run = 0; run < 4 * 24; ++run, time_ms += 15 * kMinuteMs) {
      ASSERT_EQ(schedule.next_after(time_ms), time_ms + 15 * kMinuteMs) << zone << kube::rfc3339(time_ms);
      ASSERT_EQ(schedule.last_until(time_ms + 14 * kMinuteMs), time_ms) << zone << kube::rfc3339(time_ms);
    }
  }
  EXPECT_EQ(next("@hourly", "2026-10-25T00:00:00Z", "Europe/Berlin"), "2026-10-25T01:00:00Z");
  EXPECT_EQ(next("0 */2 * * *", "2026-10-25T00:00:00Z", "Europe/Berlin"), "2026-10-25T01:00:00Z");
}

TEST(Cron, RejectsWhatCanNeverRun) {
  for (const char* schedule :
       {"", "* * * *", "60 * * * *", "* * 0 * *", "* * * * 7", "5-1 * * * *", "*/0 * * * *", "1,,2 * * * *",
        "*/99999999999 * * * *", "0 0 30 2 *", "@often"})
    EXPECT_FALSE(CronSchedule::parse(schedule, "UTC")) << schedule;
  EXPECT_TRUE(CronSchedule::parse("@daily", "Europe/Nowhere").error().what().starts_with("timeZone"));
}

}  // namespace
}  // namespace penstock::resources::cron_test
