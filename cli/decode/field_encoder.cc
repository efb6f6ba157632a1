#include "cli/decode/field_encoder.h"

#include <fmt/format.h>

#include "cli/decode/framing.h"
#include "cli/decode/json_document.h"

namespace penstock::decode {

base::Result<FieldEncoder> FieldEncoder::create(SharedSchema schema, std::optional<std::int32_t> id,
                                                std::string_view message, AvroJson form) {
  const bool is_protobuf = schema->type() == SchemaType::kProtobuf;
  if (!message.empty() && !is_protobuf)
    return base::fail(base::Errc::kInvalidArgument, "a message can be selected only in a Protobuf schema");
  FieldEncoder encoder;
  TRY_ASSIGN(encoder.payload_, schema->encoder(message, id.has_value(), form));
  if (id) append_schema_prefix(encoder.prefix_, *id);
  if (id && is_protobuf) append_message_indexes(encoder.prefix_, encoder.payload_.indexes);
  encoder.schema_ = std::move(schema);
  return encoder;
}

base::Result<std::string> FieldEncoder::encode(std::string_view json) const {
  TRY_ASSIGN(const JsonDocument document, parse_json(json));
  std::string bytes = prefix_;
  bytes.reserve(prefix_.size() + json.size());
  TRY(payload_.append(document.root(), bytes));
  if (bytes.size() <= kPayloadBytesMax) return bytes;
  return base::fail(base::Errc::kLimitExceeded,
                    fmt::format("the payload exceeds {} MiB", kPayloadBytesMax >> 20));
}

}  // namespace penstock::decode
