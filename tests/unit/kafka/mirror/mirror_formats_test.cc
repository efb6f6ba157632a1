#include <gtest/gtest.h>

#include "kafka/mirror/source_settings.h"
#include "kafka/mirror/spec.h"
#include "kafka/mirror/state.h"

namespace penstock::mirror {
namespace {

TEST(MirrorSpec, MatchesPatternsAndNeverSelectsInternalTopics) {
  const Spec spec{
      .topics = {.include = {"orders*", "*-log", "a*b*c", "_schemas", "__*"}, .exclude = {"orders-tmp*"}}};
  for (const char* topic : {"orders", "orders.eu", "audit-log", "abc", "a-b-b-c", "_schemas"})
    EXPECT_TRUE(spec.selects(topic)) << topic;
  for (const char* topic : {"order", "orders-tmp1", "log", "acb", "__consumer_offsets"})
    EXPECT_FALSE(spec.selects(topic)) << topic;
  EXPECT_FALSE(matches_any({"ab*ba"}, "aba"));
}

TEST(MirrorSpec, RegularExpressionsMatchWholeNames) {
  const Spec spec{.topics = {.include = {"__audit"},
                             .include_regex = Regexes({"orders|hr-.*"}),
                             .exclude_regex = Regexes({".*-pay"})}};
  EXPECT_EQ(parse_spec(spec_text(spec)).value(), spec);
  for (const char* topic : {"orders", "hr-public", "__audit"}) EXPECT_TRUE(spec.selects(topic)) << topic;
  for (const char* topic : {"orders2", "hr-pay", "__other"}) EXPECT_FALSE(spec.selects(topic)) << topic;
  EXPECT_FALSE(validate_spec({.topics = {.include_regex = Regexes({"("})}}));
}

TEST(MirrorSpec, ReadsTheStoredForm) {
  const auto spec = parse_spec(
      R"({"topics": {"exclude": ["x"]}, "bytesPerSecond": 5, "later": 1, "promote": [{"topics": ["a*"], "mode": "Failover"}]})");
  ASSERT_TRUE(spec);
  EXPECT_EQ(*spec,
            (Spec{.topics = {.exclude = {"x"}}, .bytes_per_second = 5, .promote = {{{"a*"}, "Failover"}}}));
  EXPECT_EQ(parse_spec(spec_text(*spec)).value(), *spec);
}

TEST(MirrorSpec, RejectsWhatItCannotReadCompletely) {
  for (const char* text : {"", "[]", R"({"paused": "yes"})", R"({"topics": {"exclude": "x"}})",
                           R"({"topics": {"include": [".*"]}})", R"({"topics": {"include": ["a|b"]}})",
                           R"({"promote": [{"mode": "Now"}]})", R"({"bytesPerSecond": -1})"})
    EXPECT_FALSE(parse_spec(text)) << text;
  for (const char* name : {"", "Old", "a/b", "__state"}) EXPECT_FALSE(validate_mirror_name(name)) << name;
}

TEST(MirrorState, SurvivesItsRecordAndRejectsALaterVersion) {
  MirrorStates states{.time_ms = 9000};
  MirrorState& state = states.mirrors["old"];
  state.created_ms = 1000;
  state.acls.insert({2, "orders", 3, "User:a", "*", 3, 3});
  state.topics["behind"] = {.phase = "Mirroring", .source_ends = {5, 7}, .lag_records = 3, .synced_ms = 4000};
  state.topics["done"] = {
      .phase = "Promoted", .lag_records = 100, .promotion = PromotionReport{"Failover", 1, {4}, 100}};
  const MirrorState read = decode_states(encode_states(states, 7).value()).value().mirrors.at("old");
  EXPECT_EQ(read.acls, state.acls);
  EXPECT_EQ(read.topics.at("done").promotion.value_or(PromotionReport{}).fork_offsets,
            std::vector<std::int64_t>{4});
  EXPECT_EQ(read.lag_records(), 3);
  EXPECT_EQ(read.lag_ms(9000), 5000);
  states.version = 2;
  EXPECT_EQ(decode_states(encode_states(states, 7).value()).error().code(), base::Errc::kUnsupported);
}

TEST(SourceSettings, KeepsOnlySecuritySettingsAndNamesNoFile) {
  const StoreReader no_files = [](const std::string& path) {
    return base::Result<std::string>(base::fail(base::Errc::kNotFound, path));
  };
  EXPECT_EQ(source_settings_text({{"bootstrap.servers", "old:9092"}, {"group.id", "g"}}, no_files).value(),
            R"({"bootstrap.servers":"old:9092"})");
  EXPECT_FALSE(
      parse_source_settings(R"({"bootstrap.servers": "old", "ssl.keystore.location": "broker.p12"})"));
  EXPECT_FALSE(parse_source_settings("{}"));
}

TEST(SourceSettings, ReadsTheLoginOfLibrdkafkaAndNeverThatOfTheBroker) {
  const base::Properties client = {{"bootstrap.servers", "old:9092"},
                                   {"security.protocol", "SASL_PLAINTEXT"},
                                   {"sasl.mechanisms", "PLAIN"},
                                   {"sasl.username", "reader"},
                                   {"sasl.password", R"(a"b\c)"}};
  EXPECT_TRUE(parse_source_settings(source_settings_text(client, {}).value()));
  const auto without = parse_source_settings(
      R"({"bootstrap.servers": "old:9092", "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN"})");
  ASSERT_FALSE(without);
  EXPECT_TRUE(without.error().what().contains("Add sasl.jaas.config"));
}

TEST(SourceSettings, ErrorsQuoteNoPassword) {
  for (const char* text :
       {R"({"sasl.jaas.config": "hunter2)", R"({"sasl.jaas.config": ["hunter2"]})",
        R"({"bootstrap.servers": "old", "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
                               "sasl.jaas.config": "org.apache.kafka.common.security.plain.PlainLoginModule required password hunter2"})"}) {
    const auto parsed = parse_source_settings(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_FALSE(parsed.error().what().contains("hunter2")) << parsed.error().what();
  }
}

}  // namespace
}  // namespace penstock::mirror
