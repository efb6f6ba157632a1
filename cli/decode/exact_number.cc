#include "cli/decode/exact_number.h"

#include <algorithm>

namespace penstock::decode {
namespace {

std::string_view take_digit_run(std::string_view& text) {
  std::size_t size = 0;
  while (size < text.size() && text[size] >= '0' && text[size] <= '9') ++size;
  const std::string_view digits = text.substr(0, size);
  text.remove_prefix(size);
  return digits;
}

bool take_character(std::string_view& text, char c) {
  if (!text.starts_with(c)) return false;
  text.remove_prefix(1);
  return true;
}

}  // namespace

std::optional<ExactNumber> ExactNumber::parse(std::string_view text) {
  ExactNumber number{take_character(text, '-'), std::string(take_digit_run(text))};
  if (number.digits.empty()) return std::nullopt;
  if (take_character(text, '.')) {
    const std::string_view fraction = take_digit_run(text);
    if (fraction.empty()) return std::nullopt;
    number.digits += fraction;
    number.written_scale = std::ssize(fraction);
  }
  if (take_character(text, 'e') || take_character(text, 'E')) {
    const bool is_small = !take_character(text, '+') && take_character(text, '-');
    if (text.empty()) return std::nullopt;
    std::int64_t power = 0;
    for (const char c : take_digit_run(text))
      power = std::min<std::int64_t>(power * 10 + (c - '0'), 1'000'000'000);
    number.written_scale += is_small ? power : -power;
  }
  if (!text.empty()) return std::nullopt;
  number.digits.erase(0, number.digits.find_first_not_of('0'));
  if (number.digits.empty()) return ExactNumber{.written_scale = number.written_scale};
  for (number.exponent = -number.written_scale; number.digits.back() == '0'; ++number.exponent)
    number.digits.pop_back();
  return number;
}

std::strong_ordering ExactNumber::compare(const ExactNumber& other) const {
  if (is_negative != other.is_negative) return other.is_negative <=> is_negative;
  if (digits.empty() || other.digits.empty()) return digits.size() <=> other.digits.size();
  const auto order =
      precision(0) == other.precision(0) ? digits <=> other.digits : precision(0) <=> other.precision(0);
  return is_negative ? 0 <=> order : order;
}

bool ExactNumber::is_multiple_of(const ExactNumber& divisor) const {
  if (digits.empty()) return true;
  if (exponent < divisor.exponent) return false;
  const std::uint64_t modulus = std::stoull(divisor.digits);
  // The modulus has fewer than 64 factors of 2 or 5, so further zeros change nothing.
  const auto zeros = static_cast<std::size_t>(std::min<std::int64_t>(exponent - divisor.exponent, 64));
  std::uint64_t remainder = 0;
  for (const char c : digits + std::string(zeros, '0'))
    remainder = (remainder * 10 + static_cast<unsigned>(c - '0')) % modulus;
  return remainder == 0;
}

std::optional<std::string> ExactNumber::unscaled_bytes(std::int64_t scale) const {
  if (digits.empty()) return std::string(1, '\0');
  if (exponent + scale < 0 || precision(scale) > 1233) return std::nullopt;
  // The least significant byte comes first, and a byte holds more than two digits.
  std::string bytes(static_cast<std::size_t>(precision(scale) / 2 + 2), '\0');
  for (const char c : digits + std::string(static_cast<std::size_t>(exponent + scale), '0')) {
    int carry = is_negative ? '0' - c : c - '0';
    for (char& byte : bytes) {
      carry += static_cast<std::uint8_t>(byte) * 10;
      byte = static_cast<char>(carry);
      carry >>= 8;
    }
  }
  const char sign = bytes.back();
  while (bytes.size() > 1 && bytes.back() == sign && ((bytes[bytes.size() - 2] ^ sign) & 0x80) == 0)
    bytes.pop_back();
  std::ranges::reverse(bytes);
  return bytes;
}

}  // namespace penstock::decode
