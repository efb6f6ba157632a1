#include "broker/storage/growing_array.h"

#include <gtest/gtest.h>

#include <vector>

namespace penstock::storage::growing_array_test {
namespace {

std::vector<int> items(const GrowingArray<int>& array) { return {array.begin(), array.end()}; }

TEST(GrowingArray, ACopyKeepsWhatWasThereWhateverTheOriginalDoes) {
  GrowingArray<int> original;
  for (int i = 0; i < 10; ++i) original.push_back(i);
  const GrowingArray<int> copy = original;
  original.push_back(10);
  EXPECT_EQ(copy.begin(), original.begin()) << "the bytes are shared as long as they are the same";
  original.truncate(5);
  original.push_back(99);
  EXPECT_EQ(items(copy), (std::vector<int>{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}));
  EXPECT_EQ(items(original), (std::vector<int>{0, 1, 2, 3, 4, 99}));
}

TEST(GrowingArray, CopiesThatGrowDoNotMeet) {
  GrowingArray<int> first;
  for (int i = 0; i < 3; ++i) first.push_back(i);
  GrowingArray<int> second = first;
  GrowingArray<int> third = std::move(first);
  second.push_back(20);
  third.push_back(30);
  EXPECT_EQ(items(second), (std::vector<int>{0, 1, 2, 20}));
  EXPECT_EQ(items(third), (std::vector<int>{0, 1, 2, 30}));
}

}  // namespace
}  // namespace penstock::storage::growing_array_test
