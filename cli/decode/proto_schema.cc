#include "cli/decode/proto_schema.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/decode/proto_converter.h"
#include "cli/decode/proto_files.h"

namespace penstock::decode {
namespace {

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

  base::Result<> decode(std::string_view payload, std::span<const std::int32_t> indexes,
                        JsonWriter& out) const override {
    const ProtoConverter::Message* message = named_ != nullptr ? named_ : message_at(indexes);
    if (message != nullptr) return ProtoConverter(out).convert(*message, payload);
    return base::fail(base::Errc::kCorrupt,
                      fmt::format("the schema has no message at the indexes [{}]", fmt::join(indexes, ", ")));
  }

 private:
  const ProtoConverter::Message* message_at(std::span<const std::int32_t> indexes) const {
    const std::int32_t first = indexes.empty() ? 0 : indexes.front();
    if (first >= file_->message_type_count()) return nullptr;
    const ProtoConverter::Message* message = file_->message_type(first);
    for (std::size_t i = 1; i < indexes.size(); ++i) {
      if (indexes[i] >= message->nested_type_count()) return nullptr;
      message = message->nested_type(indexes[i]);
    }
    return message;
  }

  google::protobuf::DescriptorPool pool_;
  const google::protobuf::FileDescriptor* file_ = nullptr;
  const ProtoConverter::Message* named_ = nullptr;
};

}  // namespace

base::Result<SharedSchema> compile_proto_schema(const SchemaSource& source) {
  auto schema = std::make_shared<ProtoSchema>();
  TRY(schema->build(source));
  return schema;
}

}  // namespace penstock::decode
