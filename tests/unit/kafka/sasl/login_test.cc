#include "kafka/sasl/login.h"

#include <gtest/gtest.h>

#include "kafka/sasl/scram.h"

namespace penstock::kafka::login_test {
namespace {

const std::string kNonce = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
const std::string kSalted = kNonce + ",s=W22ZaJ0SNY7soEsUEjb6gQ==";

SaslClient of_the_rfc() { return {{"SCRAM-SHA-256", "user", {"pencil"}}, "rOprNGfwEbeRWgbNEkqO"}; }

TEST(SaslClient, SaysWhatRfc7677Says) {
  SaslClient client = of_the_rfc();
  EXPECT_EQ(client.first(), "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
  EXPECT_EQ(client.next(kSalted + ",i=4096").value(),
            "c=biws," + kNonce + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  EXPECT_FALSE(client.next("v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=").has_value());
  EXPECT_EQ(client.next("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=").value(), std::nullopt);
}

TEST(SaslClient, AServerCannotMakeItCheapOrEndless) {
  for (const char* count : {",i=1", ",i=2000000000", ",i=", ""})
    EXPECT_FALSE(of_the_rfc().next(kSalted + count).has_value()) << count;
  EXPECT_FALSE(of_the_rfc().next("r=other,s=AAAA,i=4096").has_value());
}

TEST(SaslNames, CommasAndEqualSignsComeBack) {
  EXPECT_EQ(from_sasl_name(to_sasl_name("CN=a,=2C")), "CN=a,=2C");
  EXPECT_EQ(from_sasl_name("a=2"), std::nullopt);
}

TEST(Jaas, QuotesAndEscapes) {
  EXPECT_EQ(parse_jaas(R"(a.B required  a="x; \"y\\" b = 'z' c=w d="" ; )").value(),
            (base::Properties{{"a", "x; \"y\\"}, {"b", "z"}, {"c", "w"}, {"d", ""}}));
}

TEST(Jaas, AMistakeShowsNoPassword) {
  for (const char* text : {"M required a=canary", "M required a=\"canary;", "M a=canary;",
                           "M required canary;", "M required; canary"}) {
    const auto parsed = parse_jaas(text);
    ASSERT_FALSE(parsed.has_value()) << text;
    EXPECT_FALSE(parsed.error().what().contains("canary"));
  }
}

}  // namespace
}  // namespace penstock::kafka::login_test
