// The options that tell `penstock produce`, `consume` and `console` where schemas are.
//
// Threads: one. It reads files.
#pragma once

#include <optional>

#include "cli/decode/field_decoder.h"
#include "cli/framework/options.h"
#include "cli/registry/registry_settings.h"

namespace penstock::cli {

inline constexpr OptionSpec kSchemaRegistryOption = {
    "schema-registry", "URL",
    "Decode Avro, Protobuf and JSON Schema records with this registry. Separate several URLs with commas."};
inline constexpr OptionSpec kSchemaRegistryConfigOption = {
    "schema-registry-config", "FILE",
    "Properties file for the registry, such as schema.registry.url and basic.auth.user.info."};
inline constexpr OptionSpec kSchemaRegistrySecretsOption = {
    "schema-registry-secrets", "DIRECTORY",
    "Directory with the registry's username and password, or token, and ca.crt, tls.crt and tls.key."};
inline constexpr OptionSpec kKeySchemaOption = {"key-schema", "[TOPIC=]FILE",
                                                "Like --value-schema, for keys. Repeatable.", 0, true};
inline constexpr OptionSpec kValueSchemaOption = {
    "value-schema", "[TOPIC=]FILE",
    "Decode values with this schema file. For Protobuf, FILE#MESSAGE selects a message. For Avro, repeat the "
    "option to give referenced schemas first.",
    0, true};
inline constexpr OptionSpec kProtoPathOption = {
    "proto-path", "DIRECTORY", "Directory to search for Protobuf imports, before the file's own. Repeatable.",
    0, true};
inline constexpr OptionSpec kSchemaFramingOption = {
    "schema-framing", "auto|confluent|none",
    "With a schema file, whether records start with a schema ID (default auto)."};

struct SchemaOptions {
  decode::SchemaFiles files{};
  std::optional<registry::RegistrySettings> registry{};

  bool empty() const { return files.empty() && !registry; }
};

enum class RegistryVariables { kIgnored, kRead };

// With kRead, and without any of the registry's options, the variables PENSTOCK_SCHEMA_REGISTRY and
// PENSTOCK_SCHEMA_REGISTRY_CONFIG take their place. ERRORS: kInvalidArgument, and those of reading a file.
base::Result<SchemaOptions> read_schema_options(const Options& options, RegistryVariables variables);

}  // namespace penstock::cli
