#include "broker/mirror/token_policy.h"

#include <gtest/gtest.h>

#include "base/base64.h"
#include "kafka/login/msk_tokens.h"
#include "kafka/login/oauth_tokens.h"
#include "tests/unit/base/objects/simulated_calls.h"

namespace penstock::mirror::token_policy_test {
namespace {

struct NoSockets final : aio::Transport {
  aio::Task<base::Result<std::unique_ptr<aio::Stream>>> connect(std::string /*host*/, std::uint16_t /*port*/,
                                                                base::MonoTime /*deadline*/) override {
    co_return base::fail(base::Errc::kUnavailable, "these tests connect to nothing");
  }
};

base::Result<SourceSettings> source_of(base::Properties client) {
  client.insert({{"bootstrap.servers", "b-1.old.test:9098"},
                 {"security.protocol", "SASL_SSL"},
                 {"sasl.mechanism", "AWS_MSK_IAM"}});
  TRY_ASSIGN(const std::string text, source_settings_text(client, {}));
  return parse_source_settings(text);
}

std::string verdict(const base::Properties& client, const std::string& allowed_hosts = "*.old.test") {
  MirrorConfig config;
  EXPECT_TRUE(config.load({{"penstock.mirror.aws.allowed.hosts", allowed_hosts}}));
  const auto source = source_of(client);
  if (!source) return source.error().what();
  const auto provider = allowed_token_provider(*source, config, {});
  return provider ? "allowed" : provider.error().what();
}

TEST(TokenPolicy, TheBrokersIdentityNeedsAnAllowedAndVerifiedHost) {
  EXPECT_EQ(verdict({}), "allowed");
  EXPECT_TRUE(verdict({}, "").contains("penstock.mirror.aws.allowed.hosts"));
  EXPECT_EQ(verdict({{kafka::kAwsKeyId, "id"}, {"penstock.aws.secret.access.key", "key"}}, ""), "allowed");
  for (const auto& [name, value, error] :
       {std::tuple("bootstrap.servers", "b-1.old.test,b-1.old.test.example", "may not receive"),
        {"security.protocol", "SASL_PLAINTEXT", "SASL_SSL"},
        {"ssl.endpoint.identification.algorithm", "", "host name verification"},
        {kafka::kAwsRegion, "eu-west-1", "cannot set"},
        {kafka::kAwsRegion, "other.test/", "expected a region"},
        {kafka::kAwsKeyId, "", "set both"},
        {"sasl.jaas.config", "M required awsProfileName=admin;", "read no files"},
        {"sasl.jaas.config", "M required awsRoleArn=admin;", "awsRoleArn"}}) {
    const std::string result = verdict({{name, value}});
    EXPECT_TRUE(result.contains(error)) << name << ": " << result;
  }
}

TEST(TokenPolicy, JaasOptionsNameNoFileOfTheBroker) {
  for (const std::string option : {"ssl.truststore", "oauth.ssl.keystore", "oauth.access.token",
                                   "oauth.refresh.token", "oauth.client.assertion"}) {
    const auto source = parse_source_settings(
        R"({"bootstrap.servers": "old", "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
            "oauth.access.token": "t", "sasl.jaas.config": "M required )" +
        option + R"(.location=file;"})");
    ASSERT_FALSE(source) << option;
    EXPECT_TRUE(source.error().what().contains("read no files")) << source.error().what();
  }
}

TEST(TokenPolicy, LibrdkafkasOptionsAndExtensionsAreKept) {
  const base::Properties client = {{"sasl.mechanism", "OAUTHBEARER"},
                                   {"sasl.oauthbearer.token.endpoint.url", "https://id.test/token"},
                                   {"sasl.oauthbearer.client.id", "id"},
                                   {"sasl.oauthbearer.client.secret", "secret"},
                                   {"sasl.oauthbearer.extensions", "logicalCluster=lkc-1"},
                                   {"sasl.jaas.config", "M required extension_identityPoolId=pool-2;"}};
  kafka::SaslLogin login = source_of(client).value().security.login.value();
  login.password.text = "t";
  EXPECT_EQ(kafka::SaslClient(login, "").first(),
            "n,,\1auth=Bearer t\1identityPoolId=pool-2\1logicalCluster=lkc-1\1\1");
  EXPECT_TRUE(verdict(client).contains("penstock.mirror.oauth.allowed.urls"));
}

TEST(TokenPolicy, ATokenWithoutExpiresInExpiresByItsClaim) {
  objects::test::SimulatedCalls calls;
  NoSockets sockets;
  base::SeededRandom random(1);
  const auto expiration_ms = [&](std::string_view claims) {
    kafka::TokenOptions options;
    options.values["oauth.access.token"] = "header." + base::encode_base64url(claims) + ".signature";
    const auto tokens = kafka::oauth_token_provider(options, {}).value()(calls.reactor, sockets, random);
    return calls.wait(tokens->get("old.test")).value().expires_ms.value_or(-1);
  };
  EXPECT_EQ(expiration_ms(R"({"sub": "mirror", "exp": 4000000000})"), 4'000'000'000'000);
  EXPECT_EQ(expiration_ms(R"({"exp": 4.0000000005E9})"), 4'000'000'000'000);
  EXPECT_EQ(expiration_ms(R"({"act": {"exp": 4000000000}})"), -1);
  EXPECT_EQ(expiration_ms("opaque"), -1);
}

TEST(TokenPolicy, TheHostNameHasTheRegion) {
  EXPECT_EQ(kafka::msk_region_of("b-1-public.old.abc.c2.kafka.us-gov-west-1.amazonaws.com"), "us-gov-west-1");
  EXPECT_EQ(kafka::msk_region_of("boot-abc.c1.kafka-serverless.eu-west-1.amazonaws.com"), "eu-west-1");
  EXPECT_EQ(kafka::msk_region_of("b-1.kafka.eu-west-1.amazonaws.com.test"), "");
}

}  // namespace
}  // namespace penstock::mirror::token_policy_test
