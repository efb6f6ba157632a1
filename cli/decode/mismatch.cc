#include "cli/decode/mismatch.h"

#include <fmt/format.h>

#include "base/json_string.h"

namespace penstock::decode {
namespace {

std::string shortened(std::string_view text) {
  constexpr std::size_t kShownBytesMax = 80;
  return std::string(text.substr(0, kShownBytesMax)) + (text.size() > kShownBytesMax ? "..." : "");
}

std::string path_step(std::string_view name) {
  const std::string quoted = base::json_string(shortened(name));
  const bool is_plain = !name.empty() && quoted.find_first_of(" .[\\") == std::string::npos;
  return "." + (is_plain ? std::string(name) : quoted);
}

std::optional<std::string> path_to(const JsonValue& from, const JsonValue* target) {
  if (&from == target) return "";
  for (std::size_t i = 0; i < from.items.size(); ++i) {
    if (const auto rest = path_to(from.items[i], target))
      return (from.is_array() ? fmt::format("[{}]", i) : path_step(from.items[i].name)) + *rest;
  }
  return std::nullopt;
}

}  // namespace

std::unexpected<Mismatch> mismatch_at(const JsonValue& value, std::string why) {
  return std::unexpected(Mismatch{&value, std::move(why)});
}

std::unexpected<Mismatch> expected_at(const JsonValue& value, std::string_view what) {
  return mismatch_at(value, fmt::format("expected {}, but got {}", what, brief_text(value)));
}

std::unexpected<Mismatch> missing_at(const JsonValue& object, std::string_view field) {
  return std::unexpected(Mismatch{&object, "it is required, but is missing", shortened(field)});
}

std::string brief_text(const JsonValue& value) {
  if (value.is_array()) return "an array";
  if (value.is_object()) return "an object";
  return value.is_string() ? base::json_string(shortened(value.text)) : shortened(value.text);
}

base::Result<> result_of(const JsonValue& root, const Matched<>& matched) {
  if (matched) return {};
  const Mismatch& found = matched.error();
  std::string path = path_to(root, found.value).value_or("");
  if (found.missing_field) path += path_step(*found.missing_field);
  if (path.starts_with('.')) path.erase(0, 1);
  return base::fail(base::Errc::kInvalidArgument,
                    path.empty() ? found.why : fmt::format("field {}: {}", path, found.why));
}

base::Result<> MatchBudget::finish(const JsonValue& root, const Matched<>& matched) const {
  if (!is_spent()) return result_of(root, matched);
  return base::fail(
      base::Errc::kLimitExceeded,
      "matching the value takes too many steps; the schema has a cycle or too many nested alternatives");
}

}  // namespace penstock::decode
