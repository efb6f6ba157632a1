#include "cli/decode/schema.h"

#include <fmt/format.h>

#include "cli/decode/avro_schema.h"
#include "cli/decode/json_schema.h"
#include "cli/decode/proto_schema.h"

namespace penstock::decode {

std::string_view type_name(SchemaType type) {
  if (type == SchemaType::kAvro) return "AVRO";
  return type == SchemaType::kProtobuf ? "PROTOBUF" : "JSON";
}

std::size_t source_bytes(const SchemaSource& source) {
  std::size_t bytes = 0;
  for (const SchemaText& one : source.texts) bytes += one.text.size();
  return bytes;
}

base::Result<SharedSchema> compile_schema(const SchemaSource& source) {
  if (source.texts.size() > kSchemaTextsMax || source_bytes(source) > kSchemaBytesMax) {
    return base::fail(base::Errc::kLimitExceeded,
                      fmt::format("the schema and its references exceed {} files or {} MiB", kSchemaTextsMax,
                                  kSchemaBytesMax >> 20));
  }
  if (source.type == SchemaType::kAvro) return compile_avro_schema(source);
  if (source.type == SchemaType::kProtobuf) return compile_proto_schema(source);
  return json_schema(source);
}

}  // namespace penstock::decode
