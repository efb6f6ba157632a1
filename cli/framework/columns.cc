#include "cli/framework/columns.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/framework/words.h"

namespace penstock::cli {

std::string Columns::text(const std::string& indent) const {
  // A longer cell sticks out: a client may name a group with 32,000 letters, and every line would be as long.
  constexpr std::size_t kAlignedBytesMax = 128;
  std::vector<std::size_t> widths;
  for (const auto& row : rows_) {
    widths.resize(std::max(widths.size(), row.size()), 1);
    for (std::size_t i = 0; i < row.size(); ++i) {
      const std::size_t width = printable(row[i]).size();
      if (width <= kAlignedBytesMax) widths[i] = std::max(widths[i], width);
    }
  }
  std::string text;
  for (const auto& row : rows_) {
    std::string line = indent;
    for (std::size_t i = 0; i < row.size(); ++i) {
      const std::string cell = row[i].empty() ? "-" : printable(row[i]);
      line += i + 1 < row.size() ? fmt::format("{:<{}}  ", cell, widths[i]) : cell;
    }
    text += line + "\n";
  }
  return text;
}

}  // namespace penstock::cli
