#include "cli/decode/logical_text.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace penstock::decode {
namespace {

constexpr std::int64_t kDaySeconds = 86'400;

std::int64_t ticks_per_second(int digits) {
  std::int64_t ticks = 1;
  while (digits-- > 0) ticks *= 10;
  return ticks;
}

// Returns the quotient, rounded down, and the remainder, which is never negative.
std::pair<std::int64_t, std::int64_t> divide_down(std::int64_t value, std::int64_t divisor) {
  const std::int64_t remainder = value % divisor;
  if (remainder < 0) return {value / divisor - 1, remainder + divisor};
  return {value / divisor, remainder};
}

void append_padded(std::string& text, std::int64_t value, int width) {
  text.append(static_cast<std::size_t>(width), '0');
  for (auto digit = text.rbegin(); value > 0; value /= 10) *digit++ = static_cast<char>('0' + value % 10);
}

// Returns the decimal digits of a big-endian unsigned integer, starting with the least significant.
std::string reversed_digits(std::string magnitude) {
  constexpr std::uint64_t kGroup = 1'000'000'000'000'000;
  std::string digits;
  while (magnitude.find_first_not_of('\0') != std::string::npos) {
    std::uint64_t remainder = 0;
    for (char& byte : magnitude) {
      remainder = remainder << 8 | static_cast<std::uint8_t>(byte);
      byte = static_cast<char>(remainder / kGroup);
      remainder %= kGroup;
    }
    for (int i = 0; i < 15; ++i, remainder /= 10) digits += static_cast<char>('0' + remainder % 10);
  }
  digits.erase(digits.find_last_not_of('0') + 1);
  return digits;
}

}  // namespace

std::optional<std::string> decimal_text(std::string_view unscaled, std::int64_t scale) {
  if (unscaled.size() > 512 || scale < -1000 || scale > 1000) return std::nullopt;
  std::string magnitude(unscaled);
  const bool is_negative = !magnitude.empty() && static_cast<std::uint8_t>(magnitude.front()) >= 0x80;
  unsigned carry = 1;
  for (auto byte = magnitude.rbegin(); is_negative && byte != magnitude.rend(); ++byte, carry >>= 8) {
    carry += static_cast<std::uint8_t>(~*byte);
    *byte = static_cast<char>(carry);
  }
  std::string text = reversed_digits(std::move(magnitude));
  if (scale < 0 && !text.empty()) text.insert(0, static_cast<std::size_t>(-scale), '0');
  const auto fraction = static_cast<std::size_t>(std::max<std::int64_t>(scale, 0));
  if (text.size() <= fraction) text.resize(fraction + 1, '0');
  if (fraction > 0) text.insert(fraction, 1, '.');
  if (is_negative) text += '-';
  std::ranges::reverse(text);
  return text;
}

std::optional<std::string> date_text(std::int64_t days) {
  constexpr std::int64_t kFirstDay = -719'528;
  constexpr std::int64_t kLastDay = 2'932'896;
  if (days < kFirstDay || days > kLastDay) return std::nullopt;
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(days))};
  std::string text;
  append_padded(text, static_cast<int>(date.year()), 4);
  append_padded(text += '-', static_cast<unsigned>(date.month()), 2);
  append_padded(text += '-', static_cast<unsigned>(date.day()), 2);
  return text;
}

std::optional<std::string> time_of_day_text(std::int64_t ticks, int digits) {
  const auto [seconds, fraction] = divide_down(ticks, ticks_per_second(digits));
  if (seconds < 0 || seconds >= kDaySeconds) return std::nullopt;
  std::string text;
  append_padded(text, seconds / 3600, 2);
  append_padded(text += ':', seconds / 60 % 60, 2);
  append_padded(text += ':', seconds % 60, 2);
  if (digits > 0) append_padded(text += '.', fraction, digits);
  return text;
}

std::optional<std::string> timestamp_text(std::int64_t seconds, std::int64_t ticks, int digits) {
  const std::int64_t per_second = ticks_per_second(digits);
  const auto [carried, fraction] = divide_down(ticks, per_second);
  if (__builtin_add_overflow(seconds, carried, &seconds)) return std::nullopt;
  const auto [days, of_day] = divide_down(seconds, kDaySeconds);
  std::optional<std::string> text = date_text(days);
  if (text) (*text += 'T') += time_of_day_text(of_day * per_second + fraction, digits).value_or("");
  return text;
}

std::string uuid_text(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    if (i == 4 || i == 6 || i == 8 || i == 10) text += '-';
    const auto byte = static_cast<std::uint8_t>(bytes[i]);
    text += {kDigits[byte >> 4], kDigits[byte & 15]};
  }
  return text;
}

}  // namespace penstock::decode
