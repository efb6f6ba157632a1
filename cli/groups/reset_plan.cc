#include "cli/groups/reset_plan.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/config_text.h"
#include "base/text.h"
#include "base/text_decoding.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr std::size_t kCsvFieldsMax = 4;

// Consumes a field that begins with a quote, and the blanks after it. A quote in it is written twice.
Result<std::string> take_quoted_field(std::string_view& text) {
  std::string field;
  while (text.starts_with('"')) {
    const std::size_t close = text.find('"', 1);
    if (close == std::string_view::npos) return fail(Errc::kInvalidArgument, "missing closing quote");
    field += text.substr(1, close - 1);
    text.remove_prefix(close + 1);
    if (text.starts_with('"')) field += '"';
  }
  text = base::trim_start(text, " \t");
  if (text.empty() || std::string_view(",\r\n").contains(text.front())) return field;
  return fail(Errc::kInvalidArgument, "expected a comma after the closing quote");
}

// Consumes a row and its line end. Blank fields at the end, which spreadsheets add, are dropped. Only a
// quoted field keeps the blanks around it.
Result<std::vector<std::string>> take_csv_row(std::string_view& text) {
  std::vector<std::string> fields;
  for (bool has_more = true; has_more;) {
    std::string field;
    if (text.starts_with('"')) {
      TRY_ASSIGN(field, take_quoted_field(text));
    } else {
      const std::string_view plain = text.substr(0, text.find_first_of(",\r\n"));
      text.remove_prefix(plain.size());
      field = base::trim_config_value(plain);
    }
    if (fields.size() < kCsvFieldsMax) {
      fields.push_back(std::move(field));
    } else if (!base::trim_config_value(field).empty()) {
      return fail(Errc::kInvalidArgument, fmt::format("the row has more than {} fields", kCsvFieldsMax));
    }
    has_more = text.starts_with(',');
    text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(text.size(), 1));
  }
  while (!fields.empty() && base::trim_config_value(fields.back()).empty()) fields.pop_back();
  return fields;
}

// Apostrophes are skipped, so that a name that looks as if it were escaped is escaped again and reads back.
bool is_spreadsheet_formula(std::string_view text) {
  text = base::trim_start(text, "' ");
  return !text.empty() && std::string_view("=+-@\t\r\n").contains(text.front());
}

std::string unescaped_csv_name(std::string_view field) {
  return std::string(field.substr(field.starts_with('\'') && is_spreadsheet_formula(field) ? 1 : 0));
}

Result<std::int64_t> csv_number(base::ConfigType type, std::string_view what, const std::string& field) {
  const auto number = base::parse_config_integer(type, field);
  if (number && *number >= 0) return *number;
  return fail(Errc::kInvalidArgument,
              fmt::format("the {} '{:.80}' is not a non-negative integer in range", what, field));
}

Result<> add_next_row(std::string_view& text, const std::optional<std::string>& group, ResetPlan& plan) {
  TRY_ASSIGN(const auto fields, take_csv_row(text));
  if (fields.empty()) return {};
  const bool names_group = fields.size() == kCsvFieldsMax;
  if (!names_group && (fields.size() != kCsvFieldsMax - 1 || !group)) {
    return fail(
        Errc::kInvalidArgument,
        fmt::format("expected {}topic,partition,offset separated by commas, but the row has {} field(s)",
                    group ? "" : "group,", fields.size()));
  }
  const std::size_t first = names_group ? 1 : 0;
  TRY_ASSIGN(const auto partition, csv_number(base::ConfigType::kInt, "partition", fields[first + 1]));
  TRY_ASSIGN(const auto offset, csv_number(base::ConfigType::kLong, "offset", fields[first + 2]));
  // Blanks can be part of a group id, but not of a topic name.
  const std::string topic = unescaped_csv_name(base::trim_config_value(fields[first]));
  auto& offsets = plan[names_group ? unescaped_csv_name(fields[0]) : *group];
  const auto row = offsets.try_emplace({topic, static_cast<std::int32_t>(partition)}, offset).first;
  if (row->second == offset) return {};
  return fail(Errc::kInvalidArgument, fmt::format("an earlier row has the offset {} for partition {}",
                                                  row->second, row->first.to_string()));
}

// Kafka's writer quotes all that is long, and whatever has a character below '-'.
std::string quoted_if_needed(const std::string& name) {
  constexpr std::size_t kPlainCharsMax = 24;
  const std::string text = is_spreadsheet_formula(name) ? "'" + name : name;
  // In many locales a spreadsheet begins a new cell at a semicolon.
  const bool hides_formula = text.contains(";=") || text.contains(";-") || text.contains(";@");
  if (text.size() <= kPlainCharsMax && !hides_formula &&
      std::ranges::none_of(text, [](unsigned char c) { return c < '-'; })) {
    return text;
  }
  std::string quoted = "\"";
  for (const char c : text) quoted.append(c == '"' ? 2 : 1, c);
  return quoted + '"';
}

}  // namespace

Result<ResetPlan> parse_reset_plan(std::string_view bytes, const std::optional<std::string>& group) {
  TRY_ASSIGN(const std::string decoded, base::decode_by_byte_order_mark(bytes));
  ResetPlan plan;
  std::string_view text = decoded;
  for (std::ptrdiff_t line = 1; !text.empty();) {
    const std::string_view before = text;
    if (const auto added = add_next_row(text, group, plan); !added)
      return fail(added.error().context(fmt::format("line {}", line)));
    const std::string_view row = before.substr(0, before.size() - text.size());
    line += std::max<std::ptrdiff_t>(std::ranges::count(row, '\n'), 1);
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
