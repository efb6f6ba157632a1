#include "cli/cluster/partition_file.h"

#include <algorithm>
#include <cstdio>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/json_depth.h"
#include "cli/client/client_config.h"
#include "cli/client/kafka_tool.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;
using nlohmann::json;

namespace {

// The positions that nlohmann::json does not report. They are exact up to the first syntax error.
struct JsonOutline {
  std::size_t size = 0;  // Of the first document.
  std::size_t last_line = 1;
  bool is_too_deep = false;  // The outline ends at the bracket that exceeds the limit.
  std::size_t version_line = 1;
  std::size_t list_line = 1;
  std::vector<std::size_t> entry_lines;
};

// Returns the position after the string whose opening quote is at `at`.
std::size_t skip_json_string(std::string_view text, std::size_t at) {
  for (++at; at < text.size() && text[at] != '"'; ++at) {
    if (text[at] == '\\') ++at;
  }
  return std::min(at + 1, text.size());
}

JsonOutline outline_json(std::string_view text, std::string_view list_name) {
  JsonOutline outline;
  std::size_t& at = outline.size;
  int depth = 0;
  char previous = 0;  // The last character that is not blank.
  bool is_in_list = false;
  while (at < text.size()) {
    const char c = text[at];
    const std::size_t begin = std::exchange(at, c == '"' ? skip_json_string(text, at) : at + 1);
    if (c == '\n') ++outline.last_line;
    if (std::string_view(" \t\r\n").contains(c)) continue;
    const bool begins_item = std::string_view("{[,").contains(std::exchange(previous, c));
    if (begins_item && depth == 1 && c == '"') {
      const std::string_view key = text.substr(begin + 1, at - begin - 2);
      is_in_list = !list_name.empty() && key == list_name;
      if (key == "version") outline.version_line = outline.last_line;
      if (is_in_list) outline.list_line = outline.last_line;
      if (is_in_list) outline.entry_lines.clear();
    }
    if (begins_item && depth == 2 && is_in_list) outline.entry_lines.push_back(outline.last_line);
    outline.is_too_deep = (c == '{' || c == '[') && ++depth > base::kJsonDepthMax;
    if (outline.is_too_deep || ((c == '}' || c == ']') && --depth == 0)) break;
  }
  return outline;
}

Result<json> parse_json_object(std::string_view text) {
  constexpr std::string_view kInvalid = "The input string is not a valid JSON";
  if (text.starts_with("Current partition replica assignment")) {
    return refuse_line(1,
                       "This is the whole output of --generate. Keep only the JSON line after 'Proposed "
                       "partition reassignment configuration'");
  }
  const JsonOutline outline = outline_json(text, "");
  if (outline.is_too_deep) {
    return refuse_line(outline.last_line,
                       fmt::format("The input is nested more than {} levels deep", base::kJsonDepthMax));
  }
  try {
    json parsed = json::parse(text);
    if (!parsed.is_object()) return refuse_line(1, fmt::format("{} object", kInvalid));
    return parsed;
  } catch (const json::exception& error) {
    // "[json.exception.parse_error.101] parse error at line 2, column 7: syntax error ..."
    const std::string_view what = error.what();
    return fail(Errc::kInvalidArgument,
                fmt::format("{}: {:.300}", kInvalid, what.substr(what.find(' ') + 1)));
  }
}

}  // namespace

std::unexpected<base::Error> refuse_line(std::size_t line, std::string_view cause) {
  return fail(Errc::kInvalidArgument, fmt::format("line {}: {}", line, cause));
}

Result<std::string> read_json_document(const std::string& path) {
  TRY_ASSIGN(std::string text, read_text_file(path, kPartitionFileBytesMax));
  const JsonOutline outline = outline_json(text, "");
  const bool has_more = text.find_first_not_of(" \t\r\n", outline.size) != std::string::npos;
  if (!has_more || outline.is_too_deep || !is_kafka_tool_mode()) return text;
  if (!json::accept(std::string_view(text).substr(0, outline.size))) return text;
  fmt::print(stderr, "WARN {}: line {}: Ignoring the text after the first JSON document.\n", path,
             outline.last_line);
  text.resize(outline.size);
  return text;
}

Result<std::vector<ListEntry>> parse_list(std::string_view text, const std::string& name) {
  TRY_ASSIGN(json parsed, parse_json_object(text));
  const JsonOutline outline = outline_json(text, name);
  const auto version = parsed.find("version");
  if (version != parsed.end() && *version != 1) {
    return refuse_line(outline.version_line,
                       fmt::format("Not supported version field value {:.80}", version->dump()));
  }
  const auto list = parsed.find(name);
  if (list == parsed.end()) return refuse_line(1, fmt::format("Missing {} field", name));
  if (!list->is_array()) return refuse_line(outline.list_line, fmt::format("'{}' is not a list", name));
  std::vector<ListEntry> entries;
  for (json& entry : *list) {
    // The outline misses a list whose name is written with escapes.
    const std::size_t line =
        entries.size() < outline.entry_lines.size() ? outline.entry_lines[entries.size()] : 1;
    if (!entry.is_object())
      return refuse_line(line,
                         fmt::format("'{}' contains {:.80}, which is not an object", name, entry.dump()));
    entries.push_back({std::move(entry), line});
  }
  return entries;
}

Result<std::string> text_of(const json& object, const std::string& field) {
  const auto found = object.find(field);
  if (found != object.end() && found->is_string()) return found->get<std::string>();
  return fail(Errc::kInvalidArgument, fmt::format("'{}' must be a string in {:.200}", field, object.dump()));
}

Result<std::int64_t> number_of(const json& object, const std::string& field) {
  const auto found = object.find(field);
  // 2^64 - 1 would come out as -1, which to kafka-delete-records is "all".
  const bool is_too_large =
      found != object.end() && found->is_number_unsigned() && found->get<std::uint64_t>() > INT64_MAX;
  if (is_too_large)
    return fail(Errc::kInvalidArgument, fmt::format("'{}' is too large in {:.200}", field, object.dump()));
  if (found != object.end() && found->is_number_integer()) return found->get<std::int64_t>();
  return fail(Errc::kInvalidArgument,
              fmt::format("'{}' must be an integer in {:.200}", field, object.dump()));
}

Result<std::vector<PartitionEntry>> parse_partitions(std::string_view text) {
  TRY_ASSIGN(std::vector<ListEntry> list, parse_list(text, "partitions"));
  std::vector<PartitionEntry> entries;
  std::set<TopicPartition> seen;
  std::set<std::string> twice;
  std::size_t first_duplicate_line = 0;
  for (auto& [fields, line] : list) {
    const auto topic = text_of(fields, "topic");
    if (!topic) return refuse_line(line, topic.error().what());
    const auto partition = number_of(fields, "partition");
    if (!partition) return refuse_line(line, partition.error().what());
    if (*partition < 0 || *partition > INT32_MAX)
      return refuse_line(line, fmt::format("{} is not a valid partition", *partition));
    const TopicPartition where{*topic, static_cast<std::int32_t>(*partition)};
    if (twice.empty()) first_duplicate_line = line;
    if (!seen.insert(where).second) twice.insert(where.to_string());
    entries.push_back({where, std::move(fields), line});
  }
  if (twice.empty()) return entries;
  return refuse_line(first_duplicate_line,
                     fmt::format("The file contains duplicate topic partitions: {}", fmt::join(twice, ",")));
}

}  // namespace penstock::cli
