// Decodes a record's key or value with the schema file of its topic, or else with the registry's schema that
// the record names.
//
// Threads: any, if the lookup allows it.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cli/decode/framing.h"
#include "cli/decode/schema.h"

namespace penstock::decode {

// Says whether the records of a schema file start with a schema ID.
enum class Framing { kAuto, kConfluent, kNone };

struct SchemaFiles {
  // These are schemas by topic. The empty name applies to all other topics.
  std::map<std::string, SharedSchema, std::less<>> of_keys{}, of_values{};
  Framing framing = Framing::kAuto;

  bool empty() const { return of_keys.empty() && of_values.empty(); }
  // Returns null if no file applies.
  SharedSchema find(std::string_view topic, bool is_key) const;
};

// Returns a schema of the registry. Its errors become the reason why a field was not decoded.
using SchemaLookup = std::function<base::Result<SharedSchema>(const SchemaId&)>;

struct EncodedField {
  std::string_view topic;
  bool is_key = false;
  std::string_view bytes;
  std::optional<std::string_view> schema_header{};  // This is the last header of schema_header_name().
};

struct DecodedField {
  base::Result<std::string> json;
  SchemaType type = SchemaType::kAvro;  // It is meaningful only if there is JSON.
  std::optional<SchemaId> id{};         // A schema file has no ID.
  std::size_t cost_bytes = 0;           // This measures the work, even that of a failed attempt.
  // This is the name of the Avro type or the Protobuf message, or the title of the JSON schema, if any.
  std::string record_type{};
};

inline std::string_view schema_header_name(bool is_key) {
  return is_key ? kKeySchemaHeader : kValueSchemaHeader;
}

// Returns nothing if no schema applies to the field. `lookup` is empty if there is no registry.
std::optional<DecodedField> decode_field(const EncodedField& field, const SchemaFiles& files,
                                         const SchemaLookup& lookup);

}  // namespace penstock::decode
