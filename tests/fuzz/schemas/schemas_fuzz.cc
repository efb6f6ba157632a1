// Compiles any text as a schema, and converts any payload and any JSON with it. The input is the schema's
// type (1 byte) and three parts: the schema, a payload and a JSON value. What is encoded must decode again.
#include <string>
#include <string_view>

#include "base/assert.h"
#include "cli/decode/field_encoder.h"
#include "cli/decode/framing.h"
#include "cli/decode/json_document.h"
#include "cli/decode/json_writer.h"
#include "cli/decode/schema.h"
#include "tests/fuzz/run_input.h"
#include "tests/fuzz/seeds.h"

namespace penstock::testing {
namespace {

using decode::SchemaType;

base::Result<decode::SharedSchema> compile(SchemaType type, std::string_view text) {
  return decode::compile_schema({.type = type, .texts = {{"schema", std::string(text)}}});
}

bool decodes(const decode::Schema& schema, const decode::Payload& payload) {
  decode::JsonWriter out;
  if (!schema.decode(payload, out)) return false;
  (void)decode::parse_json_leniently(out.take());
  return true;
}

base::Bytes schema_seed(SchemaType type, std::string_view text, std::string_view json) {
  const auto encoder = decode::FieldEncoder::create(compile(type, text).value(), std::nullopt).value();
  base::Bytes seed = {static_cast<std::uint8_t>(type)};
  for (const std::string& part : {std::string(text), encoder.encode(json).value(), std::string(json)})
    append_part(seed, base::as_bytes(part));
  return seed;
}

}  // namespace

void run_input(base::ByteReader& input) {
  const auto type = static_cast<SchemaType>(input.read_uint8() % 3);
  const auto schema = compile(type, base::as_text(take_part(input)));
  if (!schema) return;
  const base::Bytes payload = take_part(input);
  (void)(*schema)->readable_texts();
  decodes(**schema, {.bytes = base::as_text(payload)});
  std::string_view framed = base::as_text(payload);
  if (decode::take_header_schema_id(framed)) {
    if (const auto indexes = decode::take_message_indexes(framed))
      decodes(**schema, {.bytes = framed, .has_schema_id = true, .indexes = *indexes});
  }
  const auto encoder = decode::FieldEncoder::create(*schema, std::nullopt);
  if (!encoder) return;
  const auto encoded = encoder->encode(base::as_text(take_part(input)));
  BASE_ASSERT(!encoded || decodes(**schema, {.bytes = *encoded}), "an encoded value does not decode");
}

std::vector<base::Bytes> make_seeds() {
  return {
      schema_seed(
          SchemaType::kAvro,
          R"({"type":"record","name":"R","namespace":"n","fields":[{"name":"s","type":"string","default":"x"},)"
          R"({"name":"u","type":["null","R","double"]},{"name":"a","type":{"type":"array","items":"long"}},)"
          R"({"name":"m","type":{"type":"map","values":"boolean"}},)"
          R"({"name":"e","type":{"type":"enum","name":"E","symbols":["A","B"]}},)"
          R"({"name":"f","type":{"type":"fixed","name":"F","size":2,"logicalType":"decimal","precision":4,"scale":2}},)"
          R"({"name":"d","type":{"type":"int","logicalType":"date"}},)"
          R"({"name":"t","type":{"type":"long","logicalType":"timestamp-millis"}}]})",
          R"({"u":1.5,"a":[1,-2],"m":{"k":true},"e":"B","f":12.34,"d":"2026-01-02","t":"2026-01-02T03:04:05.006Z"})"),
      schema_seed(
          SchemaType::kProtobuf,
          R"(syntax = "proto3"; package p; import "google/protobuf/timestamp.proto";)"
          R"(import "google/protobuf/struct.proto"; import "google/protobuf/duration.proto";)"
          "message M { enum E { A = 0; B = 1; } string s = 1; repeated sint64 r = 2; map<string, float> m = "
          "3;"
          "oneof o { M n = 4; bytes b = 5; } E e = 6; google.protobuf.Timestamp t = 7;"
          "google.protobuf.Struct v = 8; google.protobuf.Duration d = 9; fixed32 x = 10; }",
          R"({"s":"a","r":[1,"-2"],"m":{"k":1.5},"n":{"b":"YQ=="},"e":"B","t":"2026-01-02T03:04:05Z",)"
          R"("v":{"k":[null,1]},"d":"1.5s","x":7})"),
      schema_seed(
          SchemaType::kJson,
          R"({"type":"object","required":["s"],"additionalProperties":false,"$defs":{"n":{"type":"number","multipleOf":0.5,"minimum":0}},)"
          R"("properties":{"s":{"type":"string","pattern":"^a+$","maxLength":3},"t":{"format":"date-time"},)"
          R"("a":{"items":{"$ref":"#/$defs/n"},"uniqueItems":true},"o":{"oneOf":[{"const":1},{"enum":["x"]}]}}})",
          R"({"s":"aa","t":"2026-01-02T03:04:05Z","a":[1.5,2],"o":"x"})")};
}

}  // namespace penstock::testing
