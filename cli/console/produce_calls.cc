#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/aio/sleep.h"
#include "base/log.h"
#include "base/text.h"
#include "cli/console/calls.h"
#include "cli/console/record_fetch.h"
#include "cli/console/topic_schemas.h"
#include "cli/console/user_actions.h"
#include "cli/decode/field_encoder.h"
#include "kafka/hashing.h"
#include "kafka/messages/init_producer_id_request.h"
#include "kafka/messages/init_producer_id_response.h"
#include "kafka/messages/produce_request.h"
#include "kafka/messages/produce_response.h"
#include "kafka/record_batch_builder.h"

namespace penstock::console {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr std::int32_t kProduceTimeoutMs = 4000;
constexpr const char* kOutcomeUnknown =
    "The record may or may not have been written, so producing it again can create a duplicate";

// This is the key or the value of the record to produce.
struct RecordPart {
  bool is_key;
  const char* name;
  const char* schema_parameter;
};
constexpr RecordPart kKeyPart{true, "key", "keySchema"};
constexpr RecordPart kValuePart{false, "value", "valueSchema"};

using PartBytes = std::optional<std::string>;

// The registry does not know the session's user, so the topic's ACLs must be checked before it is called.
Task<Result<view::Topic>> writable_topic(const Call& call, std::string topic) {
  CO_TRY_ASSIGN(view::Topic metadata, co_await view::describe_topic(call.admin, topic, true));
  if (!metadata.allows(view::Operation::kWrite))
    co_return fail(Errc::kPermissionDenied,
                   fmt::format("You are not authorized to write to topic {}.", topic));
  co_return std::move(metadata);
}

Task<Result<std::string>> encode_part(const Call& call, TopicSchemas& schemas, RecordPart part,
                                      std::string json) {
  const Json& choice = value_in(call.values, part.schema_parameter);
  std::optional<std::int32_t> id;
  if (!value_in(choice, "id").is_null()) {
    CO_TRY_ASSIGN(const auto number, needed_number(choice, "id", 1, INT32_MAX));
    id = static_cast<std::int32_t>(number);
  }
  CO_TRY_ASSIGN(const WriteSchema chosen, co_await schemas.choose(part.is_key, id));
  const std::string message = text_in(choice, "message").value_or(chosen.message);
  co_return co_await aio::run_blocking(call.reactor, [&]() -> Result<std::string> {
    TRY_ASSIGN(const auto encoder, decode::FieldEncoder::create(chosen.schema, chosen.id, message));
    return encoder.encode(json);
  });
}

Task<Result<PartBytes>> bytes_of_part(const Call& call, TopicSchemas& schemas, RecordPart part) {
  PartBytes text = text_in(call.values, part.name);
  // Anything else would be written as null, which in a compacted topic deletes the key.
  if (!text && !value_in(call.values, part.name).is_null())
    co_return fail(Errc::kInvalidArgument, fmt::format("{} must be a string or null.", part.name));
  const Json& choice = value_in(call.values, part.schema_parameter);
  if (!text || choice.is_null()) co_return std::move(text);
  if (!choice.is_object())
    co_return fail(Errc::kInvalidArgument,
                   fmt::format("{} must be an object or null.", part.schema_parameter));
  // Serializers write a tombstone for null. As in `penstock produce`, that must be requested explicitly.
  if (base::trim(*text) == "null")
    co_return fail(Errc::kInvalidArgument,
                   fmt::format("Nothing was written. To write a null {0}, leave the {0} out.", part.name));
  auto encoded = co_await encode_part(call, schemas, part, std::move(*text));
  if (!encoded)
    co_return fail(
        encoded.error().context(fmt::format("Nothing was written. Failed to encode the {}", part.name)));
  co_return PartBytes(std::move(*encoded));
}

// Returns an empty text if no confirmation is needed. It names both parts, because one confirmation covers
// both.
Task<std::string> raw_bytes_warning(const Call& call, TopicSchemas& schemas) {
  if (value_in(call.values, "confirmRaw") == true) co_return "";
  std::string reasons;
  for (const RecordPart part : {kKeyPart, kValuePart}) {
    if (value_in(call.values, part.name).is_null() || !value_in(call.values, part.schema_parameter).is_null())
      continue;
    const auto found = co_await schemas.find(part.is_key);
    if (!found) {
      reasons += fmt::format("This topic's {}s may have a schema: {}. ", part.name, found.error().what());
    } else if (*found) {
      reasons += fmt::format("This topic's {}s have a schema, from {}. ", part.name, (*found)->origin);
    }
  }
  if (!reasons.empty()) reasons += "Consumers that expect a schema fail on raw bytes. Nothing was written.";
  co_return reasons;
}

Answer describe_part(const Call& call, TopicSchemas& schemas, RecordPart part) {
  CO_TRY_ASSIGN(const auto found, co_await schemas.find(part.is_key));
  if (!found) co_return Json();
  const auto create = [&] { return decode::FieldEncoder::create(found->schema, found->id, found->message); };
  CO_TRY_ASSIGN(const auto encoder, co_await aio::run_blocking(call.reactor, create));
  Json json = co_await call.schemas.describe(found->schema);
  json["name"] = encoder.record_type();
  json["uncheckedKeywords"] = encoder.unchecked_keywords();
  json["origin"] = found->origin;
  json["needsId"] = found->needs_id;
  if (found->id) json["schemaId"] = *found->id;
  co_return json;
}

// With a producer id, so that a request that is sent again writes nothing twice.
Task<Result<base::Bytes>> batch_of(const Call& call, PartBytes key, PartBytes value) {
  std::vector<kafka::RecordHeader> headers;
  const auto bytes_in = [](const Json& values, const char* name) -> std::optional<base::ByteSpan> {
    const Json& text = value_in(values, name);
    return text.is_string() ? std::optional(base::as_bytes(text.get_ref<const std::string&>()))
                            : std::nullopt;
  };
  for (const Json& header : value_in(call.values, "headers")) {
    const auto name = bytes_in(header, "key");
    if (!name) co_return fail(Errc::kInvalidArgument, "Each header must have a key.");
    headers.push_back({base::as_text(*name), bytes_in(header, "value")});
  }
  kafka::InitProducerIdRequest request;
  request.transactional_id.reset();
  CO_TRY_ASSIGN(const auto producer, co_await call.admin.ask_broker(kafka::kNoNode, request));
  if (producer.error_code != 0) co_return fail(kafka::response_error(producer.error_code));
  kafka::RecordBatchBuilder batch({.producer_id = kafka::ProducerId(producer.producer_id),
                                   .producer_epoch = kafka::ProducerEpoch(producer.producer_epoch),
                                   .base_sequence = 0});
  const auto span = [](const std::string& bytes) { return base::as_bytes(bytes); };
  batch.append(call.reactor.wall_ms(), key.transform(span), value.transform(span), headers);
  co_return batch.build();
}

// Where Java's producer would put it.
Result<std::int64_t> partition_of(const Call& call, const PartBytes& key, std::int32_t count) {
  if (!value_in(call.values, "partition").is_null() || count == 0)
    return needed_number(call.values, "partition", 0, count - 1);
  if (key) return kafka::partition_for_key(base::as_bytes(*key), count);
  return static_cast<std::int64_t>(call.random.below(static_cast<std::uint64_t>(count)));
}

}  // namespace

Answer produce_schemas_call(const Call& call) {
  CO_TRY_ASSIGN(const std::string name, needed_text(call.values, "topic"));
  CO_TRY_ASSIGN(const view::Topic metadata, co_await writable_topic(call, name));
  TopicSchemas schemas(call, name, metadata);
  Json json;
  for (const RecordPart part : {kKeyPart, kValuePart}) {
    auto described = co_await describe_part(call, schemas, part);
    json[part.name] = described ? std::move(*described) : Json{{"problem", described.error().what()}};
  }
  co_return json;
}

Answer produce_call(const Call& call) {
  CO_TRY_ASSIGN(const std::string name, needed_text(call.values, "topic"));
  CO_TRY_ASSIGN(const view::Topic metadata, co_await writable_topic(call, name));
  TopicSchemas schemas(call, name, metadata);
  CO_TRY_ASSIGN(PartBytes key, co_await bytes_of_part(call, schemas, kKeyPart));
  CO_TRY_ASSIGN(PartBytes value, co_await bytes_of_part(call, schemas, kValuePart));
  CO_TRY_ASSIGN(const auto index,
                partition_of(call, key, static_cast<std::int32_t>(metadata.partitions.size())));
  CO_TRY_ASSIGN(const kafka::NodeId leader, leader_of(metadata, static_cast<std::int32_t>(index)));
  const std::string warning = co_await raw_bytes_warning(call, schemas);
  if (!warning.empty()) co_return Json{{"error", warning}, {kNeedsConfirmation, true}};
  CO_TRY_ASSIGN(base::Bytes batch, co_await batch_of(call, std::move(key), std::move(value)));
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kProduceTimeoutMs;
  auto& topic = request.topic_data.emplace_back();
  topic.name = name;
  topic.topic_id = metadata.id;
  topic.partition_data.push_back(
      {static_cast<std::int32_t>(index), kafka::RecordsRef::shared(std::move(batch))});
  // This precedes the request, because a record may be written although no response arrives.
  log_user_action(fmt::format("User {} is producing a record to partition {} of topic {}",
                              view::text_of(call.session.user), index, view::text_of(name)));
  const auto told = co_await call.admin.ask_broker(leader, std::move(request));
  if (!told) co_return fail(told.error().context(kOutcomeUnknown));
  if (told->responses.empty() || told->responses[0].partition_responses.empty())
    co_return fail(Errc::kCorrupt, "The broker returned an empty Produce response.");
  const auto& result = told->responses[0].partition_responses[0];
  if (result.error_code == 0) co_return Json{{"partition", index}, {"offset", result.base_offset}};
  const base::Error refused = kafka::response_error(result.error_code, result.error_message);
  co_return fail(refused.code() == Errc::kUnavailable ? refused.context(kOutcomeUnknown) : refused);
}

}  // namespace penstock::console
