#include "broker/security/login/token.h"

#include <string>

#include <gtest/gtest.h>

namespace penstock::security::token_test {
namespace {

// The JWKS ends with a key that is not usable.
TokenKeySet parse_with(std::size_t usable_keys) {
  std::string json = R"({"keys": [)";
  for (std::size_t i = 0; i < usable_keys; ++i)
    json += R"({"kty": "OKP", "crv": "Ed25519", "x": ")" + std::string(43, 'A') + R"("},)";
  return parse_token_keys(json + R"({"kty": "oct"}]})").value();
}

TEST(TokenKeys, AreReportedAsTruncatedOnlyIfAUsableKeyIsDropped) {
  EXPECT_FALSE(parse_with(kTokenKeysMax).is_truncated);
  const TokenKeySet parsed = parse_with(kTokenKeysMax + 1);
  EXPECT_TRUE(parsed.is_truncated);
  EXPECT_EQ(parsed.keys.size(), kTokenKeysMax);
}

TEST(RequiredClaims, AMistypedRuleIsAnError) {
  EXPECT_EQ(parse_required_claims(R"([{"claim":"a"},{"claim":"b","values":["c"]}])").value().size(), 2U);
  for (const char* text : {"roles", "{}", "[1]", R"([{"claim":"a","value":["b"]}])",
                           R"([{"claim":"a","values":[]}])", R"([{"claim":"a","values":[1]}])"})
    EXPECT_FALSE(parse_required_claims(text)) << text;
}

}  // namespace
}  // namespace penstock::security::token_test
