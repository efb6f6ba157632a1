// Kafka's list of configs, held against what is served here.
#include "kafka/config/kafka_configs.h"

#include <string>

#include <gtest/gtest.h>

#include "broker/metadata/config_view.h"
#include "broker/metadata/topic_config.h"
#include "broker/metadata/topic_defaults.h"
#include "broker/metadata/unserved_configs.h"

namespace penstock::metadata::kafka_configs_test {
namespace {

TEST(KafkaConfigs, AreAllThere) {
  EXPECT_EQ(kafka::kafka_broker_configs().size(), 382U);
  EXPECT_EQ(kafka::kafka_topic_configs().size(), 38U);
  const kafka::KafkaConfig* retention = kafka::find_kafka_broker_config("log.retention.hours");
  ASSERT_NE(retention, nullptr);
  EXPECT_EQ(retention->type, base::ConfigType::kInt);
  EXPECT_EQ(retention->default_text, "168");
  EXPECT_EQ(kafka::find_kafka_broker_config("log.retention.ms")->default_text, std::nullopt);
  EXPECT_EQ(kafka::find_kafka_broker_config("authorizer.class.name")->default_text, "");
  EXPECT_EQ(kafka::find_kafka_broker_config("log.retenton.hours"), nullptr);
}

TEST(KafkaConfigs, OfTopicsAreOursWithTypeAndDefault) {
  std::size_t count = 0;
  for (const kafka::KafkaConfig& config : kafka::kafka_topic_configs()) {
    if (config.is_internal) continue;
    const TopicKey* ours = find_topic_key(config.name);
    ASSERT_NE(ours, nullptr) << config.name;
    EXPECT_EQ(ours->key->type(), config.type) << config.name;
    EXPECT_EQ(ours->key->default_text(), config.default_text.value_or("")) << config.name;
    ++count;
  }
  EXPECT_EQ(count + 1, topic_keys().size()) << "Kafka lacks only penstock.force.acks.all.";
}

TEST(KafkaConfigs, OfBrokersAreDescribedWhetherServedOrNot) {
  const TopicDefaults defaults;
  const BrokerConfigView view(kafka::NodeId(1), {{"mistyped", "secret"}}, {&defaults});
  std::map<std::string, ConfigEntry, std::less<>> described;
  for (auto& entry : view.describe_broker({}, kafka::NodeId(1))) described.emplace(entry.name, entry);
  for (const kafka::KafkaConfig& config : kafka::kafka_broker_configs()) {
    const auto entry = described.find(config.name);
    EXPECT_EQ(entry == described.end(), config.is_internal) << config.name;
    if (entry == described.end()) continue;
    EXPECT_EQ(entry->second.type, config.type) << config.name;
    EXPECT_TRUE(entry->second.is_default()) << config.name;
  }
  EXPECT_EQ(described.size(), 352U);  // This includes the mistyped one and penstock.force.acks.all.
  EXPECT_EQ(described.at("num.io.threads").value, "8");
  EXPECT_FALSE(described.at("num.io.threads").is_read_only);
  EXPECT_NE(described.at("num.io.threads").doc.find("no effect"), std::string::npos);
  // Whatever it is, it may be a password.
  EXPECT_TRUE(described.at("mistyped").is_sensitive);
  EXPECT_EQ(described.at("mistyped").value, std::nullopt);
}

}  // namespace
}  // namespace penstock::metadata::kafka_configs_test
