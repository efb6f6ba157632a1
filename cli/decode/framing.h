// Reads and writes the schema ID that Confluent's serializers put before a payload or in a header.
//
// A prefix is the byte 0 and a big-endian 32-bit ID. A header is that, or the byte 1 and a 16-byte GUID. For
// Protobuf, the message indexes follow the ID: a count and that many indexes, all as zigzag varints.
//
// Source:  SchemaId in confluent-kafka 2.16.
// Threads: pure functions.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace penstock::decode {

inline constexpr std::string_view kKeySchemaHeader = "__key_schema_id";
inline constexpr std::string_view kValueSchemaHeader = "__value_schema_id";

struct SchemaId {
  std::int32_t number = 0;
  std::string guid{};  // If this is not empty, the number is unused.

  friend auto operator<=>(const SchemaId&, const SchemaId&) = default;
  std::string text() const { return guid.empty() ? std::to_string(number) : guid; }
};

void append_schema_prefix(std::string& out, std::int32_t id);
void append_message_indexes(std::string& out, const std::vector<std::int32_t>& indexes);

// Each of these functions removes what it reads from the front of `bytes`.

// Registries assign only positive IDs, so a small big-endian number is not taken for a prefix.
std::optional<SchemaId> take_schema_prefix(std::string_view& bytes);
// ERRORS: kCorrupt.
base::Result<SchemaId> take_header_schema_id(std::string_view& bytes);
// An empty list selects the first message. ERRORS: kCorrupt.
base::Result<std::vector<std::int32_t>> take_message_indexes(std::string_view& bytes);

}  // namespace penstock::decode
