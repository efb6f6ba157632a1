#include "cli/decode/proto_schema.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/descriptor.pb.h>

#include "cli/decode/proto_converter.h"
#include "cli/decode/proto_files.h"

namespace penstock::decode {
namespace {

using ProtoMessage = ProtoConverter::Message;

// Serializers disagree on whether message indexes count the entry types that are generated for map fields.
// Python's counts them, and Java's does for generated classes.
enum class MapEntries { kCounted, kSkipped };

const ProtoMessage* nested_message_at(const ProtoMessage& parent, std::int32_t index, MapEntries entries) {
  if (entries == MapEntries::kCounted)
    return index < parent.nested_type_count() ? parent.nested_type(index) : nullptr;
  for (int i = 0; i < parent.nested_type_count(); ++i) {
    if (!parent.nested_type(i)->options().map_entry() && index-- == 0) return parent.nested_type(i);
  }
  return nullptr;
}

// Converts the payload as the only one of two messages that it matches exactly.
base::Result<> convert_matching_message(const ProtoMessage& first, const ProtoMessage& second,
                                        const Payload& payload, JsonWriter& out) {
  int match_count = 0;
  for (const ProtoMessage* message : {&first, &second}) {
    JsonWriter trial;
    ProtoConverter converter(trial);
    const base::Result<> done = converter.convert(*message, payload.bytes);
    const std::size_t cost_bytes = trial.cost_bytes();
    const bool is_match = done && !converter.has_unknown_fields();
    const std::string json = is_match ? trial.take() : std::string();
    out.raw(json);
    out.charge(cost_bytes - json.size());
    // A limit leaves it unknown whether the payload matches.
    if (!done && done.error().code() == base::Errc::kLimitExceeded) return done;
    if (is_match) ++match_count;
  }
  if (match_count == 1) return {};
  return base::fail(
      base::Errc::kCorrupt,
      fmt::format(
          "the message indexes [{}] are ambiguous: they select {} if map entries are counted and {} if "
          "not, and the payload matches {}; name the message with a schema file, as in FILE#MESSAGE",
          fmt::join(payload.indexes, ", "), first.full_name(), second.full_name(),
          match_count == 0 ? "neither" : "both"));
}

class ProtoSchema final : public Schema {
 public:
  base::Result<> build(const SchemaSource& source) {
    TRY_ASSIGN(file_, build_proto_files(source, pool_));
    if (source.message.empty()) return {};
    named_ = pool_.FindMessageTypeByName(source.message);
    if (named_ == nullptr) named_ = pool_.FindMessageTypeByName(file_->package() + "." + source.message);
    if (named_ != nullptr) return {};
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("{} has no message {}", file_->name(), source.message));
  }

  SchemaType type() const override { return SchemaType::kProtobuf; }

  base::Result<> decode(const Payload& payload, JsonWriter& out) const override {
    if (named_ != nullptr) return ProtoConverter(out).convert(*named_, payload.bytes);
    const ProtoMessage* counted = message_at(payload.indexes, MapEntries::kCounted);
    const ProtoMessage* skipped = message_at(payload.indexes, MapEntries::kSkipped);
    if (counted != nullptr && skipped != nullptr && counted != skipped)
      return convert_matching_message(*counted, *skipped, payload, out);
    if (const ProtoMessage* message = counted != nullptr ? counted : skipped)
      return ProtoConverter(out).convert(*message, payload.bytes);
    return base::fail(base::Errc::kCorrupt, fmt::format("the schema has no message at the indexes [{}]",
                                                        fmt::join(payload.indexes, ", ")));
  }

 private:
  // Returns null if the indexes select nothing, or a map entry.
  const ProtoMessage* message_at(std::span<const std::int32_t> indexes, MapEntries entries) const {
    const std::int32_t first = indexes.empty() ? 0 : indexes.front();
    if (first >= file_->message_type_count()) return nullptr;
    const ProtoMessage* message = file_->message_type(first);
    for (std::size_t i = 1; i < indexes.size() && message != nullptr; ++i)
      message = nested_message_at(*message, indexes[i], entries);
    return message == nullptr || message->options().map_entry() ? nullptr : message;
  }

  google::protobuf::DescriptorPool pool_;
  const google::protobuf::FileDescriptor* file_ = nullptr;
  const ProtoMessage* named_ = nullptr;
};

}  // namespace

base::Result<SharedSchema> compile_proto_schema(const SchemaSource& source) {
  auto schema = std::make_shared<ProtoSchema>();
  TRY(schema->build(source));
  return schema;
}

}  // namespace penstock::decode
