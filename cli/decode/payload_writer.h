// Appends the varints and fixed-size numbers of Avro and Protobuf to a payload.
//
// Threads: pure functions.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <string>

namespace penstock::decode {

inline std::uint64_t to_zigzag(std::int64_t value) {
  return static_cast<std::uint64_t>(value) << 1 ^ static_cast<std::uint64_t>(value >> 63);
}

inline void append_varint(std::string& out, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) out += static_cast<char>(value | 0x80);
  out += static_cast<char>(value);
}

inline void append_zigzag(std::string& out, std::int64_t value) { append_varint(out, to_zigzag(value)); }

template <typename Number>
void append_little_endian(std::string& out, Number value) {
  static_assert(std::endian::native == std::endian::little);
  out.append(std::bit_cast<std::array<char, sizeof(Number)>>(value).data(), sizeof(Number));
}

}  // namespace penstock::decode
