#include "operator/diagnosis/words.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace penstock::diagnosis {
namespace {

bool is_printable(char c) { return c >= ' ' && c <= '~'; }

bool is_plain(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
         std::string_view("._-:,/").contains(c);
}

}  // namespace

std::string span_text(std::int64_t ms) {
  const std::int64_t seconds = std::max<std::int64_t>(ms, 0) / 1000;
  if (seconds < 60) return fmt::format("{}s", seconds);
  if (seconds < 3600) return fmt::format("{}m{}s", seconds / 60, seconds % 60);
  if (seconds < 3 * 86'400) return fmt::format("{}h{}m", seconds / 3600, seconds / 60 % 60);
  return fmt::format("{}d", seconds / 86'400);
}

std::string bytes_text(std::int64_t bytes) {
  if (bytes < 1024) return fmt::format("{} B", bytes);
  constexpr std::string_view kUnits = "KMGTPE";
  double value = static_cast<double>(bytes) / 1024;
  std::size_t unit = 0;
  for (; value >= 1024; value /= 1024) ++unit;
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

std::string printable(std::string_view text) {
  std::string shown;
  for (const char c : text)
    shown += is_printable(c) ? std::string(1, c) : fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
  return shown;
}

std::string shell_word(std::string_view text) {
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string(text);
  std::string word = "'";
  for (const char c : text) {
    // For fish a backslash escapes within quotes too.
    if (c == '\'' || c == '\\') {
      word += {'\'', '\\', c, '\''};
    } else {
      word += is_printable(c) ? std::string(1, c) : "'$'" + printable({&c, 1}) + "''";
    }
  }
  return word + "'";
}

}  // namespace penstock::diagnosis
