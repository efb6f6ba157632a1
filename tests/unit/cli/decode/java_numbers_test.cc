#include "cli/decode/java_numbers.h"

#include <gtest/gtest.h>

namespace penstock::decode::java_numbers_test {
namespace {

using namespace std::literals;

TEST(JavaNumbers, PrintAsJavaDoes) {
  EXPECT_EQ(java_number_text(NumberType::kInteger, "\xff\xff\xff\xfe").value_or(""), "-2");
  EXPECT_EQ(java_number_text(NumberType::kFloat, "\x3d\xcc\xcc\xcd").value_or(""), "0.1");
  EXPECT_EQ(java_number_text(NumberType::kFloat, "\x80\0\0\0"sv).value_or(""), "-0.0");
  EXPECT_EQ(java_number_text(NumberType::kFloat, "\x4b\x18\x96\x80").value_or(""), "1.0E7");
  EXPECT_EQ(java_number_text(NumberType::kFloat, "\x38\xd1\xb7\x17").value_or(""), "1.0E-4");
  EXPECT_FALSE(java_number_text(NumberType::kLong, "1234"));
}

}  // namespace
}  // namespace penstock::decode::java_numbers_test
