#include "broker/server/auth/doors.h"

#include <gtest/gtest.h>

#include "broker/server/broker.h"

namespace penstock::server::doors_test {
namespace {

// Why a broker with a listener OUT of that protocol would not start.
std::string refusal(const std::string& protocol, base::Properties properties) {
  properties.insert({{"process.roles", "broker,controller"},
                     {"node.id", "1"},
                     {"controller.listener.names", "C"},
                     {"listeners", "PLAINTEXT://h:1,C://h:2,OUT://h:3"},
                     {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,C:PLAINTEXT,OUT:" + protocol}});
  const auto broker = Broker::create(std::move(properties));
  return broker ? "" : broker.error().what();
}

TEST(Doors, ALockThatWouldNotHoldIsRefusedByName) {
  const std::pair<std::string, std::string> scram{"sasl.enabled.mechanisms", "SCRAM-SHA-512"};
  const std::pair<std::string, std::string> bearer{"sasl.enabled.mechanisms", "OAUTHBEARER"};
  const std::pair<std::string, std::string> jwks{
      "listener.name.out.oauthbearer.sasl.oauthbearer.jwks.endpoint.url", "https://sso/keys"};
  EXPECT_EQ(refusal("SASL_SSL", {scram}), "");
  const std::vector<std::tuple<std::string, base::Properties, std::string>> cases = {
      {"SSL", {{"listener.name.out.principal.builder.class", "com.example.B"}}, "principal.builder.class"},
      {"SSL",
       {{"listener.name.out.oauthbearer.sasl.oauthbearer.jwt.validator.class", "V"}},
       "validator.class"},
      {"SSL",
       {{"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,OUT:SSL"}},
       "no security protocol is defined for listener C"},
      {"",
       {{"process.roles", "controller"},
        {"listeners", "C://h:2"},
        {"listener.security.protocol.map", "OUT:SSL"}},
       "no security protocol is defined for listener C"},
      {"SSL",
       {{"listeners", "PLAINTEXT://h:1,C://h:2"}, {"penstock.nodes.tls.dir", "/d"}},
       "a separate listener for clients"},
      {"SASL_SSL", {}, "GSSAPI is not supported; the supported mechanisms"},
      {"SASL_SSL", {{"sasl.enabled.mechanisms", ""}}, "must contain at least one mechanism"},
      {"SASL_SSL", {{"sasl.enabled.mechanisms", "PLAIN"}}, "PLAIN needs at least one user"},
      {"SASL_SSL", {scram, {"penstock.sasl.or.certificate", "true"}}, "ssl.client.auth=requested"},
      {"SASL_SSL", {scram, {"sasl.server.callback.handler.class", "com.example.Ldap"}}, "handler.class"},
      {"SASL_SSL", {scram, {"inter.broker.listener.name", "OUT"}}, "sasl.mechanism.inter.broker.protocol"},
      {"SSL",
       {scram,
        {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,C:SASL_PLAINTEXT,OUT:SSL"},
        {"controller.quorum.voters", "1@h:2,2@i:2"},
        {"sasl.mechanism.controller.protocol", "SCRAM-SHA-512"},
        {"sasl.jaas.config", R"(Module required username="a" password="b";)"}},
       "cannot authenticate with each other by SCRAM"},
      {"SASL_SSL", {bearer}, "jwks.endpoint.url: must be set"},
      {"SASL_SSL", {bearer, jwks}, "expected.issuer: must be set"},
      {"SASL_SSL",
       {bearer, jwks, {"sasl.oauthbearer.expected.issuer", "sso"}},
       "expected.audience: must be set"}};
  for (const auto& [protocol, properties, words] : cases)
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, words, refusal(protocol, properties));
}

TEST(Doors, WhatKafkaStartsWithIsNotRefused) {
  const std::vector<std::pair<std::string, base::Properties>> cases = {
      {"PLAINTEXT", {{"ssl.keystore.location", "/k"}, {"sasl.enabled.mechanisms", "PLAIN"}}},
      {"PLAINTEXT", {{"super.users", "User:admin"}, {"delegation.token.secret.key", "k"}}},
      {"PLAINTEXT",
       {{"ssl.keystore.filename", "k.jks"}, {"listener.name.other.ssl.client.auth", "required"}}},
      {"PLAINTEXT", {{"listener.name.out.max.connections", "5"}, {"zookeeper.connect", "zk:2181"}}},
      {" PLAINTEXT", {{"listeners", "PLAINTEXT://[::]:1,C://h:2,C://h:2"}, {"log.dirs", "/a,/a"}}},
      {"SSL",
       {{"process.roles", "controller"}, {"listeners", "C://h:2"}, {"advertised.listeners", "OUT://h:3"}}},
      {"SASL_SSL", {{"sasl.enabled.mechanisms", "GSSAPI,OAUTHBEARER,PLAIN,SCRAM-SHA-512"}}}};
  for (const auto& [protocol, properties] : cases) EXPECT_EQ(refusal(protocol, properties), "");
}

}  // namespace
}  // namespace penstock::server::doors_test
