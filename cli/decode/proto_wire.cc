#include "cli/decode/proto_wire.h"

#include <algorithm>

#include "cli/decode/json_writer.h"

namespace penstock::decode {
namespace {

// Each field takes 32 bytes of memory while its message is decoded.
constexpr std::size_t kWireFieldsMax = 1 << 20;

base::Result<WireField> read_tag(PayloadReader& in) {
  TRY_ASSIGN(const std::uint64_t tag, in.varint());
  if (tag < 8 || tag > UINT32_MAX || (tag & 7) > static_cast<unsigned>(WireType::kFixed32))
    return base::fail(base::Errc::kCorrupt, "a field has an invalid tag");
  return WireField{static_cast<std::int32_t>(tag >> 3), static_cast<WireType>(tag & 7)};
}

base::Result<> read_group(PayloadReader& in, WireField& group, int depth) {
  if (depth > kNestingMax) return base::fail(base::Errc::kLimitExceeded, "groups are nested too deeply");
  const std::string_view start = in.rest();
  while (true) {
    group.bytes = start.substr(0, start.size() - in.rest().size());
    TRY_ASSIGN(WireField field, read_tag(in));
    if (field.type == WireType::kGroupEnd && field.number == group.number) return {};
    TRY(read_wire_value(in, field, depth + 1));
  }
}

}  // namespace

base::Result<> read_wire_value(PayloadReader& in, WireField& field, int depth) {
  field.bytes = in.rest().substr(0, 0);
  if (field.type == WireType::kGroup) return read_group(in, field, depth);
  if (field.type == WireType::kGroupEnd) return base::fail(base::Errc::kCorrupt, "a group has no start");
  if (field.type == WireType::kFixed32) {
    TRY_ASSIGN(field.bits, in.little_endian<std::uint32_t>());
    return {};
  }
  TRY_ASSIGN(field.bits, field.type == WireType::kFixed64 ? in.little_endian<std::uint64_t>() : in.varint());
  if (field.type != WireType::kSized) return {};
  TRY_ASSIGN(field.bytes, in.bytes(field.bits));
  return {};
}

base::Result<std::vector<WireField>> read_wire_fields(WireFields parts) {
  std::vector<WireField> fields;
  fields.reserve(16);
  for (const WireField& part : parts) {
    for (PayloadReader in(part.bytes); !in.rest().empty();) {
      if (fields.size() == kWireFieldsMax)
        return base::fail(base::Errc::kLimitExceeded, "a message has more than a million values");
      TRY_ASSIGN(WireField field, read_tag(in));
      TRY(read_wire_value(in, field));
      fields.push_back(field);
    }
  }
  if (!std::ranges::is_sorted(fields, {}, &WireField::number))
    std::ranges::sort(fields, {},
                      [](const WireField& one) { return std::pair(one.number, one.bytes.data()); });
  return fields;
}

WireFields occurrences_of(WireFields fields, std::int32_t number) {
  const auto found = std::ranges::equal_range(fields, number, {}, &WireField::number);
  return {found.begin(), found.end()};
}

}  // namespace penstock::decode
