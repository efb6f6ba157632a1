// Reads the varints, fixed-size numbers and byte strings of Avro and Protobuf from a payload. It allocates
// nothing, so a false length costs no memory.
//
// Lifetime: the payload outlives it and the views that it returns.
// Threads:  one.
// Errors:   kCorrupt.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "base/error.h"

namespace penstock::decode {

inline std::int64_t from_zigzag(std::uint64_t bits) {
  return static_cast<std::int64_t>((bits >> 1) ^ (0 - (bits & 1)));
}

class PayloadReader {
 public:
  explicit PayloadReader(std::string_view payload) : rest_(payload) {}

  std::string_view rest() const { return rest_; }

  base::Result<std::uint64_t> varint() {
    std::uint64_t value = 0;
    for (int shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
      const auto byte = static_cast<std::uint8_t>(rest_.front());
      rest_.remove_prefix(1);
      value |= static_cast<std::uint64_t>(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    return base::fail(corruption(rest_.empty() ? kTruncated : "a varint is longer than 10 bytes"));
  }

  base::Result<std::int64_t> zigzag() {
    TRY_ASSIGN(const std::uint64_t bits, varint());
    return from_zigzag(bits);
  }

  base::Result<std::string_view> bytes(std::uint64_t size) {
    if (size > rest_.size()) return base::fail(corruption(kTruncated));
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }

  template <typename Number>
  base::Result<Number> little_endian() {
    static_assert(std::endian::native == std::endian::little);
    TRY_ASSIGN(const std::string_view taken, bytes(sizeof(Number)));
    Number value{};
    std::memcpy(&value, taken.data(), taken.size());
    return value;
  }

 private:
  static constexpr const char* kTruncated = "the payload ends in the middle of a value";

  [[gnu::cold, gnu::noinline]] static base::Error corruption(const char* what) {
    return {base::Errc::kCorrupt, what};
  }

  std::string_view rest_;
};

}  // namespace penstock::decode
