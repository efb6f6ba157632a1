#include "base/text_decoding.h"

#include <gtest/gtest.h>

namespace penstock::base::text_decoding_test {
namespace {

using namespace std::string_view_literals;

TEST(TextDecoding, AByteOrderMarkSelectsTheEncoding) {
  for (const std::string_view bytes :
       {"\uFEFFz\U0001F600"sv, "\xff\xfez\0\x3d\xd8\0\xde"sv, "\xfe\xff\0z\xd8\x3d\xde\0"sv}) {
    EXPECT_EQ(decode_by_byte_order_mark(bytes), "z\U0001F600");
  }
}

TEST(TextDecoding, RejectsUnpairedSurrogatesAndHalfUnits) {
  for (const std::string_view bytes : {"\xff\xfe\x3d\xd8\n\0"sv, "\xff\xfe\0\xde"sv, "\xff\xfez\0\n"sv})
    EXPECT_FALSE(decode_by_byte_order_mark(bytes));
}

TEST(TextDecoding, LeavesInvalidUtf8ToTheCaller) {
  for (const std::string_view bytes :
       {"\xe4z"sv, "\xed\xa0\x80"sv, "\xc0\x80"sv, "\xf4\x90\x80\x80"sv, "z\xc3"sv}) {
    EXPECT_EQ(decode_by_byte_order_mark(bytes), bytes);
    EXPECT_FALSE(is_well_formed_utf8(bytes));
  }
  EXPECT_EQ(replace_invalid_utf8("\u00e9\xe4z\xc3"), "\u00e9\uFFFDz\uFFFD");
}

}  // namespace
}  // namespace penstock::base::text_decoding_test
