#include "operator/resources/values/quantity.h"

#include <array>
#include <charconv>
#include <cmath>
#include <string>

namespace penstock::resources {

namespace {

// A decimal suffix is parsed as an exponent, because multiplying by a power of ten would round a second time.
// Multiplying by a power of two is exact.
struct QuantitySuffix {
  std::string_view name;
  std::string_view exponent;
  int power_of_two = 0;
};

constexpr auto kQuantitySuffixes = std::to_array<QuantitySuffix>({
    {"", ""},
    {"n", "e-9"},
    {"u", "e-6"},
    {"m", "e-3"},
    {"k", "e3"},
    {"M", "e6"},
    {"G", "e9"},
    {"T", "e12"},
    {"P", "e15"},
    {"E", "e18"},
    {"Ki", "", 10},
    {"Mi", "", 20},
    {"Gi", "", 30},
    {"Ti", "", 40},
    {"Pi", "", 50},
    {"Ei", "", 60},
});

}  // namespace

base::Result<double> parse_quantity(std::string_view text) {
  std::size_t end = 0;
  if (end < text.size() && (text[end] == '+' || text[end] == '-')) ++end;
  while (end < text.size() && ((text[end] >= '0' && text[end] <= '9') || text[end] == '.')) ++end;
  std::string_view number_text = text.substr(0, end);
  std::string_view suffix = text.substr(end);
  // "1e3" is an exponent, "1E" is 10^18, "1Ei" 2^60.
  if (suffix.size() > 1 && suffix != "Ei" && (suffix[0] == 'e' || suffix[0] == 'E')) {
    number_text = text;
    suffix = "";
  }
  if (number_text.starts_with('+')) number_text.remove_prefix(1);
  for (const auto& [name, exponent, power_of_two] : kQuantitySuffixes) {
    if (suffix != name) continue;
    const std::string digits = std::string(number_text).append(exponent);
    double number = 0;
    const auto parsed = std::from_chars(digits.data(), digits.data() + digits.size(), number);
    const bool is_number = parsed.ec == std::errc() && parsed.ptr == digits.data() + digits.size();
    if (is_number && std::isfinite(number)) return std::ldexp(number, power_of_two);
  }
  return base::fail(base::Errc::kInvalidArgument,
                    "\"" + std::string(text) + "\" is not a valid quantity, such as 10Gi");
}

base::Result<double> parse_size_bytes(std::string_view text) {
  TRY_ASSIGN(const double bytes, parse_quantity(text));
  return std::ceil(bytes);
}

}  // namespace penstock::resources
