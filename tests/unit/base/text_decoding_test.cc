#include "base/text_decoding.h"

#include <gtest/gtest.h>

namespace penstock::base::text_decoding_test {
namespace {

using namespace std::string_view_literals;

TEST(TextDecoding, AByteOrderMarkSelectsTheEncoding) {
  for (const std::string_view bytes :
       {"\uFEFFz\U0001F600"sv, "\xff\xfez\0\x3d\xd8\0\xde"sv, "\xfe\xff\0z\xd8\x3d\xde\0"sv}) {
    EXPECT_EQ(decode_by_byte_order_mark(bytes), "z\U0001F600");
    EXPECT_EQ(decode_to_valid_utf8(bytes).text, "z\U0001F600");
    EXPECT_EQ(decode_to_valid_utf8(bytes).first_invalid_line, 0);
  }
}

TEST(TextDecoding, ReplacesUnpairedSurrogatesAndHalfUnits) {
  const std::string_view bytes = "\xff\xfe\n\0\x3d\xd8\n"sv;
  EXPECT_EQ(decode_by_byte_order_mark(bytes), "\n?");
  EXPECT_EQ(decode_to_valid_utf8(bytes).text, "\n\uFFFD\uFFFD");
  EXPECT_EQ(decode_to_valid_utf8(bytes).first_invalid_line, 2);
}

TEST(TextDecoding, RepairsInvalidUtf8OnlyOnRequest) {
  const std::string_view bytes = "a\r\n\r\xe4z";
  EXPECT_EQ(decode_by_byte_order_mark(bytes), bytes);
  EXPECT_EQ(decode_to_valid_utf8(bytes).text, "a\r\n\r\uFFFDz");
  EXPECT_EQ(decode_to_valid_utf8(bytes).first_invalid_line, 3);
}

}  // namespace
}  // namespace penstock::base::text_decoding_test
