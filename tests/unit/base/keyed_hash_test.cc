#include "base/keyed_hash.h"

#include <gtest/gtest.h>

namespace penstock::base::keyed_hash_test {
namespace {

// The vectors of the reference code: key 00 01 .. 0f, input 00 01 .. of each length.
TEST(KeyedHash, IsWhatTheReferenceCodeComputes) {
  const Hash128 key{.high = 0x0f0e0d0c0b0a0908, .low = 0x0706050403020100};
  Bytes input;
  EXPECT_EQ(keyed_hash(key, input), (Hash128{.high = 0x930255c71472f66d, .low = 0xe6a825ba047f81a3}));
  input = {0};
  EXPECT_EQ(keyed_hash(key, input), (Hash128{.high = 0x45fc229b11597634, .low = 0x44af996bd8c187da}));
  for (std::uint8_t i = 1; i < 15; ++i) input.push_back(i);
  EXPECT_EQ(keyed_hash(key, input), (Hash128{.high = 0xd9c3cf970fec087e, .low = 0x11a8b03399e99354}));
}

TEST(KeyedHash, OtherKeysGiveOtherHashes) {
  const auto bytes = as_bytes("orders-17");
  EXPECT_NE(keyed_hash({.high = 1, .low = 2}, bytes), keyed_hash({.high = 1, .low = 3}, bytes));
  EXPECT_NE(keyed_hash({.high = 1, .low = 2}, bytes), keyed_hash({.high = 2, .low = 2}, bytes));
}

}  // namespace
}  // namespace penstock::base::keyed_hash_test
