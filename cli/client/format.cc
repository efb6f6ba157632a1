#include "cli/client/format.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "cli/framework/yaml_text.h"
#include "cli/view/json.h"

namespace penstock::cli {

base::Result<Format> format_of(const Options& options) {
  const std::string name = options.value_or("output", "table");
  if (name == "table" || name == "text") return Format::kTable;
  if (name == "json") return Format::kJson;
  if (name == "yaml") return Format::kYaml;
  return base::fail(base::Errc::kInvalidArgument,
                    fmt::format("--output must be table, json or yaml, not '{}'", name));
}

std::string formatted(const nlohmann::json& json, Format format, bool is_one_of_many) {
  if (format == Format::kYaml) return (is_one_of_many ? "---\n" : "") + yaml_text(json);
  return view::text_of(json, is_one_of_many ? -1 : 2) + "\n";
}

std::string json_as_yaml(std::string_view json) {
  return formatted(nlohmann::json::parse(json, nullptr, false), Format::kYaml, true);
}

}  // namespace penstock::cli
