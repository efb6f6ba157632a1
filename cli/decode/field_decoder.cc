#include "cli/decode/field_decoder.h"

#include <fmt/format.h>

namespace penstock::decode {
namespace {

struct Frame {
  std::string_view payload;
  std::optional<SchemaId> id{};
  std::optional<std::string_view> header_rest{};  // If the ID was in a header, the indexes are too.
};

base::Result<Frame> read_frame(const EncodedField& field) {
  Frame frame{.payload = field.bytes, .header_rest = field.schema_header};
  if (frame.header_rest) {
    TRY_ASSIGN(frame.id, take_header_schema_id(*frame.header_rest));
  } else {
    frame.id = take_schema_prefix(frame.payload);
  }
  return frame;
}

// Returns the name of the payload's type.
base::Result<std::string_view> write_frame(const Schema& schema, Frame frame, JsonWriter& out) {
  if (frame.payload.size() > kPayloadBytesMax) {
    return base::fail(base::Errc::kLimitExceeded,
                      fmt::format("the payload exceeds {} MiB", kPayloadBytesMax >> 20));
  }
  std::vector<std::int32_t> indexes;
  if (frame.id && schema.type() == SchemaType::kProtobuf) {
    TRY_ASSIGN(indexes, take_message_indexes(frame.header_rest ? *frame.header_rest : frame.payload));
  }
  TRY_ASSIGN(const std::string_view record_type,
             schema.decode({frame.payload, frame.id.has_value(), indexes}, out));
  TRY(out.check(0));
  return record_type;
}

DecodedField decode_frame(const Schema& schema, const Frame& frame) {
  JsonWriter out;
  const auto written = write_frame(schema, frame, out);
  DecodedField decoded{.type = schema.type(), .cost_bytes = out.cost_bytes()};
  if (written) {
    decoded.json = out.take();
    decoded.record_type = *written;
  } else {
    decoded.json = base::fail(written.error());
  }
  return decoded;
}

DecodedField failed_field(base::Errc code, std::string why) { return {base::fail(code, std::move(why))}; }

DecodedField decode_with_file(const Schema& schema, const EncodedField& field, Framing framing) {
  const Frame bare{field.bytes};
  if (framing == Framing::kNone) return decode_frame(schema, bare);
  const auto frame = read_frame(field);
  if (!frame) return {base::fail(frame.error())};
  if (!frame->id && framing == Framing::kConfluent)
    return failed_field(base::Errc::kCorrupt, "the record has no schema ID");
  DecodedField framed = decode_frame(schema, *frame);
  // Only in Avro can a bare payload start with the byte 0.
  if (framing == Framing::kConfluent || !frame->id || frame->header_rest ||
      schema.type() != SchemaType::kAvro)
    return framed;
  DecodedField unframed = decode_frame(schema, bare);
  if (framed.json && unframed.json) {
    return failed_field(base::Errc::kInvalidArgument,
                        "the bytes are valid both with and without a schema ID; set --schema-framing");
  }
  framed.cost_bytes = unframed.cost_bytes += framed.cost_bytes;
  return unframed.json ? unframed : framed;
}

}  // namespace

SharedSchema SchemaFiles::find(std::string_view topic, bool is_key) const {
  const auto& by_topic = is_key ? of_keys : of_values;
  for (const std::string_view name : {topic, std::string_view()}) {
    if (const auto found = by_topic.find(name); found != by_topic.end()) return found->second;
  }
  return nullptr;
}

std::optional<DecodedField> decode_field(const EncodedField& field, const SchemaFiles& files,
                                         const SchemaLookup& lookup) {
  if (const SharedSchema file = files.find(field.topic, field.is_key))
    return decode_with_file(*file, field, files.framing);
  if (!lookup) return std::nullopt;
  const auto frame = read_frame(field);
  if (!frame) return DecodedField{base::fail(frame.error())};
  if (!frame->id) return std::nullopt;
  const auto schema = lookup(*frame->id);
  DecodedField decoded = schema ? decode_frame(**schema, *frame) : DecodedField{base::fail(schema.error())};
  decoded.id = frame->id;
  if (!decoded.json) decoded.json = base::fail(decoded.json.error().context("schema " + frame->id->text()));
  return decoded;
}

}  // namespace penstock::decode
