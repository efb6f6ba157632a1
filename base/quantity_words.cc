#include "base/quantity_words.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace penstock::base {

std::string bytes_text(std::int64_t bytes) {
  if (bytes < 1024) return fmt::format("{} B", bytes);
  constexpr std::string_view kUnits = "KMGTPE";
  double value = static_cast<double>(bytes) / 1024;
  std::size_t unit = 0;
  for (; value >= 1023.95; value /= 1024) ++unit;
  return fmt::format("{:.1f} {}iB", value, kUnits[unit]);
}

std::string counted(std::int64_t count, std::string_view thing) {
  return fmt::format("{} {}{}", count, thing, count == 1 ? "" : "s");
}

std::string some_of(const std::vector<std::string>& names) {
  constexpr std::size_t kNamedMax = 5;
  const auto named = std::span(names).first(std::min(names.size(), kNamedMax));
  const std::string text = fmt::format("{}", fmt::join(named, ", "));
  return names.size() > kNamedMax ? fmt::format("{} and {} more", text, names.size() - kNamedMax) : text;
}

}  // namespace penstock::base
