#include "cli/decode/json_scalars.h"

#include <algorithm>
#include <charconv>
#include <limits>

#include <fmt/format.h>

#include "base/base64.h"
#include "base/text.h"
#include "cli/decode/exact_number.h"

namespace penstock::decode {
namespace {

template <typename Number>
bool parse_entirely(std::string_view text, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size();
}

}  // namespace

template <typename Integer>
Matched<Integer> integer_of(const JsonValue& value) {
  Integer integer = 0;
  if (parse_entirely(value.text, integer)) return integer;
  const auto exact = ExactNumber::parse(value.text);
  if (!exact || !exact->is_integer()) return expected_at(value, "an integer");
  if (exact->precision(0) <= 20) {
    const std::string zeros(static_cast<std::size_t>(exact->exponent), '0');
    if (parse_entirely((exact->is_negative ? "-0" : "0") + exact->digits + zeros, integer)) return integer;
  }
  using Limits = std::numeric_limits<Integer>;
  return expected_at(value, fmt::format("an integer from {} to {}", Limits::min(), Limits::max()));
}

template Matched<std::int32_t> integer_of(const JsonValue&);
template Matched<std::int64_t> integer_of(const JsonValue&);
template Matched<std::uint32_t> integer_of(const JsonValue&);
template Matched<std::uint64_t> integer_of(const JsonValue&);

template <typename Real>
Matched<Real> real_of(const JsonValue& value) {
  if (!value.is_number() && !is_non_finite(value) && !ExactNumber::parse(value.text))
    return expected_at(value, "a number");
  Real real = 0;
  if (parse_entirely(value.text, real)) return real;
  return expected_at(value,
                     fmt::format("a number in the range of a {}", sizeof(Real) == 4 ? "float" : "double"));
}

template Matched<float> real_of(const JsonValue&);
template Matched<double> real_of(const JsonValue&);

bool is_non_finite(const JsonValue& value) {
  return value.text == "NaN" || value.text == "Infinity" || value.text == "-Infinity";
}

Matched<std::string> bytes_of(const JsonValue& value) {
  const bool is_url_safe = value.text.find_first_of("-_") != std::string::npos;
  auto bytes = is_url_safe ? base::decode_base64url(value.text) : base::decode_base64(value.text);
  // Abseil skips blanks and takes a dot for padding, so it would accept a sentence.
  if (value.is_string() && bytes && value.text.find_first_of(" .") == std::string::npos)
    return std::move(*bytes);
  return expected_at(value, "bytes in base64");
}

}  // namespace penstock::decode
