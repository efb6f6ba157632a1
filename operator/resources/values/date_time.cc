#include "operator/resources/values/date_time.h"

#include <chrono>
#include <string>

#include <fmt/format.h>
#include <re2/re2.h>

namespace penstock::resources {

base::Result<std::int64_t> parse_date_time_ms(std::string_view text) {
  static const RE2 kPattern(
      R"((\d{4})-(\d\d)-(\d\d)[Tt ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?(?:[Zz]|([+-])(\d\d)(?::?(\d\d))?)?)");
  int year = 0;
  unsigned month = 0;
  unsigned day = 0;
  int hour = 0;
  int minute = 0;
  std::string second;
  std::string fraction;
  std::string sign;
  std::string zone_hours;
  std::string zone_minutes;
  const auto number = [](const std::string& digits) { return digits.empty() ? 0 : std::stoi(digits); };
  const bool is_match =
      RE2::FullMatch(re2::StringPiece(text.data(), text.size()), kPattern, &year, &month, &day, &hour,
                     &minute, &second, &fraction, &sign, &zone_hours, &zone_minutes);
  const std::chrono::year_month_day date{std::chrono::year(year), std::chrono::month(month),
                                         std::chrono::day(day)};
  if (!is_match || !date.ok() || hour > 23 || minute > 59 || number(second) > 59 || number(zone_hours) > 23 ||
      number(zone_minutes) > 59) {
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("invalid timestamp '{}': expected a format such as "
                                  "2024-02-29T13:00:00.000 or 2024-02-29T13:00:00.000+01:00",
                                  text));
  }
  fraction.resize(3, '0');
  const auto east = std::chrono::hours(number(zone_hours)) + std::chrono::minutes(number(zone_minutes));
  const auto time = std::chrono::sys_days(date) + std::chrono::hours(hour) + std::chrono::minutes(minute) +
                    std::chrono::seconds(number(second)) + std::chrono::milliseconds(number(fraction)) -
                    (sign == "-" ? -east : east);
  return time.time_since_epoch().count();
}

}  // namespace penstock::resources
