// Splits Protobuf's wire format into fields, without a schema.
//
// Source:   https://protobuf.dev/programming-guides/encoding/
// Lifetime: the fields point into the payload.
// Threads:  pure functions.
// Errors:   kCorrupt; kLimitExceeded if groups are nested too deeply.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "cli/decode/payload_reader.h"

namespace penstock::decode {

enum class WireType : std::uint8_t { kVarint, kFixed64, kSized, kGroup, kGroupEnd, kFixed32 };

struct WireField {
  std::int32_t number = 0;
  WireType type = WireType::kVarint;
  std::uint64_t bits = 0;    // This is the value of a varint or a fixed-size number.
  std::string_view bytes{};  // A sized field or a group has content. For others, this marks the position.
};

using WireFields = std::span<const WireField>;

// Reads a value that has no tag, such as an item of a packed field, into `field`.
base::Result<> read_wire_value(PayloadReader& in, WireField& field, int depth = 0);

// Returns the fields of a message, sorted by number and then by position. A message that occurs in several
// parts is their concatenation.
base::Result<std::vector<WireField>> read_wire_fields(WireFields parts);

// Returns the occurrences of one field. REQUIRES: the fields are sorted.
WireFields occurrences_of(WireFields fields, std::int32_t number);

}  // namespace penstock::decode
