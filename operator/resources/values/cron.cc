#include "operator/resources/values/cron.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <sstream>
#include <string_view>
#include <vector>

#include <absl/strings/ascii.h>
#include <fmt/core.h>

#include "base/text.h"

namespace penstock::resources {
namespace {

// February 29 can be eight years away.
constexpr int kSearchDaysMax = 8 * 366;
constexpr int kMinutesPerDay = 24 * 60;

struct FieldSyntax {
  std::string_view name;
  int min;
  int max;
  std::string_view names;  // They stand for `min` and the following values.
};

constexpr auto kFieldSyntax =
    std::to_array<FieldSyntax>({{"minute", 0, 59, ""},
                                {"hour", 0, 23, ""},
                                {"day of the month", 1, 31, ""},
                                {"month", 1, 12, "jan feb mar apr may jun jul aug sep oct nov dec"},
                                {"day of the week", 0, 6, "sun mon tue wed thu fri sat"}});

constexpr auto kMacros =
    std::to_array<std::pair<std::string_view, std::string_view>>({{"@yearly", "0 0 1 1 *"},
                                                                  {"@annually", "0 0 1 1 *"},
                                                                  {"@monthly", "0 0 1 * *"},
                                                                  {"@weekly", "0 0 * * 0"},
                                                                  {"@daily", "0 0 * * *"},
                                                                  {"@midnight", "0 0 * * *"},
                                                                  {"@hourly", "0 * * * *"}});

std::vector<std::string> split_fields(const std::string& schedule) {
  std::vector<std::string> fields;
  std::istringstream words(absl::AsciiStrToLower(schedule));
  for (std::string word; words >> word;) fields.push_back(word);
  for (const auto& [macro, meaning] : kMacros) {
    if (fields.size() != 1 || fields.front() != macro) continue;
    const std::vector<std::string_view> expanded = base::split(meaning, ' ');
    return {expanded.begin(), expanded.end()};
  }
  return fields;
}

std::optional<int> parse_cron_number(std::string_view text) {
  int number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc() || end != text.end()) return std::nullopt;
  return number;
}

std::optional<int> parse_cron_value(std::string_view text, const FieldSyntax& syntax) {
  const std::vector<std::string_view> names = base::split(syntax.names, ' ');
  const auto name = std::ranges::find(names, text);
  if (!text.empty() && name != names.end()) return syntax.min + static_cast<int>(name - names.begin());
  const std::optional<int> number = parse_cron_number(text);
  return number && *number >= syntax.min && *number <= syntax.max ? number : std::nullopt;
}

// Adds an item such as "*", "5", "1-5", "*/15" or "10/20", and returns whether it is valid.
bool add_cron_item(std::string_view item, const FieldSyntax& syntax, CronSchedule::Field& field) {
  const std::size_t slash = item.find('/');
  const bool has_step = slash != std::string_view::npos;
  const std::optional<int> step = has_step ? parse_cron_number(item.substr(slash + 1)) : 1;
  const std::string_view range = item.substr(0, slash);
  std::optional<int> first = syntax.min;
  std::optional<int> last = syntax.max;
  if (range == "*" || range == "?") {
    field.is_wildcard = field.is_wildcard || step == 1;
  } else if (const std::size_t dash = range.find('-'); dash != std::string_view::npos) {
    first = parse_cron_value(range.substr(0, dash), syntax);
    last = parse_cron_value(range.substr(dash + 1), syntax);
  } else {
    first = parse_cron_value(range, syntax);
    if (!has_step) last = first;
  }
  if (!step || *step < 1 || !first || !last || *first > *last) return false;
  for (std::int64_t value = *first; value <= *last; value += *step)
    field.values.set(static_cast<std::size_t>(value));
  return true;
}

bool has_value(const CronSchedule::Field& field, int value) {
  return field.values.test(static_cast<std::size_t>(value));
}

}  // namespace

base::Result<CronSchedule> CronSchedule::parse(const std::string& schedule, const std::string& time_zone) {
  const auto invalid = [](std::string message) {
    return base::fail(base::Errc::kInvalidArgument, std::move(message));
  };
  CronSchedule result;
  const std::array fields = {&result.minutes_, &result.hours_, &result.days_, &result.months_,
                             &result.weekdays_};
  const std::vector<std::string> texts = split_fields(schedule);
  if (texts.size() != fields.size())
    return invalid("schedule: expected five fields, such as \"0 2 * * *\", or a macro, such as @daily");
  for (std::size_t i = 0; i < fields.size(); ++i) {
    const FieldSyntax& syntax = kFieldSyntax.at(i);
    for (const std::string_view item : base::split(texts[i], ',')) {
      if (add_cron_item(item, syntax, *fields.at(i))) continue;
      return invalid(fmt::format("schedule: \"{}\" is not a valid {} ({} to {})", item, syntax.name,
                                 syntax.min, syntax.max));
    }
  }
  if (!result.search(0, 1)) return invalid("schedule: \"" + schedule + "\" names no date that exists");
  if (!absl::LoadTimeZone(time_zone, &result.zone_))
    return invalid("timeZone: unknown time zone " + time_zone + "; use an IANA name, such as Europe/Berlin");
  return result;
}

bool CronSchedule::is_due_on(absl::CivilDay day) const {
  if (!has_value(months_, day.month())) return false;
  const bool is_day = has_value(days_, day.day());
  // Abseil counts from Monday, and cron from Sunday.
  const bool is_weekday = has_value(weekdays_, (static_cast<int>(absl::GetWeekday(day)) + 1) % 7);
  return days_.is_wildcard || weekdays_.is_wildcard ? is_day && is_weekday : is_day || is_weekday;
}

// The result is sorted.
std::vector<std::int64_t> CronSchedule::times_on(absl::CivilDay day) const {
  std::vector<std::int64_t> times_ms;
  for (int minute = 0; minute < kMinutesPerDay; ++minute) {
    const absl::CivilMinute time = absl::CivilMinute(day) + minute;
    if (!has_value(hours_, time.hour()) || !has_value(minutes_, time.minute())) continue;
    const absl::TimeZone::TimeInfo info = zone_.At(time);
    times_ms.push_back(
        absl::ToUnixMillis(info.kind == absl::TimeZone::TimeInfo::SKIPPED ? info.trans : info.pre));
    if (info.kind == absl::TimeZone::TimeInfo::REPEATED && hours_.values.count() > 1)
      times_ms.push_back(absl::ToUnixMillis(info.post));
  }
  std::ranges::sort(times_ms);
  return times_ms;
}

std::optional<std::int64_t> CronSchedule::search(std::int64_t wall_ms, int direction) const {
  absl::CivilDay day = absl::ToCivilDay(absl::FromUnixMillis(wall_ms), zone_);
  for (int days = 0; days <= kSearchDaysMax; ++days, day += direction) {
    if (!is_due_on(day)) continue;
    const std::vector<std::int64_t> times_ms = times_on(day);
    const auto later = std::ranges::upper_bound(times_ms, wall_ms);
    if (direction > 0 && later != times_ms.end()) return *later;
    if (direction < 0 && later != times_ms.begin()) return *std::prev(later);
  }
  return std::nullopt;
}

}  // namespace penstock::resources
