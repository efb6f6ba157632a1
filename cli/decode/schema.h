// A compiled Avro, Protobuf or JSON schema, which converts payloads to JSON.
//
// Bounds:  the constants below, and those of json_writer.h.
// Threads: a Schema is immutable, so any thread may use it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "cli/decode/json_writer.h"

namespace penstock::decode {

inline constexpr std::size_t kPayloadBytesMax = 4 << 20;
// These two limits include a schema's references and imports.
inline constexpr std::size_t kSchemaBytesMax = 2 << 20;
inline constexpr std::size_t kSchemaTextsMax = 100;
// This limits each name and each namespace, because the libraries copy a namespace for every type in it.
inline constexpr std::size_t kSchemaNameBytesMax = 512;

enum class SchemaType { kAvro, kProtobuf, kJson };

// Returns the registry's name of the type: "AVRO", "PROTOBUF" or "JSON".
std::string_view type_name(SchemaType type);

struct SchemaText {
  std::string name;  // For Protobuf, this is the path by which other files import it.
  std::string text;
};

struct SchemaSource {
  SchemaType type = SchemaType::kAvro;
  // Each text follows those that it references, so the last one is the schema itself.
  std::vector<SchemaText> texts{};
  // If set, this Protobuf message is used instead of the one that the indexes select, or the first one.
  std::string message{};
  // If set, it returns a Protobuf import that is not among the texts.
  std::function<std::optional<std::string>(const std::string& path)> find_import{};
};

struct Payload {
  std::string_view bytes;
  bool has_schema_id = false;               // The ID was in a prefix or a header, and is not among the bytes.
  std::span<const std::int32_t> indexes{};  // These select a Protobuf message, and are not negative.
};

class Schema {
 public:
  virtual ~Schema() = default;
  virtual SchemaType type() const = 0;
  // After an error, the writer's text is incomplete. ERRORS: kCorrupt, kLimitExceeded.
  virtual base::Result<> decode(const Payload& payload, JsonWriter& out) const = 0;
};

using SharedSchema = std::shared_ptr<const Schema>;

std::size_t source_bytes(const SchemaSource& source);

// REQUIRES: the source has a text. ERRORS: kInvalidArgument, kLimitExceeded.
base::Result<SharedSchema> compile_schema(const SchemaSource& source);

}  // namespace penstock::decode
