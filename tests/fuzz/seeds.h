// Helpers that build a fuzz target's seeds, and that split its input.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/bytes.h"

namespace penstock::testing {

inline base::Bytes prefixed(base::Bytes prefix, base::ByteSpan content) {
  prefix.insert(prefix.end(), content.begin(), content.end());
  return prefix;
}

inline base::Bytes text_seed(std::uint8_t kind, std::string_view text) {
  return prefixed({kind}, base::as_bytes(text));
}

// A part is a length of two bytes, and that many bytes.
inline void append_part(base::Bytes& input, base::ByteSpan part) {
  input.push_back(static_cast<std::uint8_t>(part.size() >> 8));
  input.push_back(static_cast<std::uint8_t>(part.size()));
  input.insert(input.end(), part.begin(), part.end());
}

// Returns a copy of the exact size, so that AddressSanitizer notices a read beyond the part.
inline base::Bytes take_part(base::ByteReader& input) {
  const std::size_t size = input.read_uint16();
  const base::ByteSpan part = input.read_span(std::min(size, input.remaining()));
  return {part.begin(), part.end()};
}

}  // namespace penstock::testing
