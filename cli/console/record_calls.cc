#include <nlohmann/json.hpp>

#include "cli/console/calls.h"
#include "cli/console/record_fetch.h"

namespace penstock::console {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr std::int64_t kRecordsMax = 100;
constexpr std::size_t kSearchBytesMax = 1024;

Result<RecordQuery> query_of(const Json& values) {
  RecordQuery query{.key = text_in(values, "key"),
                    .text = text_in(values, "text"),
                    .keeps_last = value_in(values, "keepLast") == true,
                    .is_whole = value_in(values, "whole") == true};
  TRY_ASSIGN(query.from, needed_number(values, "from", 0, INT64_MAX - 1));
  TRY_ASSIGN(query.to,
             needed_number(values, "to", query.from + 1, query.is_whole ? query.from + 1 : INT64_MAX));
  TRY_ASSIGN(const std::int64_t limit, needed_number(values, "limit", 1, kRecordsMax));
  query.limit = static_cast<std::size_t>(limit);
  if (query.text && query.text->size() > kSearchBytesMax)
    return fail(Errc::kInvalidArgument, "The search text is too long.");
  if (const auto field = text_in(values, "field")) {
    if (field->size() > kSearchBytesMax) return fail(Errc::kInvalidArgument, "The field filter is too long.");
    TRY_ASSIGN(query.field, decode::FieldFilter::parse(*field));
  }
  return query;
}

Task<Result<view::TopicPartition>> requested_partition(const Call& call) {
  CO_TRY_ASSIGN(const std::string name, needed_text(call.values, "topic"));
  CO_TRY_ASSIGN(const view::Topic topic, co_await view::describe_topic(call.admin, name));
  CO_TRY_ASSIGN(const auto index,
                needed_number(call.values, "partition", 0, std::ssize(topic.partitions) - 1));
  CO_TRY(leader_of(topic, static_cast<std::int32_t>(index)));
  co_return view::TopicPartition{name, static_cast<std::int32_t>(index)};
}

}  // namespace

Answer records_call(const Call& call) {
  CO_TRY_ASSIGN(const RecordQuery query, query_of(call.values));
  CO_TRY_ASSIGN(const auto where, co_await requested_partition(call));
  CO_TRY_ASSIGN(const Step step, co_await read_step(call, where, query));
  co_return json_of(step, where.partition);
}

Answer record_schema_call(const Call& call) {
  CO_TRY_ASSIGN(const auto offset, needed_number(call.values, "offset", 0, INT64_MAX - 1));
  CO_TRY_ASSIGN(const auto where, co_await requested_partition(call));
  const RecordQuery query{.from = offset, .to = offset + 1};
  CO_TRY_ASSIGN(const Step step, co_await read_step(call, where, query));
  if (step.records.empty()) co_return fail(Errc::kNotFound, "The record no longer exists.");
  const bool is_key = value_in(call.values, "isKey") == true;
  const std::optional<Field>& field = is_key ? step.records[0].key : step.records[0].value;
  if (!field || !field->decoded) co_return fail(Errc::kNotFound, "The record has no schema.");
  if (!field->decoded->json) co_return fail(field->decoded->json.error());
  decode::SharedSchema schema = call.schemas.files().find(where.topic, is_key);
  if (field->decoded->id) {
    CO_TRY_ASSIGN(schema, call.schemas.cached(*field->decoded->id));
  }
  co_return co_await call.schemas.describe(schema);
}

}  // namespace penstock::console
