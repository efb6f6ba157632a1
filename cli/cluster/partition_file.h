// The JSON files that Kafka's tools take: {"version": 1, "partitions": [{"topic": "t", "partition": 0,
// ...}]}.
//
// Threads: pure functions, except for those that read a file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "cli/groups/reset_plan.h"

namespace penstock::cli {

struct ListEntry {
  nlohmann::json fields;  // An object.
  std::size_t line = 0;   // The line on which it begins.
};

struct PartitionEntry {
  TopicPartition where;
  nlohmann::json fields;  // An object: the others beside topic and partition too.
  std::size_t line = 0;
};

// Returns the first JSON document of a file. Kafka's tools ignore what follows it, so that is a warning under
// their names and an error otherwise. ERRORS: also those of read_file_up_to().
base::Result<std::string> read_json_document(const std::string& path);

// Calls `parse` with the document of a file, and names the file in its error.
template <typename Parse>
auto parse_json_file(const std::string& path, const Parse& parse) -> decltype(parse(std::string_view())) {
  TRY_ASSIGN(const std::string text, read_json_document(path));
  auto parsed = parse(text);
  if (!parsed) return base::fail(parsed.error().context(path));
  return parsed;
}

std::unexpected<base::Error> refuse_line(std::size_t line, std::string_view cause);

// The objects of the list `name`; "version" may be left out.
// ERRORS: kInvalidArgument naming the line, also for another version and for a missing list.
base::Result<std::vector<ListEntry>> parse_list(std::string_view text, const std::string& name);

// ERRORS: as above; kInvalidArgument naming what an entry lacks, or the partitions that are there twice.
base::Result<std::vector<PartitionEntry>> parse_partitions(std::string_view text);

// A field of an object. ERRORS: kInvalidArgument naming the field.
base::Result<std::string> text_of(const nlohmann::json& object, const std::string& field);
base::Result<std::int64_t> number_of(const nlohmann::json& object, const std::string& field);

}  // namespace penstock::cli
