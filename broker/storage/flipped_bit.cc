#include "broker/storage/flipped_bit.h"

#include <bit>

#include "broker/storage/logger.h"

namespace penstock::storage {

// A CRC is linear, so the difference of the two values depends only on the bit's distance from the end.
std::optional<std::int64_t> find_flipped_bit(std::int64_t size_bytes, std::uint32_t computed,
                                             std::uint32_t stored) {
  constexpr std::uint32_t kPolynomial = 0x82f63b78;
  // The differences repeat after 2^31 - 1 bits.
  if (size_bytes > INT32_MAX / 8) return std::nullopt;
  std::uint32_t difference = 1;
  for (std::int64_t bit = (8 * size_bytes) - 1; bit >= 0; --bit) {
    difference = (difference >> 1U) ^ ((difference & 1U) * kPolynomial);
    if (difference == (computed ^ stored)) return bit;
  }
  return std::nullopt;
}

bool differ_in_one_bit(std::int64_t a, std::int64_t b) {
  return std::has_single_bit(static_cast<std::uint64_t>(a) ^ static_cast<std::uint64_t>(b));
}

bool differ_in_one_bit(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  int bits = 0;
  for (std::size_t i = 0; i < a.size(); ++i) bits += std::popcount(static_cast<std::uint8_t>(a[i] ^ b[i]));
  return bits == 1;
}

void report_correction(std::string_view what) {
  logger.warn("Corrected corruption in {}. No data was lost, but this broker's disk may be failing.", what);
}

}  // namespace penstock::storage
