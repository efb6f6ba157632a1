#include "base/crc32c.h"

#include <array>
#include <cstring>

#if defined(__x86_64__)
#include <nmmintrin.h>
#define PENSTOCK_CRC_TARGET __attribute__((target("sse4.2")))
#elif defined(__aarch64__)
#include <arm_acle.h>
#include <sys/auxv.h>
#define PENSTOCK_CRC_TARGET __attribute__((target("crc")))
#endif

namespace penstock::base {

namespace {

constexpr std::uint32_t kPolynomialReflected = 0x82f63b78;

constexpr std::array<std::array<std::uint32_t, 256>, 8> make_tables() {
  std::array<std::array<std::uint32_t, 256>, 8> tables{};
  for (std::uint32_t i = 0; i < 256; ++i) {
    std::uint32_t crc = i;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? kPolynomialReflected : 0);
    tables[0][i] = crc;
  }
  for (std::uint32_t i = 0; i < 256; ++i) {
    for (std::size_t t = 1; t < 8; ++t)
      tables[t][i] = (tables[t - 1][i] >> 8) ^ tables[0][tables[t - 1][i] & 0xff];
  }
  return tables;
}

constexpr auto kTables = make_tables();

#if defined(__x86_64__)

bool has_crc_instructions() { return __builtin_cpu_supports("sse4.2"); }
PENSTOCK_CRC_TARGET std::uint64_t crc_word(std::uint64_t crc, std::uint64_t word) {
  return _mm_crc32_u64(crc, word);
}
PENSTOCK_CRC_TARGET std::uint32_t crc_byte(std::uint32_t crc, std::uint8_t byte) {
  return _mm_crc32_u8(crc, byte);
}

#elif defined(__aarch64__)

// The instructions are optional in ARMv8.0.
bool has_crc_instructions() { return (::getauxval(AT_HWCAP) & HWCAP_CRC32) != 0; }
PENSTOCK_CRC_TARGET std::uint64_t crc_word(std::uint64_t crc, std::uint64_t word) {
  return __crc32cd(static_cast<std::uint32_t>(crc), word);
}
PENSTOCK_CRC_TARGET std::uint32_t crc_byte(std::uint32_t crc, std::uint8_t byte) {
  return __crc32cb(crc, byte);
}

#else

bool has_crc_instructions() { return false; }

#endif

#if defined(PENSTOCK_CRC_TARGET)

// Three streams hide the three-cycle latency of the instruction; their checksums are joined by shifting
// over kLane zero bytes, which is linear, so a table per byte of the checksum does it.
constexpr std::size_t kLane = 1024;
constexpr std::size_t kCacheLineBytes = 64;

constexpr std::uint32_t shift_zeros(std::uint32_t crc, std::size_t zeros) {
  for (std::size_t i = 0; i < zeros; ++i) crc = (crc >> 8) ^ kTables[0][crc & 0xff];
  return crc;
}

using ShiftTable = std::array<std::array<std::uint32_t, 256>, 4>;

ShiftTable make_shift_table() {
  // The shift of each single bit, then by linearity of each byte value.
  std::array<std::uint32_t, 32> of_bit{};
  for (std::size_t bit = 0; bit < 32; ++bit) of_bit[bit] = shift_zeros(1U << bit, kLane);
  ShiftTable table{};
  for (std::size_t byte = 0; byte < 4; ++byte) {
    for (std::uint32_t value = 0; value < 256; ++value) {
      for (std::size_t bit = 0; bit < 8; ++bit) {
        if ((value >> bit & 1) != 0) table[byte][value] ^= of_bit[byte * 8 + bit];
      }
    }
  }
  return table;
}

std::uint32_t shift_lane(const ShiftTable& table, std::uint32_t crc) {
  return table[0][crc & 0xff] ^ table[1][crc >> 8 & 0xff] ^ table[2][crc >> 16 & 0xff] ^ table[3][crc >> 24];
}

std::uint64_t load_le64(const std::uint8_t* from) {
  std::uint64_t value;
  std::memcpy(&value, from, sizeof value);
  return value;
}

PENSTOCK_CRC_TARGET std::uint32_t crc32c_hardware(ByteSpan bytes, std::uint32_t seed) {
  static const ShiftTable shift = make_shift_table();
  const std::uint8_t* at = bytes.data();
  std::size_t left = bytes.size();
  std::uint64_t crc = ~seed;
  while (left >= 3 * kLane) {
    std::uint64_t second = 0;
    std::uint64_t third = 0;
    // The CPU does not prefetch three short streams well, which halves the speed of a large batch.
    const std::uint8_t* const next = left >= 6 * kLane ? at + 3 * kLane : at;
    for (std::size_t line = 0; line < kLane; line += kCacheLineBytes) {
      for (std::size_t i = 0; i < 3; ++i) __builtin_prefetch(next + 3 * line + i * kCacheLineBytes);
      for (std::size_t i = 0; i < kCacheLineBytes; i += 8) {
        crc = crc_word(crc, load_le64(at + line + i));
        second = crc_word(second, load_le64(at + kLane + line + i));
        third = crc_word(third, load_le64(at + 2 * kLane + line + i));
      }
    }
    crc = shift_lane(shift, static_cast<std::uint32_t>(crc)) ^ second;
    crc = shift_lane(shift, static_cast<std::uint32_t>(crc)) ^ third;
    at += 3 * kLane;
    left -= 3 * kLane;
  }
  for (; left >= 8; at += 8, left -= 8) crc = crc_word(crc, load_le64(at));
  auto tail = static_cast<std::uint32_t>(crc);
  for (; left > 0; ++at, --left) tail = crc_byte(tail, *at);
  return ~tail;
}

#endif

}  // namespace

std::uint32_t crc32c_portable(ByteSpan bytes, std::uint32_t seed) {
  std::uint32_t crc = ~seed;
  const std::uint8_t* at = bytes.data();
  std::size_t left = bytes.size();
  for (; left >= 8; at += 8, left -= 8) {
    std::uint32_t low;
    std::uint32_t high;
    std::memcpy(&low, at, 4);
    std::memcpy(&high, at + 4, 4);
    low ^= crc;
    crc = kTables[7][low & 0xff] ^ kTables[6][low >> 8 & 0xff] ^ kTables[5][low >> 16 & 0xff] ^
          kTables[4][low >> 24] ^ kTables[3][high & 0xff] ^ kTables[2][high >> 8 & 0xff] ^
          kTables[1][high >> 16 & 0xff] ^ kTables[0][high >> 24];
  }
  for (; left > 0; ++at, --left) crc = (crc >> 8) ^ kTables[0][(crc ^ *at) & 0xff];
  return ~crc;
}

bool crc32c_uses_hardware() {
  static const bool is_supported = has_crc_instructions();
  return is_supported;
}

std::uint32_t crc32c(ByteSpan bytes, std::uint32_t seed) {
#if defined(PENSTOCK_CRC_TARGET)
  if (crc32c_uses_hardware()) return crc32c_hardware(bytes, seed);
#endif
  return crc32c_portable(bytes, seed);
}

}  // namespace penstock::base
