#include "cli/console/topic_schemas.h"

#include <algorithm>

#include "cli/console/record_fetch.h"
#include "cli/view/group_state.h"

namespace penstock::console {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr std::int64_t kRecentOffsets = 20;
constexpr int kRecentPartitions = 3;

bool has_schema_ids(const std::vector<Found>& records, bool is_key) {
  return std::ranges::any_of(records, [is_key](const Found& record) {
    const std::optional<Field>& field = is_key ? record.key : record.value;
    if (!field) return false;
    std::string_view bytes = field->bytes;
    return decode::take_schema_prefix(bytes) ||
           std::ranges::any_of(record.headers, [is_key](const auto& header) {
             return header.first == decode::schema_header_name(is_key);
           });
  });
}

const decode::DecodedField* decoded_part(const Found& record, bool is_key) {
  const std::optional<Field>& field = is_key ? record.key : record.value;
  return field && field->decoded ? &*field->decoded : nullptr;
}

WriteSchema with_recent_message(WriteSchema found, const std::vector<Found>& records, bool is_key) {
  const std::vector<std::string> names = found.schema->message_names();
  for (const Found& record : records) {
    const decode::DecodedField* decoded = decoded_part(record, is_key);
    if (decoded == nullptr || std::ranges::find(names, decoded->record_type) == names.end()) continue;
    found.message = decoded->record_type;
    break;
  }
  return found;
}

}  // namespace

Task<Result<std::optional<WriteSchema>>> TopicSchemas::find(bool is_key) {
  const decode::Framing framing = call_.schemas.files().framing;
  WriteSchema file{.schema = call_.schemas.files().find(topic_, is_key), .origin = "a schema file"};
  if (file.schema && framing == decode::Framing::kNone) co_return file;
  std::optional<WriteSchema> latest;
  if (call_.schemas.has_registry()) {
    CO_TRY_ASSIGN(latest, co_await call_.schemas.fetch_latest(registry::subject_of(topic_, is_key)));
    if (latest && latest->schema->type() != decode::SchemaType::kProtobuf) co_return latest;
  }
  if (!std::exchange(has_read_, true)) recent_ = co_await read_recent_records();
  if (!recent_) co_return fail(recent_.error().context("Failed to read recent records"));
  if (latest) co_return with_recent_message(std::move(*latest), *recent_, is_key);
  if (!file.schema) co_return co_await find_in_recent_records(is_key);
  file.needs_id = framing == decode::Framing::kConfluent || has_schema_ids(*recent_, is_key);
  co_return with_recent_message(std::move(file), *recent_, is_key);
}

Task<Result<WriteSchema>> TopicSchemas::choose(bool is_key, std::optional<std::int32_t> id) {
  if (id && call_.schemas.has_registry()) co_return co_await call_.schemas.fetch_for_encoding(*id);
  CO_TRY_ASSIGN(auto found, co_await find(is_key));
  if (!found) co_return fail(Errc::kNotFound, "no schema was found for topic " + topic_);
  if (found->needs_id && !id) {
    co_return fail(Errc::kInvalidArgument,
                   "this topic's records need a schema ID. Enter the ID of the schema file. If they have "
                   "none, start the console with --schema-framing none.");
  }
  if (id) found->id = id;
  co_return std::move(*found);
}

Task<Result<std::optional<WriteSchema>>> TopicSchemas::find_in_recent_records(bool is_key) {
  if (!call_.schemas.has_registry() && has_schema_ids(*recent_, is_key))
    co_return fail(Errc::kUnsupported,
                   "recent records appear to have a schema ID, but the console has no schema registry");
  Result<std::optional<WriteSchema>> otherwise;
  for (const Found& record : *recent_) {
    const decode::DecodedField* decoded = decoded_part(record, is_key);
    if (decoded == nullptr || !decoded->id) continue;
    if (!decoded->json) {
      // These two errors show that the bytes only look like a schema ID.
      const Errc code = decoded->json.error().code();
      if (code != Errc::kNotFound && code != Errc::kCorrupt) otherwise = fail(decoded->json.error());
    } else if (!decoded->id->guid.empty()) {
      otherwise =
          fail(Errc::kUnsupported, "recent records have a schema GUID, which the console cannot write");
    } else {
      CO_TRY_ASSIGN(WriteSchema found, co_await call_.schemas.fetch_for_encoding(decoded->id->number));
      found.origin = "a recent record";
      co_return with_recent_message(std::move(found), *recent_, is_key);
    }
  }
  co_return otherwise;
}

Task<Result<std::vector<Found>>> TopicSchemas::read_recent_records() {
  std::vector<Found> records;
  if (!metadata_.allows(view::Operation::kRead)) co_return records;
  const std::set<view::TopicPartition> online = metadata_.online();
  CO_TRY_ASSIGN(auto starts, co_await view::log_offsets(call_.admin, online, kafka::kEarliestTimestamp));
  CO_TRY_ASSIGN(const auto ends, co_await view::log_offsets(call_.admin, online, kafka::kLatestTimestamp));
  int partitions = 0;
  for (const auto& [where, end] : ends) {
    const RecordQuery query{
        .from = std::max(starts[where], end - kRecentOffsets), .to = end, .limit = kRecentOffsets};
    if (query.from >= query.to) continue;
    CO_TRY_ASSIGN(const Step step, co_await read_step(call_, where, query));
    for (const Found& record : step.records)
      records.insert(std::ranges::lower_bound(records, record.timestamp, std::greater(), &Found::timestamp),
                     record);
    if (++partitions == kRecentPartitions) break;
  }
  co_return records;
}

}  // namespace penstock::console
