#include "cli/decode/java_numbers.h"

#include <bit>
#include <charconv>
#include <cmath>
#include <cstdint>

#include <fmt/format.h>

#include "base/text.h"

namespace penstock::decode {
namespace {

// The order is that of NumberType.
constexpr struct {
  std::string_view name;
  std::size_t size_bytes;
} kNumberTypes[] = {{"Short", 2}, {"Integer", 4}, {"Long", 8}, {"Float", 4}, {"Double", 8}};

template <typename Real>
std::string java_real_text(Real value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value < 0 ? "-Infinity" : "Infinity";
  const bool is_plain = value == 0 || (std::abs(value) >= Real(1e-3) && std::abs(value) < Real(1e7));
  char buffer[48];
  const auto format = is_plain ? std::chars_format::fixed : std::chars_format::scientific;
  const std::string text(buffer, std::to_chars(buffer, buffer + sizeof(buffer), value, format).ptr);
  std::string digits = text.substr(0, text.find('e'));
  if (!digits.contains('.')) digits += ".0";
  return is_plain ? digits : fmt::format("{}E{}", digits, std::stoi(text.substr(text.find('e') + 1)));
}

}  // namespace

std::optional<NumberType> find_number_type(std::string_view name) {
  for (std::size_t i = 0; i < std::size(kNumberTypes); ++i) {
    if (base::to_lower(kNumberTypes[i].name) == base::to_lower(name)) return static_cast<NumberType>(i);
  }
  return std::nullopt;
}

base::Result<std::string> java_number_text(NumberType type, std::string_view bytes) {
  const auto& [name, size_bytes] = kNumberTypes[static_cast<std::size_t>(type)];
  if (bytes.size() != size_bytes) {
    return base::fail(base::Errc::kCorrupt,
                      fmt::format("Size of data received by {}Deserializer is not {}", name, size_bytes));
  }
  std::uint64_t bits = static_cast<std::uint8_t>(bytes.front()) >= 0x80 ? UINT64_MAX : 0;
  for (const char byte : bytes) bits = bits << 8 | static_cast<std::uint8_t>(byte);
  if (type == NumberType::kFloat)
    return java_real_text(std::bit_cast<float>(static_cast<std::uint32_t>(bits)));
  if (type == NumberType::kDouble) return java_real_text(std::bit_cast<double>(bits));
  return std::to_string(static_cast<std::int64_t>(bits));
}

}  // namespace penstock::decode
