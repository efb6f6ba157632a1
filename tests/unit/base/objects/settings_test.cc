// These tests only parse. They open no store, so they contact none of the endpoints that they name.
#include "base/objects/settings.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

namespace penstock::objects::settings_test {
namespace {

base::Result<StoreSettings> parse(base::Properties changes, const base::Properties& environment = {}) {
  changes.insert(
      {{"bucket", "kafka"}, {"region", "eu-west-1"}, {"access.key.id", "id"}, {"secret.access.key", "s"}});
  base::Properties properties;
  for (const auto& [name, value] : changes) properties["penstock.object.store." + name] = value;
  StoreConfig config;
  TRY(config.load(properties));
  return parse_store_settings(config, environment);
}

S3Settings s3_of(base::Properties changes, const base::Properties& environment = {}) {
  return std::get<S3Settings>(parse(std::move(changes), environment).value().backend);
}

TEST(StoreSettings, DerivesTheEndpointAndTheAddressingStyle) {
  EXPECT_EQ(s3_of({}).endpoint.authority, "s3.eu-west-1.amazonaws.com");
  EXPECT_TRUE(s3_of({}).endpoint.is_tls);
  EXPECT_FALSE(s3_of({}).is_path_style);
  EXPECT_EQ(s3_of({{"region", "cn-north-1"}}).endpoint.host, "s3.cn-north-1.amazonaws.com.cn");
  EXPECT_TRUE(s3_of({{"bucket", "a.b"}}).is_path_style);
  const S3Settings own = s3_of({{"endpoint", "http://minio:9000/"}, {"region", ""}});
  EXPECT_TRUE(own.is_path_style);
  EXPECT_EQ(own.region, "us-east-1");
}

TEST(StoreSettings, KnowsTheDomainOfEveryAwsPartition) {
  for (const auto& [region, domain] : {std::pair<std::string, std::string>("us-gov-west-1", "amazonaws.com"),
                                       {"cn-northwest-1", "amazonaws.com.cn"},
                                       {"eusc-de-east-1", "amazonaws.eu"},
                                       {"us-iso-east-1", "c2s.ic.gov"},
                                       {"us-isob-east-1", "sc2s.sgov.gov"},
                                       {"eu-isoe-west-1", "cloud.adc-e.uk"},
                                       {"us-isof-south-1", "csp.hci.ic.gov"}}) {
    const S3Settings settings = s3_of({{"region", region}, {"credentials", "web-identity"}},
                                      {{"AWS_ROLE_ARN", "r"}, {"AWS_WEB_IDENTITY_TOKEN_FILE", "/t"}});
    EXPECT_EQ(settings.endpoint.host, fmt::format("s3.{}.{}", region, domain));
    EXPECT_EQ(std::get<identity::WebIdentity>(settings.credentials).sts_endpoint.host,
              fmt::format("sts.{}.{}", region, domain));
  }
}

TEST(StoreSettings, TheTokenGoesToAwsOnlyIfNoStsEndpointIsSet) {
  base::Properties configs = {{"credentials", "web-identity"}};
  base::Properties environment = {
      {"AWS_ROLE_ARN", "r"}, {"AWS_WEB_IDENTITY_TOKEN_FILE", "/t"}, {"AWS_ENDPOINT_URL", "all.test"}};
  const auto host = [&] {
    return std::get<identity::WebIdentity>(s3_of(configs, environment).credentials).sts_endpoint.host;
  };
  EXPECT_TRUE(parse(configs, environment).error().what().contains("AWS_ENDPOINT_URL"));
  environment["AWS_ENDPOINT_URL"] = "https://all.test";
  EXPECT_EQ(host(), "all.test");
  environment["AWS_ENDPOINT_URL_STS"] = "https://sts.test";
  EXPECT_EQ(host(), "sts.test");
  configs["sts.endpoint"] = "https://config.test";
  EXPECT_EQ(host(), "config.test");
}

TEST(StoreSettings, KnowsTheEndpointsOfAzureAndGoogleCloud) {
  base::Properties configs = {{"provider", "gcs"}, {"region", ""}};
  EXPECT_EQ(s3_of(configs).endpoint.host, "storage.googleapis.com");
  EXPECT_EQ(s3_of(configs).metadata_host, "");
  configs["credentials"] = "workload-identity";
  EXPECT_EQ(s3_of(configs).metadata_host, "metadata.google.internal");
  configs["provider"] = "azure";
  configs["storage.account"] = "shop";
  EXPECT_EQ(parse(configs).value().bucket()->endpoint.host, "shop.blob.core.windows.net");
}

TEST(StoreSettings, ThePrefixIsAFolder) {
  EXPECT_EQ(parse({{"prefix", "a/b"}}).value().prefix, "a/b/");
  EXPECT_EQ(parse({{"prefix", "a/"}, {"bucket", ""}, {"directory", "/d"}}).value().prefix, "a/");
  EXPECT_EQ(parse({}).value().prefix, "");
}

TEST(StoreSettings, NamesTheWrongConfigWithoutItsValue) {
  const std::pair<base::Properties, std::string> cases[] = {
      {{{"bucket", ""}}, "bucket"},
      {{{"directory", "/canary"}}, "bucket"},
      {{{"bucket", "s3://canary"}}, "bucket"},
      {{{"bucket", ""}, {"directory", "canary"}}, "directory"},
      {{{"region", ""}}, "region"},
      {{{"region", "canary/"}}, "region"},
      {{{"endpoint", "canary:9000"}}, "endpoint"},
      {{{"endpoint", "https://id:canary@host"}}, "endpoint"},
      {{{"endpoint", "https://host/a?canary"}}, "endpoint"},
      {{{"endpoint", "https://host/canary//a"}}, "endpoint"},
      {{{"endpoint", "https://host/canary/%2E%2E/a"}}, "endpoint"},
      {{{"endpoint", "https://host/canary%0A"}}, "endpoint"},
      {{{"kms.key.id", "canary"}}, "kms.key.id"},
      {{{"encryption", "sse-s3"}, {"kms.key.id", "canary"}}, "kms.key.id"},
      {{{"encryption", "sse-kms"}, {"kms.key.id", "canary\r\nA: b"}}, "kms.key.id"},
      {{{"endpoint", "http://127.0.0.1"}, {"addressing", "virtual-host"}}, "addressing"},
      {{{"prefix", "../canary"}}, "prefix"},
      {{{"prefix", "/"}}, "prefix"},
      {{{"prefix", std::string(255, 'a') + "/a"}}, "prefix"},
      {{{"access.key.id", ""}}, "access.key.id"},
      {{{"access.key.id", "canary\r\nA: b"}}, "credentials"},
      {{{"secret.access.key", ""}}, "secret.access.key"},
      {{{"storage.account", "canary"}}, "storage.account"},
      {{{"credentials", "workload-identity"}}, "credentials"},
      {{{"provider", "gcs"}, {"region", ""}, {"encryption", "sse-kms"}}, "encryption"},
      {{{"provider", "gcs"}, {"region", ""}, {"credentials", "web-identity"}}, "credentials"},
      {{{"provider", "azure"}, {"region", ""}}, "credentials"},
      {{{"provider", "azure"},
        {"region", ""},
        {"credentials", "environment"},
        {"storage.account", "canary.test/"}},
       "storage.account"},
      {{{"credentials", "files"}}, "credentials.directory"}};
  for (const auto& [changes, name] : cases) {
    const auto parsed = parse(changes);
    ASSERT_FALSE(parsed) << name;
    const std::string& message = parsed.error().what();
    EXPECT_TRUE(message.starts_with("config penstock.object.store." + name + ":")) << message;
    EXPECT_FALSE(message.contains("canary")) << message;
  }
}

TEST(StoreSettings, UsesOnlyTheSelectedCredentialSource) {
  const base::Properties keys = {{"AWS_ACCESS_KEY_ID", "other"}, {"AWS_SECRET_ACCESS_KEY", "s\n"}};
  EXPECT_EQ(std::get<identity::AccessKey>(s3_of({}, keys).credentials).id, "id");
  EXPECT_EQ(
      std::get<identity::AccessKey>(s3_of({{"credentials", "environment"}}, keys).credentials).secret.text,
      "s");
  EXPECT_TRUE(parse({{"credentials", "environment"}}).error().what().ends_with("AWS_ACCESS_KEY_ID"));
  const auto missing = [&](const char* source) {
    return std::get<identity::MissingIdentity>(s3_of({{"credentials", source}}, keys).credentials).variable;
  };
  EXPECT_EQ(missing("web-identity"), "AWS_ROLE_ARN");
  EXPECT_EQ(missing("pod-identity"), "AWS_CONTAINER_CREDENTIALS_FULL_URI");
  const S3Settings web = s3_of({{"credentials", "web-identity"}},
                               {{"AWS_ROLE_ARN", "r"}, {"AWS_WEB_IDENTITY_TOKEN_FILE", "/t"}});
  EXPECT_EQ(std::get<identity::WebIdentity>(web.credentials).sts_endpoint.host,
            "sts.eu-west-1.amazonaws.com");
}

TEST(StoreSettings, SendsThePodTokenToAnotherHostOnlyWithTls) {
  const auto accepts = [](const char* url) {
    return parse({{"credentials", "pod-identity"}}, {{"AWS_CONTAINER_CREDENTIALS_FULL_URI", url},
                                                     {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "/t"}})
        .has_value();
  };
  EXPECT_TRUE(accepts("http://127.0.0.1:2703/v1/credentials"));
  EXPECT_TRUE(accepts("https://agent.example/v1/credentials"));
  EXPECT_FALSE(accepts("http://agent.example/v1/credentials"));
  EXPECT_FALSE(accepts("http://127.0.0.1.example/v1/credentials"));
}

}  // namespace
}  // namespace penstock::objects::settings_test
