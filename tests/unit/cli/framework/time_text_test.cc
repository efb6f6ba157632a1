#include "cli/framework/time_text.h"

#include <gtest/gtest.h>

namespace penstock::cli::time_text_test {
namespace {

TEST(DateTime, IsUtcUnlessAZoneIsNamed) {
  EXPECT_EQ(parse_date_time_ms("1970-01-01T00:00:00.000").value(), 0);
  EXPECT_EQ(parse_date_time_ms("2024-02-29T13:00:01.250").value(), 1709211601250);
  EXPECT_EQ(parse_date_time_ms("2024-02-29T13:00:01.250Z").value(), 1709211601250);
  EXPECT_EQ(parse_date_time_ms("2024-02-29T13:00:01.250+01:30").value(), 1709211601250 - 5'400'000);
  EXPECT_EQ(parse_date_time_ms("2024-02-29T13:00:01.250-0130").value(), 1709211601250 + 5'400'000);
  EXPECT_EQ(parse_date_time_ms("2024-02-29T13:00:01-01").value(), 1709211601000 + 3'600'000);
}

TEST(DateTime, ReadsWhatOtherToolsPrint) {
  for (const char* text :
       {"2026-12-28T09:41:00.000000Z", "2026-12-28T09:41:00.000000000Z", "2026-12-28T09:41:00.0Z",
        "2026-12-28 09:41:00+00:00", "2026-12-28T09:41Z", "2026-12-28T09:41:00"})
    EXPECT_EQ(parse_date_time_ms(text).value_or(0), 1798450860000) << text;
  EXPECT_EQ(parse_date_time_ms("1970-01-01T00:00:00.5").value(), 500);
}

TEST(DateTime, RefusesWhatIsNone) {
  for (const char* text : {"", "2024-02-29", "2023-02-29T13:00:00.000", "2024-13-01T00:00:00.000",
                           "2024-01-01T24:00:00.000", "2024-01-01T00:00:00.", "2024-01-01T00:00:00.000 "}) {
    EXPECT_FALSE(parse_date_time_ms(text).has_value()) << text;
  }
}

TEST(Duration, IsReadAsJavaDoes) {
  EXPECT_EQ(parse_duration_ms("PT1H30M").value(), 5'400'000);
  EXPECT_EQ(parse_duration_ms("P7D").value(), 604'800'000);
  EXPECT_EQ(parse_duration_ms("p1dt2h3m4.5s").value(), 93'784'500);
  EXPECT_EQ(parse_duration_ms("PT0.5S").value(), 500);
  EXPECT_EQ(parse_duration_ms("-PT1M").value(), -60'000);
  EXPECT_EQ(parse_duration_ms("PT-0.25S").value(), -250);
  EXPECT_EQ(parse_duration_ms("PT1M-30S").value(), 30'000);
}

TEST(Duration, RefusesWhatIsNoneOrDoesNotFit) {
  for (const char* text :
       {"", "P", "PT", "P1DT", "1H", "PT1", "P1H", "P106751991168D", "P99999999999999999999D"}) {
    EXPECT_FALSE(parse_duration_ms(text).has_value()) << text;
  }
}

}  // namespace
}  // namespace penstock::cli::time_text_test
