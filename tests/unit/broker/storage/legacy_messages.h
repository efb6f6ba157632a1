// Builds log entries in message formats 0 and 1, which Kafka wrote before 0.11.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/bytes.h"

namespace penstock::storage {

inline std::uint32_t legacy_crc(base::ByteSpan bytes) {
  std::uint32_t crc = UINT32_MAX;
  for (const std::uint8_t byte : bytes) {
    crc ^= byte;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0xedb88320 : 0);
  }
  return ~crc;
}

// Returns a message without a key that takes `size_bytes` in a segment.
inline base::Bytes legacy_message(std::int8_t magic, std::int64_t offset, std::size_t size_bytes = 39) {
  base::ByteWriter out;
  out.write_int64(offset);
  out.write_int32(static_cast<std::int32_t>(size_bytes - 12));
  out.write_int32(0);
  out.write_int8(magic);
  out.write_int8(0);
  if (magic == 1) out.write_int64(1'000);
  out.write_int32(-1);
  out.write_int32(static_cast<std::int32_t>(size_bytes - out.span().size() - 4));
  while (out.span().size() < size_bytes) out.write_int8('v');
  out.patch_int32(12, static_cast<std::int32_t>(legacy_crc(out.span().subspan(16))));
  return out.take();
}

}  // namespace penstock::storage
