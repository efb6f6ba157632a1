// As common_templates.h, for modules that work with JSON.
#pragma once

#include <nlohmann/json.hpp>

inline void penstock_use_json_templates(const std::string& text) {
  nlohmann::json object = {{"a", 1}, {"b", "c"}, {"d", text}, {"e", true}, {"f", std::int64_t{1}}};
  nlohmann::json copy = object;
  copy[text] = copy == object;
  copy["a"].push_back(object);
  copy.erase(text);
  (void)copy.dump();
  (void)copy.get<std::string>();
  (void)copy.find(text);
  for (const auto& item : copy.items()) (void)item;
}
