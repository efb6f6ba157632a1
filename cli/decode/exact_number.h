// A decimal number that is never rounded.
//
// Threads: values.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace penstock::decode {

struct ExactNumber {
  static constexpr std::size_t kDivisorDigitsMax = 18;

  bool is_negative = false;
  std::string digits{};  // They have no leading or trailing zeros, so zero has none.
  std::int64_t exponent = 0;
  std::int64_t written_scale = 0;  // This is 2 for "1.50".

  // Accepts JSON's numbers, also with leading zeros. An exponent saturates at a billion.
  static std::optional<ExactNumber> parse(std::string_view text);

  bool is_integer() const { return exponent >= 0; }
  // Returns the number of digits that the number has at this scale.
  std::int64_t precision(std::int64_t scale) const {
    return digits.empty() ? 0 : std::ssize(digits) + exponent + scale;
  }
  std::strong_ordering compare(const ExactNumber& other) const;
  // REQUIRES: the divisor has from 1 to kDivisorDigitsMax digits.
  bool is_multiple_of(const ExactNumber& divisor) const;
  // Returns the number times 10^scale as the shortest big-endian two's complement integer. Returns nothing if
  // that has a fraction or more than 1,233 digits, which is the limit of decimal_text().
  std::optional<std::string> unscaled_bytes(std::int64_t scale) const;
};

}  // namespace penstock::decode
