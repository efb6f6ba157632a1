#include "operator/kube/object/rfc3339.h"

#include <ctime>

#include <fmt/core.h>

#include "base/date_time.h"

namespace penstock::kube {
namespace {

// "2026-01-02T03:04:05"
std::string whole_seconds(std::int64_t wall_ms) {
  const std::time_t seconds = wall_ms / 1000;
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}", utc.tm_year + 1900, utc.tm_mon + 1, utc.tm_mday,
                     utc.tm_hour, utc.tm_min, utc.tm_sec);
}

}  // namespace

std::string rfc3339(std::int64_t wall_ms) { return whole_seconds(wall_ms) + "Z"; }

std::string rfc3339_micro(std::int64_t wall_ms) {
  return fmt::format("{}.{:03}000Z", whole_seconds(wall_ms), wall_ms % 1000);
}

std::optional<std::int64_t> parse_rfc3339(std::string_view text) {
  const auto time_ms = base::parse_date_time_ms(text);
  return time_ms ? std::optional(*time_ms / 1000 * 1000) : std::nullopt;
}

}  // namespace penstock::kube
