// Recognizes damage that consists of one flipped bit.
//
// Threads: any.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace penstock::storage {

// Returns the bit whose flip explains why `size_bytes` of data have the CRC-32C `computed` instead of
// `stored`. Bit N is bit N % 8 of byte N / 8. Other damage yields a bit too, with a probability of the number
// of bits divided by 2^32, so correct only where that is negligible.
std::optional<std::int64_t> find_flipped_bit(std::int64_t size_bytes, std::uint32_t computed,
                                             std::uint32_t stored);

bool differ_in_one_bit(std::int64_t a, std::int64_t b);
bool differ_in_one_bit(std::string_view a, std::string_view b);

// Logs that the broker has corrected `what`, which names a file or a place in one.
void report_correction(std::string_view what);

}  // namespace penstock::storage
