#include "cli/decode/logical_values.h"

#include <algorithm>
#include <charconv>
#include <chrono>

namespace penstock::decode {
namespace {

// In the shape, 0 stands for any digit.
bool has_digit_shape(std::string_view text, std::string_view shape) {
  return std::ranges::equal(
      text, shape, [](char c, char wanted) { return wanted == '0' ? c >= '0' && c <= '9' : c == wanted; });
}

int two_digits_at(std::string_view text, std::size_t at) {
  return (text[at] - '0') * 10 + (text[at + 1] - '0');
}

std::optional<std::int64_t> hours_and_minutes_as_seconds(std::string_view text) {
  if (!has_digit_shape(text, "00:00") || two_digits_at(text, 0) > 23 || two_digits_at(text, 3) > 59)
    return std::nullopt;
  return two_digits_at(text, 0) * 3600 + two_digits_at(text, 3) * 60;
}

}  // namespace

std::optional<std::int64_t> ParsedTime::ticks(int digits) const {
  std::int64_t per_second = 1;
  while (digits-- > 0) per_second *= 10;
  const std::int64_t tick_nanos = 1'000'000'000 / per_second;
  // Borrowing a second keeps the product in range for the earliest time.
  const std::int64_t borrowed = seconds < 0 ? 1 : 0;
  std::int64_t total = 0;
  if (nanos % tick_nanos != 0 || __builtin_mul_overflow(seconds + borrowed, per_second, &total) ||
      __builtin_add_overflow(total, nanos / tick_nanos - borrowed * per_second, &total))
    return std::nullopt;
  return total;
}

std::optional<std::int64_t> parse_date(std::string_view text) {
  if (!has_digit_shape(text, "0000-00-00")) return std::nullopt;
  const auto date = std::chrono::year(two_digits_at(text, 0) * 100 + two_digits_at(text, 2)) /
                    two_digits_at(text, 5) / two_digits_at(text, 8);
  if (!date.ok()) return std::nullopt;
  return std::chrono::sys_days(date).time_since_epoch().count();
}

std::optional<ParsedTime> parse_time_of_day(std::string_view text) {
  const auto start = hours_and_minutes_as_seconds(text.substr(0, 5));
  if (!start || !has_digit_shape(text.substr(5, 3), ":00") || two_digits_at(text, 6) > 59)
    return std::nullopt;
  ParsedTime time{*start + two_digits_at(text, 6)};
  text.remove_prefix(8);
  if (has_digit_shape(text.substr(0, 2), ".0")) {
    text.remove_prefix(1);
    for (std::int64_t unit = 100'000'000; unit > 0 && has_digit_shape(text.substr(0, 1), "0"); unit /= 10) {
      time.nanos += unit * (text.front() - '0');
      text.remove_prefix(1);
    }
  }
  time.has_zone = !text.empty();
  if (text.empty() || text == "Z" || text == "z") return time;
  std::string zone(text.substr(1));
  if (zone.size() == 2) zone += "00";
  if (zone.size() == 4) zone.insert(2, ":");
  const auto offset = hours_and_minutes_as_seconds(zone);
  if (!offset || (text.front() != '+' && text.front() != '-')) return std::nullopt;
  time.seconds += text.front() == '+' ? -*offset : *offset;
  return time;
}

std::optional<ParsedTime> parse_timestamp(std::string_view text) {
  if (text.size() < 11 || !std::string_view("Tt ").contains(text[10])) return std::nullopt;
  const auto days = parse_date(text.substr(0, 10));
  auto time = parse_time_of_day(text.substr(11));
  if (!days || !time) return std::nullopt;
  time->seconds += *days * 86'400;
  return time;
}

std::optional<std::string> parse_uuid(std::string_view text) {
  if (text.size() != 36) return std::nullopt;
  std::string bytes;
  for (std::size_t at = 0; at < text.size(); at += 2) {
    if ((at == 8 || at == 13 || at == 18 || at == 23) && text[at++] != '-') return std::nullopt;
    std::uint8_t byte = 0;
    const char* first = &text[at];
    if (std::from_chars(first, first + 2, byte, 16).ptr != first + 2) return std::nullopt;
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace penstock::decode
