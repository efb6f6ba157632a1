#include "cli/partition_file.h"

#include <set>

#include <fmt/format.h>

#include "base/json_depth.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;
using nlohmann::json;

Result<std::vector<json>> parse_list(std::string_view text, const std::string& name) {
  if (base::is_json_deeper_than(text)) return fail(Errc::kInvalidArgument, "The input is nested too deeply");
  const json parsed = json::parse(text, nullptr, false);
  if (parsed.is_discarded() || !parsed.is_object())
    return fail(Errc::kInvalidArgument, "The input string is not a valid JSON");
  const auto version = parsed.find("version");
  if (version != parsed.end() && *version != 1) {
    return fail(Errc::kInvalidArgument, fmt::format("Not supported version field value {}", version->dump()));
  }
  const auto list = parsed.find(name);
  if (list == parsed.end()) return fail(Errc::kNotFound, fmt::format("Missing {} field", name));
  if (!list->is_array()) return fail(Errc::kInvalidArgument, fmt::format("'{}' is no list", name));
  for (const json& entry : *list) {
    if (!entry.is_object()) {
      return fail(Errc::kInvalidArgument, fmt::format("'{}' has {}, which is no object", name, entry.dump()));
    }
  }
  return std::vector<json>(list->begin(), list->end());
}

Result<std::string> text_of(const json& object, const std::string& field) {
  const auto found = object.find(field);
  if (found != object.end() && found->is_string()) return found->get<std::string>();
  return fail(Errc::kInvalidArgument, fmt::format("{} has no '{}' that is text", object.dump(), field));
}

Result<std::int64_t> number_of(const json& object, const std::string& field) {
  const auto found = object.find(field);
  // 2^64 - 1 would come out as -1, which to kafka-delete-records is "all".
  const bool is_too_large =
      found != object.end() && found->is_number_unsigned() && found->get<std::uint64_t>() > INT64_MAX;
  if (is_too_large)
    return fail(Errc::kInvalidArgument, fmt::format("'{}' of {} is too large", field, object.dump()));
  if (found != object.end() && found->is_number_integer()) return found->get<std::int64_t>();
  return fail(Errc::kInvalidArgument, fmt::format("{} has no '{}' that is a number", object.dump(), field));
}

Result<std::vector<PartitionEntry>> parse_partitions(std::string_view text) {
  TRY_ASSIGN(std::vector<json> list, parse_list(text, "partitions"));
  std::vector<PartitionEntry> entries;
  std::set<TopicPartition> seen;
  std::set<std::string> twice;
  for (json& fields : list) {
    PartitionEntry entry;
    TRY_ASSIGN(entry.where.topic, text_of(fields, "topic"));
    TRY_ASSIGN(const std::int64_t partition, number_of(fields, "partition"));
    if (partition < 0 || partition > INT32_MAX)
      return fail(Errc::kInvalidArgument, fmt::format("{} is no partition", partition));
    entry.where.partition = static_cast<std::int32_t>(partition);
    entry.fields = std::move(fields);
    if (!seen.insert(entry.where).second) twice.insert(entry.where.to_string());
    entries.push_back(std::move(entry));
  }
  if (twice.empty()) return entries;
  return fail(Errc::kInvalidArgument,
              fmt::format("The file contains duplicate topic partitions: {}", fmt::join(twice, ",")));
}

}  // namespace penstock::cli
