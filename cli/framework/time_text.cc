#include "cli/framework/time_text.h"

#include <string>

#include <fmt/format.h>
#include <re2/re2.h>

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

Result<std::int64_t> parse_duration_ms(std::string_view text) {
  static const RE2 kPattern(
      R"((?i)([+-]?)P(?:([+-]?\d+)D)?(?:(T)(?:([+-]?\d+)H)?(?:([+-]?\d+)M)?(?:([+-]?\d+)(?:[.,](\d{0,9}))?S)?)?)");
  const auto malformed = [&] {
    return fail(
        Errc::kInvalidArgument,
        fmt::format("invalid duration '{}': expected ISO 8601, such as PT1H30M (1.5 hours) or P7D (7 days)",
                    text));
  };
  std::string sign, days, time, hours, minutes, seconds, fraction;
  const re2::StringPiece whole(text.data(), text.size());
  if (!RE2::FullMatch(whole, kPattern, &sign, &days, &time, &hours, &minutes, &seconds, &fraction)) {
    return malformed();
  }
  const bool has_time = !hours.empty() || !minutes.empty() || !seconds.empty();
  if ((days.empty() && !has_time) || (!time.empty() && !has_time)) return malformed();
  const std::pair<const std::string&, std::int64_t> parts[] = {
      {days, kDayMs}, {hours, kHourMs}, {minutes, kMinuteMs}, {seconds, kSecondMs}};
  std::int64_t total_ms = 0;
  for (const auto& [digits, unit_ms] : parts) {
    if (digits.empty()) continue;
    std::int64_t count = 0;
    if (!RE2::FullMatch(digits, R"(\+?(-?\d+))", &count) || __builtin_mul_overflow(count, unit_ms, &count) ||
        __builtin_add_overflow(total_ms, count, &total_ms)) {
      return malformed();
    }
  }
  fraction.resize(3, '0');
  const int fraction_ms = std::stoi(fraction);
  total_ms += seconds.starts_with('-') ? -fraction_ms : fraction_ms;
  return sign == "-" ? -total_ms : total_ms;
}

}  // namespace penstock::cli
