#include "cli/framework/config_table.h"

#include <nlohmann/json.hpp>

#include "cli/framework/columns.h"
#include "cli/view/json.h"

namespace penstock::cli {

using nlohmann::json;

std::string value_text(const view::Config& config) {
  return config.is_sensitive ? "(secret)" : config.value == "" ? "\"\"" : config.value.value_or("");
}

std::string config_section(const view::Configs& configs) {
  // The value last: some are long.
  Columns table({"CONFIG", "SOURCE", "VALUE"});
  for (const view::Config& config : configs.configs)
    table.add({config.name, std::string(view::source_name(config.source)), value_text(config)});
  return configs.configs.empty() ? "" : "\n" + table.text();
}

json configs_json(const view::Configs& configs) {
  json all = configs.error ? json() : json::array();
  for (const view::Config& config : configs.configs) all.push_back(view::json_of(config));
  return all;
}

}  // namespace penstock::cli
