#include "cli/records/record_encoder.h"

#include <cstdio>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "cli/framework/refuse.h"
#include "cli/records/schema_options.h"
#include "cli/registry/blocking_registry.h"

namespace penstock::cli {
namespace {

// These are the options for keys, or those for values.
struct SchemaChoice {
  std::string part;  // This is "key" or "value".
  decode::SharedSchema schema;
  std::string default_subject;
  std::optional<std::string> subject, message;
  std::optional<std::int32_t> id{};
  decode::AvroJson avro_json = decode::AvroJson::kUnspecified;

  bool is_explicit() const { return schema || subject || message || id; }
};

base::Result<SchemaChoice> read_schema_choice(const Options& options, const SchemaOptions& schemas,
                                              const std::string& topic, bool is_key) {
  const std::string part = is_key ? "key" : "value";
  SchemaChoice choice{part, schemas.files.find(topic, is_key), registry::subject_of(topic, is_key),
                      options.value(part + "-subject"), options.value(part + "-message")};
  if (const auto form = options.value("avro-json")) {
    if (form != "avro" && form != "plain") return refuse("--avro-json must be avro or plain");
    choice.avro_json = form == "avro" ? decode::AvroJson::kAvro : decode::AvroJson::kPlain;
  }
  TRY_ASSIGN(const auto id, options.number(part + "-schema-id", 1, INT32_MAX));
  if (id) choice.id = static_cast<std::int32_t>(*id);
  if (!choice.schema && options.has(part + "-schema"))
    return refuse(fmt::format("--{}-schema names no file for the topic {}", part, topic));
  if (choice.subject && (choice.schema || id))
    return refuse(fmt::format("--{0}-subject cannot be combined with --{0}-schema or --{0}-schema-id", part));
  if (!choice.schema) {
    if (schemas.registry || !choice.is_explicit()) return choice;
    return refuse(fmt::format("the {0} has no schema; add --schema-registry or --{0}-schema", part));
  }
  const bool is_bare = schemas.files.framing == decode::Framing::kNone;
  if (id && is_bare)
    return refuse(fmt::format("--{}-schema-id cannot be combined with --schema-framing none", part));
  if (id || is_bare || (!schemas.registry && schemas.files.framing == decode::Framing::kAuto)) return choice;
  return refuse(
      fmt::format("a schema file has no ID, which a registry's consumers need; add --{}-schema-id, or "
                  "--schema-framing none to write no ID",
                  part));
}

// Leaves the choice without a schema if the subject does not exist and is not required.
base::Result<> fetch_chosen_schema(const registry::RegistrySettings& settings, bool is_required,
                                   SchemaChoice& choice) {
  registry::BlockingRegistry client(settings);
  const std::string subject = choice.subject.value_or(choice.default_subject);
  std::optional<registry::RegisteredSchema> found;
  if (choice.id) {
    TRY_ASSIGN(found, client.fetch_for_encoding(*choice.id));
  } else {
    TRY_ASSIGN(found, client.fetch_latest(subject));
  }
  if (found) {
    choice.id = found->id;
    TRY_ASSIGN(choice.schema, decode::compile_schema(found->source));
  } else if (is_required || choice.is_explicit()) {
    return refuse(
        fmt::format("the registry has no subject {0}; select a schema with --{1}-subject or --{1}-schema-id",
                    subject, choice.part));
  } else {
    fmt::print(stderr, "WARN The registry has no subject {}, so {}s are written as text.\n", subject,
               choice.part);
  }
  return {};
}

base::Result<std::optional<decode::FieldEncoder>> chosen_encoder(const SchemaOptions& schemas,
                                                                 SchemaChoice choice, bool is_required) {
  if (!choice.schema && schemas.registry) TRY(fetch_chosen_schema(*schemas.registry, is_required, choice));
  if (!choice.schema) return std::nullopt;
  auto encoder =
      decode::FieldEncoder::create(choice.schema, choice.id, choice.message.value_or(""), choice.avro_json);
  if (!encoder) return base::fail(encoder.error().context(fmt::format("Cannot encode {}s", choice.part)));
  if (!encoder->unchecked_keywords().empty()) {
    fmt::print(stderr, "WARN These keywords of the {}'s JSON schema are not checked: {}.\n", choice.part,
               fmt::join(encoder->unchecked_keywords(), ", "));
  }
  if (!choice.message && choice.schema->source().message.empty() &&
      choice.schema->message_names().size() > 1) {
    fmt::print(stderr,
               "Encoding {0}s as {1}, the schema's first message. Select another with --{0}-message.\n",
               choice.part, encoder->record_type());
  }
  return std::move(*encoder);
}

base::Result<> encode_record_part(const std::optional<decode::FieldEncoder>& encoder, std::string_view part,
                                  std::optional<std::string>& text) {
  if (!encoder || !text) return {};
  if (base::trim(*text) == "null") {
    // jq prints null for a mistyped path, and a tombstone deletes its key from a compacted topic.
    return refuse(fmt::format(
        "The {} is null; to write tombstones and null keys, set the reader property null.marker=null", part));
  }
  auto bytes = encoder->encode(*text);
  if (!bytes) {
    const std::string& type = encoder->record_type();
    return base::fail(bytes.error().context(
        fmt::format("Failed to encode the {}{}{}", part, type.empty() ? "" : " as ", type)));
  }
  text = std::move(*bytes);
  return {};
}

}  // namespace

base::Result<RecordEncoder> RecordEncoder::of(const Options& options, const std::string& topic,
                                              bool has_keys) {
  // A variable must not change what a script writes.
  TRY_ASSIGN(const SchemaOptions schemas, read_schema_options(options, RegistryVariables::kIgnored));
  TRY_ASSIGN(const SchemaChoice key, read_schema_choice(options, schemas, topic, true));
  TRY_ASSIGN(const SchemaChoice value, read_schema_choice(options, schemas, topic, false));
  if (key.is_explicit() && !has_keys)
    return refuse("a schema for keys requires --key, --key-separator or the reader property parse.key=true");
  RecordEncoder encoder;
  if (has_keys) {
    TRY_ASSIGN(encoder.of_keys_, chosen_encoder(schemas, key, /*is_required=*/false));
  }
  TRY_ASSIGN(encoder.of_values_, chosen_encoder(schemas, value, /*is_required=*/!key.is_explicit()));
  const auto is_avro = [](const auto& one) { return one && one->schema_type() == decode::SchemaType::kAvro; };
  if (options.has("avro-json") && !is_avro(encoder.of_keys_) && !is_avro(encoder.of_values_))
    return refuse("--avro-json requires an Avro schema for keys or values");
  return encoder;
}

base::Result<> RecordEncoder::encode(InputRecord& record) const {
  TRY(encode_record_part(of_keys_, "key", record.key));
  return encode_record_part(of_values_, "value", record.value);
}

}  // namespace penstock::cli
