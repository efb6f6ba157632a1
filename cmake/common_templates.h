// Only for precompiled headers. It uses the templates that most files use, so that the compiler makes them
// once for a module and not once for each file. Nobody calls it, and it is in no program.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>

inline void penstock_use_common_templates(const std::string& text) {
  std::vector<std::string> list = {text};
  list.push_back(fmt::format("{} {} {}", text, std::string_view(text), 1));
  list.emplace_back(text + "a");
  std::vector<int> numbers;
  numbers.push_back(1);
  std::map<std::string, std::string> map;
  map[text] = std::to_string(1);
  std::set<std::string> set;
  set.insert(text);
}
