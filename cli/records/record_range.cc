#include "cli/records/record_range.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/framework/refuse.h"
#include "cli/framework/time_text.h"
#include "operator/resources/values/duration.h"

namespace penstock::cli {
namespace {

// ListOffsets gives negative timestamps other meanings, so an earlier time becomes 0.
base::Result<std::optional<std::int64_t>> read_range_time(const Options& options, std::string_view name,
                                                          std::int64_t now_ms) {
  const auto text = options.value(name);
  if (!text) return std::nullopt;
  if (const auto time_ms = parse_date_time_ms(*text)) return std::max<std::int64_t>(*time_ms, 0);
  const auto age_ms =
      resources::parse_duration_ms(std::string_view(*text).substr(text->starts_with('-') ? 1 : 0));
  if (age_ms && *age_ms >= 0) return std::max<std::int64_t>(now_ms - *age_ms, 0);
  return refuse(fmt::format(
      "invalid value '{}' for --{}: expected a time such as 2026-01-31T09:00:00Z, or an age such as 15m",
      *text, name));
}

}  // namespace

base::Result<std::optional<RecordRange>> read_record_range(const Options& options, std::int64_t now_ms) {
  RecordRange range;
  TRY_ASSIGN(range.last_count, options.number("last", 1, kLastRecordsMax));
  TRY_ASSIGN(range.since_ms, read_range_time(options, "since", now_ms));
  TRY_ASSIGN(range.until_ms, read_range_time(options, "until", now_ms));
  range.exits_at_end = options.has("exit-at-end") || range.until_ms;
  const bool has_start = range.last_count || range.since_ms;
  if (!has_start && !range.exits_at_end) return std::nullopt;
  if (has_start && (options.has("from-beginning") || options.has("offset")))
    return refuse("--last and --since cannot be combined with --from-beginning or --offset");
  if (range.since_ms && range.until_ms && *range.since_ms >= *range.until_ms)
    return refuse("--since must be earlier than --until");
  return range;
}

}  // namespace penstock::cli
