#include "base/cow_map.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/random.h"

namespace penstock::base::cow_map_test {
namespace {

using Map = CowMap<std::string, int>;
const std::string kA = "a";
const std::string kB = "b";

TEST(CowMap, ACopyKeepsWhatItHad) {
  Map map;
  map.set(kA, 1);
  map.set(kB, 2);
  const Map before = map;
  map.set(kA, 3);
  *map.find_for_change(kB) = 4;
  map.erase(kB);
  EXPECT_EQ(*before.find(kA), 1);
  EXPECT_EQ(*before.find(kB), 2);
  EXPECT_EQ(before.size(), 2U);
  EXPECT_EQ(*map.find(kA), 3);
  EXPECT_EQ(map.find(kB), nullptr);
  EXPECT_EQ(map.size(), 1U);
}

TEST(CowMap, WhatNobodyElseHoldsIsChangedInPlace) {
  Map map;
  map.set(kA, 1);
  const int* value = map.find(kA);
  map.set(kA, 2);
  EXPECT_EQ(map.find(kA), value);
  {
    const Map copy = map;
  }
  map.set(kA, 3);
  EXPECT_EQ(map.find(kA), value);
  const Map copy = map;
  map.set(kA, 4);
  EXPECT_NE(map.find(kA), value);
  EXPECT_EQ(*copy.find(kA), 3);
}

TEST(CowMap, HoldsWhatAnOrdinaryMapHoldsAndSoDoItsCopies) {
  SeededRandom random(1);
  CowMap<std::string, int> map;
  std::map<std::string, int> expected;
  std::vector<std::pair<CowMap<std::string, int>, std::map<std::string, int>>> copies;
  for (int step = 0; step < 20'000; ++step) {
    // First it grows, then more goes than comes.
    const std::string key = std::to_string(random.below(3000));
    if (random.below(10) < (step < 12'000 ? 8U : 2U)) {
      map.set(key, step);
      expected[key] = step;
    } else {
      map.erase(key);
      expected.erase(key);
    }
    if (step % 4000 == 0) copies.emplace_back(map, expected);
  }
  copies.emplace_back(map, expected);
  for (const auto& [copy, had] : copies) {
    EXPECT_EQ(copy.size(), had.size());
    std::map<std::string, int> found;
    copy.for_each([&](const std::string& key, int value) { found.emplace(key, value); });
    EXPECT_EQ(found, had);
    for (const auto& [key, value] : had) EXPECT_EQ(*copy.find(key), value);
  }
  // The same keys on another way are visited in the same order.
  CowMap<std::string, int> again;
  for (const auto& [key, value] : expected) again.set(key, value);
  std::vector<std::string> order;
  map.for_each([&](const std::string& key, int /*value*/) { order.push_back(key); });
  std::size_t at = 0;
  again.for_each([&](const std::string& key, int /*value*/) { EXPECT_EQ(key, order.at(at++)); });
}

TEST(CowMap, IsVisitedInACircleFromAnyKey) {
  Map map;
  for (int i = 0; i < 1000; ++i) map.set(std::to_string(i), i);
  std::vector<std::string> order;
  map.for_each([&](const std::string& key, int /*value*/) { order.push_back(key); });
  for (int i = 0; i < 1100; i += 7) {  // Those from 1000 on are not there.
    const std::string first = std::to_string(i);
    std::vector<std::string> circle;
    EXPECT_TRUE(map.for_each_from(first, [&](const std::string& key, int /*value*/) {
      circle.push_back(key);
      return true;
    }));
    if (i < 1000) EXPECT_EQ(circle.front(), first);
    std::ranges::rotate(order, std::ranges::find(order, circle.front()));
    EXPECT_EQ(circle, order);
  }
  int seen = 0;
  EXPECT_FALSE(map.for_each_from(kA, [&](const std::string& /*key*/, int /*value*/) { return ++seen < 3; }));
  EXPECT_EQ(seen, 3);
}

// Of which every copy counts.
struct Counted {
  Counted() = default;
  Counted(const Counted& /*other*/) { ++copies; }
  Counted(Counted&&) noexcept = default;
  Counted& operator=(const Counted& /*other*/) {
    ++copies;
    return *this;
  }
  Counted& operator=(Counted&&) noexcept = default;
  ~Counted() = default;
  static inline int copies = 0;
};

TEST(CowMap, AChangeCopiesAFewValuesHoweverManyThereAre) {
  CowMap<int, Counted> map;
  for (int i = 0; i < 100'000; ++i) map.set(i, {});
  const CowMap<int, Counted> before = map;
  Counted::copies = 0;
  map.set(77, {});
  map.erase(5);
  EXPECT_LT(Counted::copies, 100);
}

TEST(CowMap, KeysOfOneHashAreToldApart) {
  struct Same {
    std::size_t operator()(int /*key*/) const { return 1; }
  };
  CowMap<int, int, Same> map;
  for (int i = 0; i < 100; ++i) map.set(i, i);
  for (int i = 0; i < 100; i += 2) map.erase(i);
  EXPECT_EQ(map.size(), 50U);
  EXPECT_EQ(map.find(4), nullptr);
  EXPECT_EQ(*map.find(5), 5);
}

// What another thread read of a copy happened before the change that follows it. For ThreadSanitizer.
TEST(CowMap, ACopyThatAnotherThreadGaveUpIsSeenAsGone) {
  constexpr int kRounds = 200;
  Map map;
  map.set(kA, 0);
  for (int round = 1; round <= kRounds; ++round) {
    const int* const value = map.find(kA);
    auto copy = std::make_unique<Map>(map);
    std::atomic<int> seen = -1;
    std::thread reader([copy = std::move(copy), &seen]() mutable {
      const int read = *copy->find(kA);
      copy.reset();
      seen.store(read, std::memory_order_relaxed);
    });
    // Relaxed, and not joined yet: only giving up the copy orders the two threads.
    while (seen.load(std::memory_order_relaxed) < 0) std::this_thread::yield();
    map.set(kA, round);
    EXPECT_EQ(seen.load(std::memory_order_relaxed), round - 1);
    EXPECT_EQ(map.find(kA), value) << "nobody holds it any more";
    reader.join();
  }
}

}  // namespace
}  // namespace penstock::base::cow_map_test
