#include "base/date_time.h"

#include <algorithm>
#include <string>

#include <absl/time/time.h>
#include <fmt/format.h>

namespace penstock::base {

Result<std::int64_t> parse_date_time_ms(std::string_view text) {
  constexpr std::size_t kDateSize = 10;
  constexpr std::size_t kMinutesSize = 16;
  if (text.size() >= kMinutesSize && text[4] == '-' && !text.ends_with(' ')) {
    const std::string_view rest = text.substr(kMinutesSize);
    const std::string format = fmt::format("%Y-%m-%d{}%H:%M{}{}", text[kDateSize] == ' ' ? " " : "%ET",
                                           rest.starts_with(':') ? ":%E*S" : "",
                                           rest.find_first_of("Zz+-") != rest.npos ? "%Ez" : "");
    // ISO 8601 also allows a decimal comma, which `date -Ins` prints.
    std::string input(text);
    std::ranges::replace(input, ',', '.');
    if (absl::Time time; absl::ParseTime(format, input, &time, nullptr)) return absl::ToUnixMillis(time);
  }
  return fail(Errc::kInvalidArgument, fmt::format("invalid timestamp '{}': expected a format such as "
                                                  "2024-02-29T13:00:00.000 or 2024-02-29T13:00:00.000+01:00",
                                                  text));
}

}  // namespace penstock::base
