#include "cli/records/record_decoder.h"

#include <cstdio>
#include <memory>

#include <fmt/format.h>

#include "base/config_text.h"
#include "base/text.h"
#include "cli/client/client_config.h"
#include "cli/client/client_properties.h"
#include "cli/records/schema_options.h"
#include "cli/registry/blocking_registry.h"

namespace penstock::cli {

RecordDecoder::Deserializer RecordDecoder::deserializer_of(const Options& options,
                                                           const base::Properties& formatting,
                                                           const base::Properties& overrides,
                                                           const std::string& part) {
  const std::string property = part + ".deserializer";
  // As in Kafka, the option overrides --formatter-config, and --formatter-property overrides both.
  const std::string from_option = options.value_or(part + "-deserializer", "");
  const bool uses_option = !from_option.empty() && !overrides.contains(property);
  const std::string given(
      base::trim_config_value(uses_option ? from_option : property_or(formatting, property, "")));
  if (given.empty()) return {};
  const std::string name = base::to_lower(base::replace_all(
      base::replace_all(given, "org.apache.kafka.common.serialization.", ""), "Deserializer", ""));
  const Deserializer deserializer{.uses_schemas = false, .number = decode::find_number_type(name)};
  if (deserializer.number || name == "string") return deserializer;
  fmt::print(
      stderr,
      "WARN Ignoring {}: this tool cannot load {}. Without --schema-registry or a schema file, it prints "
      "the raw bytes.\n",
      uses_option ? "--" + part + "-deserializer" : property, given);
  return {};
}

base::Result<RecordDecoder> RecordDecoder::of(const Options& options, const base::Properties& formatting) {
  TRY_ASSIGN(const auto overrides, properties_of(options, {}, {"property", "formatter-property"}));
  RecordDecoder decoder;
  decoder.of_keys_ = deserializer_of(options, formatting, overrides, "key");
  decoder.of_values_ = deserializer_of(options, formatting, overrides, "value");
  decoder.of_headers_ = deserializer_of(options, formatting, overrides, "headers");
  // A variable must not change what a script reads from a pipe.
  TRY_ASSIGN(SchemaOptions schemas, read_schema_options(options, RegistryVariables::kIgnored));
  decoder.files_ = std::move(schemas.files);
  if (schemas.registry)
    decoder.registry_ = std::make_shared<registry::BlockingRegistry>(std::move(*schemas.registry));
  return decoder;
}

std::optional<DecodedPart> RecordDecoder::decode_key(std::string_view topic,
                                                     const OutputRecord& record) const {
  return decode_part(topic, record, true);
}

std::optional<DecodedPart> RecordDecoder::decode_value(std::string_view topic,
                                                       const OutputRecord& record) const {
  return decode_part(topic, record, false);
}

std::optional<DecodedPart> RecordDecoder::decode_header(std::optional<std::string_view> bytes) const {
  if (!bytes || !of_headers_.number) return std::nullopt;
  return DecodedPart{decode::java_number_text(*of_headers_.number, *bytes)};
}

std::optional<DecodedPart> RecordDecoder::decode_part(std::string_view topic, const OutputRecord& record,
                                                      bool is_key) const {
  const Deserializer& deserializer = is_key ? of_keys_ : of_values_;
  const std::optional<std::string_view>& bytes = is_key ? record.key : record.value;
  if (!bytes) return std::nullopt;
  if (deserializer.number) return DecodedPart{decode::java_number_text(*deserializer.number, *bytes)};
  if (!deserializer.uses_schemas || (files_.empty() && !registry_)) return std::nullopt;
  decode::EncodedField field{topic, is_key, *bytes};
  for (const auto& [name, value] : record.headers) {
    if (name == decode::schema_header_name(is_key)) field.schema_header = value;
  }
  decode::SchemaLookup lookup;
  if (registry_)
    lookup = [&](const decode::SchemaId& id) { return registry_->find(id, field.topic, field.is_key); };
  auto decoded = decode::decode_field(field, files_, lookup);
  if (!decoded) return std::nullopt;
  return DecodedPart{std::move(decoded->json), decode::type_name(decoded->type), std::move(decoded->id),
                     std::move(decoded->record_type)};
}

}  // namespace penstock::cli
