#include "operator/pki/x509.h"

#include <gtest/gtest.h>

namespace penstock::pki::x509_test {
namespace {

constexpr std::int64_t kNow = 1'767'312'000'000;
constexpr std::int64_t kDay = 86'400'000;

KeyPair authority() { return make_authority("ca", kNow, 100 * kDay).value(); }
Request lasting(int days) { return {.common_name = "app", .now_ms = kNow, .duration_ms = days * kDay}; }

TEST(X509, ACertificateSaysWhatWasAsked) {
  Request request = lasting(10);
  request.hosts = {"*.demo.svc", "127.0.0.2", "::1", "one,DNS:other"};
  const Description told = check_pair(issue(authority(), request).value()).value();
  EXPECT_EQ(told.common_name, "app");
  EXPECT_EQ(told.hosts, request.hosts);
  EXPECT_EQ(told.begins_ms, kNow - kClockSkewMs);
  EXPECT_EQ(told.ends_ms, kNow + 10 * kDay);
  EXPECT_FALSE(told.is_authority);
  EXPECT_TRUE(check_pair(authority())->is_authority);
}

TEST(X509, IsDueNearItsEndUnderAnotherAuthorityAndWithAnotherKey) {
  const KeyPair signer = authority();
  const KeyPair pair = issue(signer, lasting(10)).value();
  EXPECT_FALSE(is_due(pair, signer, kNow + 8 * kDay, kDay));
  EXPECT_TRUE(is_due(pair, signer, kNow + 9 * kDay, kDay));
  EXPECT_TRUE(is_due(pair, authority(), kNow, kDay));
  EXPECT_TRUE(is_due({pair.certificate, signer.key}, signer, kNow, kDay));
  EXPECT_TRUE(is_due({}, signer, kNow, kDay));
}

TEST(X509, NothingOutlastsItsAuthority) {
  const KeyPair signer = authority();
  Request request = lasting(200);
  const KeyPair pair = issue(signer, request).value();
  EXPECT_EQ(ends_ms(pair.certificate), kNow + 100 * kDay);
  EXPECT_FALSE(is_due(pair, signer, kNow + 99 * kDay, 5 * kDay));
  request.now_ms += 100 * kDay;
  EXPECT_FALSE(issue(signer, request));
}

TEST(X509, ABundleIsSplit) {
  const std::vector<std::string> each = {authority().certificate, authority().certificate};
  EXPECT_EQ(split(each[0] + each[1]), each);
  EXPECT_TRUE(split("nothing").empty());
  EXPECT_TRUE(sha256_hex("abc").starts_with("ba7816bf8f01cfea"));
}

}  // namespace
}  // namespace penstock::pki::x509_test
