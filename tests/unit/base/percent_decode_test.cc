#include "base/percent_decode.h"

#include <gtest/gtest.h>

namespace penstock::base::percent_decode_test {

TEST(PercentDecode, DecodesEachEscapeOnce) {
  EXPECT_EQ(percent_decode(""), "");
  EXPECT_EQ(percent_decode("a%2Fb%2fc+d%2541"), "a/b/c+d%41");
  EXPECT_EQ(percent_decode("%00%ff"), std::string("\0\xff", 2));
}

TEST(PercentDecode, RejectsIncompleteEscapes) {
  for (const char* text : {"%", "a%2", "%2g", "%g2", "%-1", "%+1", "% 1"})
    EXPECT_EQ(percent_decode(text), std::nullopt) << text;
}

}  // namespace penstock::base::percent_decode_test
