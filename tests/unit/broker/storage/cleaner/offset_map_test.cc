#include "broker/storage/cleaner/offset_map.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "base/random.h"

namespace penstock::storage::offset_map_test {
namespace {

using kafka::Offset;

constexpr base::Hash128 kHashKey{.high = 17, .low = 4};

TEST(OffsetMap, FindsTheNewestOffsetOfEachKey) {
  OffsetMap map(Offset{100}, 1 << 20, 0.9, kHashKey);
  std::map<std::string, std::int64_t> model;
  base::SeededRandom random(1);
  for (std::int64_t offset = 100; offset < 50'000; ++offset) {
    const std::string key = std::to_string(random.below(20'000));
    ASSERT_TRUE(map.put(base::as_bytes(key), Offset{offset}));
    model[key] = offset;
  }
  EXPECT_EQ(map.size(), model.size());
  for (const auto& [key, offset] : model) ASSERT_EQ(map.find(base::as_bytes(key)), Offset{offset}) << key;
  for (int i = 20'000; i < 40'000; ++i) ASSERT_EQ(map.find(base::as_bytes(std::to_string(i))), std::nullopt);
}

TEST(OffsetMap, OnceCompleteKnowsTheNewestByTheirOffsets) {
  for (const std::size_t bytes_max :
       {std::size_t{10'000}, std::size_t{1 << 20}}) {  // The first has no room for that.
    OffsetMap map(Offset{100}, bytes_max, 0.9, kHashKey);
    std::vector<std::int64_t> newest(250);
    base::SeededRandom random(2);
    std::vector<std::size_t> keys(100'000);
    for (std::size_t i = 0; i < keys.size(); ++i) {
      keys[i] = random.below(i < 20'000 ? 250 : 125);
      ASSERT_TRUE(
          map.put(base::as_bytes(std::to_string(keys[i])), Offset{100} + static_cast<std::int64_t>(i)));
      newest[keys[i]] = static_cast<std::int64_t>(i);
    }
    map.set_end(Offset{100} + std::ssize(keys));
    map.complete();
    EXPECT_LE(map.memory_bytes(), std::max(bytes_max, std::size_t{20'000}));
    const auto is_newest = [&](std::size_t i) { return newest[keys[i]] == static_cast<std::int64_t>(i); };
    for (std::size_t i = 0; i < keys.size(); ++i) {
      const Offset offset = Offset{100} + static_cast<std::int64_t>(i);
      ASSERT_EQ(map.is_newest(base::as_bytes(std::to_string(keys[i])), offset), is_newest(i));
      if (is_newest(i)) ASSERT_TRUE(map.may_have_newest(offset, offset + 1));
    }
    // Those before the stretch go with their keys.
    EXPECT_FALSE(map.is_newest(base::as_bytes("7"), Offset{99}));
    EXPECT_TRUE(map.is_newest(base::as_bytes("another"), Offset{99}));
    EXPECT_TRUE(map.may_have_newest(Offset{99}, Offset{101}));
    EXPECT_EQ(map.may_have_newest(Offset{25'000}, Offset{26'000}), bytes_max == 10'000);
    EXPECT_TRUE(map.may_have_newest(map.end() - 1, map.end() + 1));
  }
}

TEST(OffsetMap, StaysWithinItsMemoryAndSaysWhenItIsFull) {
  for (const std::size_t bytes_max :
       {std::size_t{1}, std::size_t{5000}, std::size_t{100'000}, std::size_t{1'000'000}}) {
    OffsetMap map(Offset{0}, bytes_max, 0.9, kHashKey);
    std::int64_t count = 0;
    while (map.put(base::as_bytes(std::to_string(count)), Offset{count})) ++count;
    EXPECT_LE(map.memory_bytes(), std::max(bytes_max, std::size_t{1100}));
    EXPECT_EQ(map.size(), static_cast<std::size_t>(count));
    // Nothing is lost, a known key still gets its newer offset, and the room was used.
    EXPECT_GE(static_cast<std::size_t>(count) * 16 * 2, std::min(bytes_max, map.memory_bytes()));
    for (std::int64_t i = 0; i < count; ++i)
      ASSERT_EQ(map.find(base::as_bytes(std::to_string(i))), Offset{i}) << bytes_max;
    EXPECT_TRUE(map.put(base::as_bytes("0"), Offset{count}));
    EXPECT_EQ(map.find(base::as_bytes("0")), Offset{count});
  }
}

TEST(OffsetMap, SmallLogsTakeLittleMemory) {
  OffsetMap map(Offset{0}, 128 << 20, 0.9, kHashKey);
  for (std::int64_t i = 0; i < 1'000'000; ++i) map.put(base::as_bytes(std::to_string(i % 100)), Offset{i});
  EXPECT_LT(map.memory_bytes(), 20'000U);
}

TEST(OffsetMap, RefusesOffsetsThatItCannotHold) {
  OffsetMap map(Offset{10}, 1 << 20, 0.9, kHashKey);
  EXPECT_FALSE(map.put(base::as_bytes("far"), Offset{10} + UINT32_MAX));
  EXPECT_TRUE(map.put(base::as_bytes("near"), Offset{10} + (UINT32_MAX - std::int64_t{1})));
  EXPECT_EQ(map.find(base::as_bytes("near")), Offset{10} + (UINT32_MAX - std::int64_t{1}));
  EXPECT_EQ(map.size(), 1U);
}

}  // namespace
}  // namespace penstock::storage::offset_map_test
