// Matches the names of topics and groups. In a pattern, "*" matches any text and every other character
// matches itself.
//
// Threads: It has pure functions.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"

namespace penstock::kafka {

inline bool matches_pattern(std::string_view pattern, std::string_view name) {
  const std::vector<std::string_view> parts = base::split(pattern, '*');
  if (parts.size() <= 1) return pattern == name;
  if (!name.starts_with(parts.front())) return false;
  name.remove_prefix(parts.front().size());
  for (std::size_t i = 1; i + 1 < parts.size(); ++i) {
    const std::size_t at = name.find(parts[i]);
    if (at == std::string_view::npos) return false;
    name.remove_prefix(at + parts[i].size());
  }
  return name.ends_with(parts.back());
}

inline bool matches_any(const std::vector<std::string>& patterns, std::string_view name) {
  return std::ranges::any_of(patterns,
                             [name](const std::string& pattern) { return matches_pattern(pattern, name); });
}

}  // namespace penstock::kafka
