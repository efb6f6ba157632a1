#include "cli/decode/proto_fields.h"

#include <set>

#include <fmt/format.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/wire_format_lite.h>
#include <re2/re2.h>

#include "base/text.h"

namespace penstock::decode {
namespace {

constexpr std::string_view kRenamedMark = "PenstockRenamedField";

}  // namespace

void rename_conflicting_fields(google::protobuf::DescriptorProto& message) {
  std::set<std::string> exact, folded;
  // Maps go first and keep their names, which must match those of their entry types.
  for (const bool is_map : {true, false}) {
    for (auto& field : *message.mutable_field()) {
      if (field.type_name().ends_with("Entry") != is_map || !exact.insert(field.name()).second) continue;
      if (folded.insert(base::to_lower(base::replace_all(field.name(), "_", ""))).second) continue;
      field.set_name(fmt::format("{}{}{}", field.name(), kRenamedMark, field.number()));
    }
  }
  for (auto& nested : *message.mutable_nested_type()) rename_conflicting_fields(nested);
}

std::string_view declared_name(const google::protobuf::FieldDescriptor& field) {
  const std::string_view name = field.name();
  return name.substr(0, name.find(kRenamedMark));
}

std::string with_declared_names(std::string text) {
  static const RE2 kSuffix(std::string(kRenamedMark) + "[0-9]+");
  RE2::GlobalReplace(&text, kSuffix, "");
  return text;
}

WireType wire_type_of(const google::protobuf::FieldDescriptor& field) {
  using google::protobuf::internal::WireFormatLite;
  return static_cast<WireType>(
      WireFormatLite::WireTypeForFieldType(static_cast<WireFormatLite::FieldType>(field.type())));
}

}  // namespace penstock::decode
