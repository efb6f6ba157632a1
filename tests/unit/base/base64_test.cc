#include "base/base64.h"

#include <gtest/gtest.h>

namespace penstock::base::base64_test {
namespace {

// RFC 4648, section 10.
TEST(Base64, EncodesAndDecodes) {
  struct Case {
    const char* bytes;
    const char* text;
  };
  for (const Case& one : {Case{"", ""}, Case{"f", "Zg=="}, Case{"fo", "Zm8="}, Case{"foo", "Zm9v"},
                          Case{"foob", "Zm9vYg=="}, Case{"fooba", "Zm9vYmE="}, Case{"foobar", "Zm9vYmFy"}}) {
    EXPECT_EQ(encode_base64(one.bytes), one.text);
    EXPECT_EQ(decode_base64(one.text), one.bytes);
  }
  EXPECT_EQ(encode_base64("\xfb\xff\xfe"), "+//+");
  EXPECT_EQ(encode_base64url("\xfb\xff\xfe\xfb"), "-__--w");
  EXPECT_EQ(decode_base64url("-__--w"), "\xfb\xff\xfe\xfb");
}

TEST(Base64, RejectsInvalidTextInsteadOfStoppingThere) {
  using namespace std::string_view_literals;
  for (const std::string_view text : {"Zm9v!Zm9v"sv, "Zg==Zg=="sv, "Zm9vZ"sv, "Zm9v\0Zm9v"sv, "-__-"sv})
    EXPECT_EQ(decode_base64(text), std::nullopt) << text;
}

}  // namespace
}  // namespace penstock::base::base64_test
