#include "cli/decode/framing.h"

#include "cli/decode/json_writer.h"
#include "cli/decode/logical_text.h"
#include "cli/decode/payload_reader.h"
#include "cli/decode/payload_writer.h"

namespace penstock::decode {

void append_schema_prefix(std::string& out, std::int32_t id) {
  out += '\0';
  append_little_endian(out, std::byteswap(id));
}

void append_message_indexes(std::string& out, const std::vector<std::int32_t>& indexes) {
  // The first message is abbreviated to one zero.
  if (indexes.size() != 1 || indexes.front() != 0) append_zigzag(out, std::ssize(indexes));
  for (const std::int32_t index : indexes) append_zigzag(out, index);
}

std::optional<SchemaId> take_schema_prefix(std::string_view& bytes) {
  if (bytes.size() < 5 || bytes.front() != 0) return std::nullopt;
  std::uint32_t id = 0;
  for (const char byte : bytes.substr(1, 4)) id = id << 8 | static_cast<std::uint8_t>(byte);
  if (id == 0 || id > INT32_MAX) return std::nullopt;
  bytes.remove_prefix(5);
  return SchemaId{static_cast<std::int32_t>(id)};
}

base::Result<SchemaId> take_header_schema_id(std::string_view& bytes) {
  if (auto id = take_schema_prefix(bytes)) return std::move(*id);
  if (bytes.size() < 17 || bytes.front() != 1)
    return base::fail(base::Errc::kCorrupt, "the schema header has neither a schema ID nor a GUID");
  SchemaId id{.guid = uuid_text(bytes.substr(1, 16))};
  bytes.remove_prefix(17);
  return id;
}

base::Result<std::vector<std::int32_t>> take_message_indexes(std::string_view& bytes) {
  const auto invalid = [] { return base::fail(base::Errc::kCorrupt, "the message indexes are invalid"); };
  PayloadReader in(bytes);
  const auto count = in.zigzag();
  if (!count || *count < 0 || *count > kNestingMax) return invalid();
  std::vector<std::int32_t> indexes;
  while (std::ssize(indexes) < *count) {
    const auto index = in.zigzag();
    if (!index || *index < 0 || *index > INT32_MAX) return invalid();
    indexes.push_back(static_cast<std::int32_t>(*index));
  }
  bytes = in.rest();
  return indexes;
}

}  // namespace penstock::decode
