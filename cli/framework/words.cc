#include "cli/framework/words.h"

#include <algorithm>
#include <numeric>

#include <fmt/format.h>

namespace penstock::cli {

namespace {

// Levenshtein's.
std::size_t distance(std::string_view from, std::string_view to) {
  std::vector<std::size_t> row(to.size() + 1);
  std::iota(row.begin(), row.end(), 0);
  for (const char c : from) {
    std::size_t diagonal = row[0]++;
    for (std::size_t i = 1; i < row.size(); ++i)
      diagonal =
          std::exchange(row[i], std::min({row[i] + 1, row[i - 1] + 1, diagonal + (c == to[i - 1] ? 0 : 1)}));
  }
  return row.back();
}

}  // namespace

std::string size_text(std::optional<std::int64_t> bytes) {
  return bytes ? diagnosis::bytes_text(*bytes) : "";
}

std::string number_text(std::optional<std::int64_t> number) { return number ? std::to_string(*number) : ""; }

std::string ids_text(const std::vector<std::int32_t>& ids) { return fmt::format("{}", fmt::join(ids, ",")); }

std::string did_you_mean(std::string_view word, const std::vector<std::string>& known) {
  std::size_t least = word.size() < 4 ? 2 : 3;  // Too far.
  const std::string* nearest = nullptr;
  for (const std::string& one : known) {
    if (one.size() >= word.size() + least || word.size() >= one.size() + least) continue;
    if (const std::size_t steps = distance(word, one); steps < least) {
      least = steps;
      nearest = &one;
    }
  }
  return nearest == nullptr ? "" : fmt::format(" Did you mean '{}'?", printable(*nearest));
}

}  // namespace penstock::cli
