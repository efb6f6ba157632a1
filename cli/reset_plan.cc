#include "cli/reset_plan.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include <fmt/format.h>

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

namespace {

// The fields of one line; nullopt when a quote does not end. A quote within quotes is written twice.
std::optional<std::vector<std::string>> split_line(std::string_view line) {
  std::vector<std::string> fields(1);
  bool is_quoted = false;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (is_quoted && c == '"' && line.substr(i + 1).starts_with('"')) {
      fields.back() += line[++i];
    } else if (c == '"' && (is_quoted || fields.back().empty())) {
      is_quoted = !is_quoted;
    } else if (c == ',' && !is_quoted) {
      fields.emplace_back();
    } else {
      fields.back() += c;
    }
  }
  if (is_quoted) return std::nullopt;
  return fields;
}

template <typename T>
std::optional<T> read_number(std::string_view text) {
  T number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number < 0) return std::nullopt;
  return number;
}

// Kafka's writer quotes all that is long, and whatever has a character below '-'.
std::string quoted_if_needed(const std::string& text) {
  constexpr std::size_t kPlainCharsMax = 24;
  if (text.size() <= kPlainCharsMax && std::ranges::none_of(text, [](unsigned char c) { return c < '-'; })) {
    return text;
  }
  std::string quoted = "\"";
  for (const char c : text) quoted.append(c == '"' ? 2 : 1, c);
  return quoted + '"';
}

}  // namespace

Result<ResetPlan> parse_reset_plan(std::string_view text, const std::optional<std::string>& group) {
  ResetPlan plan;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.empty()) continue;
    auto fields = split_line(line);
    if (fields && fields->size() == 3 && group) fields->insert(fields->begin(), *group);
    const bool is_whole = fields && fields->size() == 4;
    const auto partition = is_whole ? read_number<std::int32_t>((*fields)[2]) : std::nullopt;
    const auto offset = is_whole ? read_number<std::int64_t>((*fields)[3]) : std::nullopt;
    if (!partition || !offset) {
      return fail(Errc::kInvalidArgument, fmt::format("line {}: '{}' is not {}topic,partition,offset", number,
                                                      line, group ? "" : "group,"));
    }
    plan[(*fields)[0]][{(*fields)[1], *partition}] = *offset;
  }
  return plan;
}

std::string to_csv(const ResetPlan& plan, bool names_groups) {
  std::string text;
  for (const auto& [group, offsets] : plan) {
    for (const auto& [where, offset] : offsets) {
      if (names_groups) text += quoted_if_needed(group) + ",";
      text += fmt::format("{},{},{}\n", quoted_if_needed(where.topic), where.partition, offset);
    }
  }
  return text;
}

}  // namespace penstock::cli
