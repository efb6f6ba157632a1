#include "cli/console/calls.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace penstock::console {

using base::Errc;
using base::fail;
using base::Result;

const Json& value_in(const Json& values, const char* name) {
  static const Json kNull;
  const auto found = values.find(name);
  return found == values.end() ? kNull : *found;
}

std::optional<std::string> text_in(const Json& values, const char* name) {
  const Json& value = value_in(values, name);
  return value.is_string() ? std::optional(value.get<std::string>()) : std::nullopt;
}

Result<std::string> needed_text(const Json& values, const char* name) {
  auto text = text_in(values, name);
  // No string of Kafka's protocol is longer.
  if (text && text->size() <= INT16_MAX) return std::move(*text);
  return fail(Errc::kInvalidArgument,
              fmt::format("{} must be a string of at most {} bytes.", name, INT16_MAX));
}

Result<std::int64_t> needed_number(const Json& values, const char* name, std::int64_t low,
                                   std::int64_t high) {
  const Json& value = value_in(values, name);
  if (value.is_number_integer()) {
    const auto number = value.get<std::int64_t>();
    if (number >= low && number <= high) return number;
  }
  return fail(Errc::kInvalidArgument, fmt::format("{} must be a number from {} to {}.", name, low, high));
}

}  // namespace penstock::console
