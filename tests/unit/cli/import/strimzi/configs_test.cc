#include <fstream>

#include "base/text.h"
#include "kafka/config/kafka_configs.h"
#include "tests/support/source_dir.h"
#include "tests/unit/cli/import/imported.h"

namespace penstock::importer::test {
namespace {

Imported with_configs(const std::string& configs) {
  return Imported(cluster(kPlain + ", config: {" + configs + "}"));
}

// Returns the config names in one column of a table in docs/reference/configs.md, which the broker generates.
std::vector<std::string> documented_configs(const std::string& heading, std::size_t column) {
  std::ifstream page(penstock::testing::source_dir() / "docs/reference/configs.md");
  std::vector<std::string> names;
  bool is_inside = false;
  for (std::string line; std::getline(page, line);) {
    if (line.starts_with("## ")) is_inside = line == "## " + heading;
    if (!is_inside || !line.starts_with("| ")) continue;
    const std::string_view cell = base::split(line, '|').at(column);
    if (!cell.starts_with(" `")) continue;
    for (std::string& name : base::split_words(cell, " ,`")) names.push_back(std::move(name));
  }
  EXPECT_GT(names.size(), 10U) << heading;
  return names;
}

// Returns a value that is valid, and is not one that the operator would set itself.
std::string valid_value(const std::string& name) {
  const kafka::KafkaConfig* config = kafka::find_kafka_broker_config(name);
  if (config == nullptr) return "7";
  if (config->type == base::ConfigType::kBoolean) return "true";
  if (!config->one_of.empty()) return config->one_of.front();
  if (!config->max.empty()) return config->max;
  return config->min.size() > 1 ? config->min : "7";
}

std::string each_set(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) text += name + ": '" + valid_value(name) + "', ";
  return text;
}

TEST(ImportConfigs, CarriesNoConfigThatTheBrokerRejectsOrIgnores) {
  for (const auto& names :
       {documented_configs("Rejected configs", 1), documented_configs("Configs that have no effect", 2)})
    EXPECT_EQ(with_configs(each_set(names)).spec("/config"), nullptr);
}

TEST(ImportConfigs, CarriesEverySupportedConfigThatNeitherOperatorOwns) {
  std::vector<std::string> names = documented_configs("Broker configs", 1);
  std::erase_if(names, [](const std::string& name) {
    const auto owned = base::split_words(
        "advertised. authorizer. broker.id broker.rack config.providers controller. "
        "default.replication.factor "
        "inter.broker.listener.name listener log.dir metadata.log.dir min.insync.replicas node.id "
        "num.partitions "
        "penstock. process.roles remote.log.storage.system.enable replica.selector.class rlmm.config. sasl. "
        "security. ssl. super.users",
        " ");
    return std::ranges::any_of(owned,
                               [&name](const std::string& prefix) { return name.starts_with(prefix); });
  });
  const Json carried = with_configs(each_set(names)).spec("/config");
  for (const std::string& name : names) EXPECT_TRUE(carried.contains(name)) << name;
}

TEST(ImportConfigs, CarriesOnlyBuiltInReplicaSelectors) {
  for (const std::string name :
       {"LeaderSelector", "org.apache.kafka.common.replica.RackAwareReplicaSelector"})
    EXPECT_EQ(with_configs("replica.selector.class: " + name).spec("/config/replica.selector.class"), name);
  const Imported plugin = with_configs("replica.selector.class: com.example.RackAwareReplicaSelector");
  EXPECT_EQ(plugin.spec("/config"), nullptr);
  EXPECT_TRUE(plugin.has(Severity::kWarning, "spec.kafka.config.replica.selector.class"));
}

TEST(ImportConfigs, CarriesKafkasDefaultQuotasButNotThoseOfThePlugin) {
  const Imported builtin(
      cluster(kPlain + ", quotas: {type: kafka, producerByteRate: 1024, requestPercentage: 55}"));
  EXPECT_EQ(builtin.spec("/defaultQuotas"), yaml("{producerByteRate: 1024, requestPercentage: 55}"));
  EXPECT_FALSE(builtin.report().contains("quotas")) << builtin.report();
  const Imported plugin(cluster(kPlain + ", quotas: {type: strimzi, producerByteRate: 1024}"));
  EXPECT_EQ(plugin.spec("/defaultQuotas"), nullptr);
  EXPECT_TRUE(plugin.has(Severity::kWarning, "spec.kafka.quotas"));
}

TEST(ImportConfigs, ReportsEachConfigThatItDrops) {
  const Imported one = with_configs(
      "log.retention.hours: 24, ssl.enabled.protocols: TLSv1.3, log.retention.days: 1, "
      "controller.quorum.fetch.timeout.ms: 1, log.roll.ms: '${env:ROLL}', num.io.threads: 8, "
      "create.topic.policy.class.name: P, offsets.topic.replication.factor: 2");
  EXPECT_EQ(one.spec("/config"), yaml("{log.retention.hours: 24, offsets.topic.replication.factor: 2}"));
  for (const char* name : {"ssl.enabled.protocols", "create.topic.policy.class.name"})
    EXPECT_TRUE(one.has(Severity::kSecurity, std::string("spec.kafka.config.") + name));
  for (const char* name : {"log.retention.days", "controller.quorum.fetch.timeout.ms", "log.roll.ms"})
    EXPECT_TRUE(one.has(Severity::kWarning, std::string("spec.kafka.config.") + name));
  EXPECT_TRUE(one.has(Severity::kNote, "spec.kafka.config.num.io.threads"));
}

TEST(ImportConfigs, KeepsKafkasTopicDefaults) {
  EXPECT_EQ(with_configs("").spec("/topicDefaults"), yaml("{replicationFactor: 1, minInSyncReplicas: 1}"));
  EXPECT_EQ(with_configs("default.replication.factor: '3', num.partitions: 6").spec("/topicDefaults"),
            yaml("{replicationFactor: 3, minInSyncReplicas: 1, partitions: 6}"));
  const Imported raised = with_configs("min.insync.replicas: 2");
  EXPECT_EQ(raised.spec("/topicDefaults"), yaml("{replicationFactor: 3, minInSyncReplicas: 2}"));
  EXPECT_TRUE(raised.has(Severity::kWarning, "spec.kafka.config.min.insync.replicas"));
  EXPECT_TRUE(with_configs("num.partitions: many").has(Severity::kError, "spec.kafka.config.num.partitions"));
}

TEST(ImportTopics, TranslatesNamesAndValues) {
  const Imported one(cluster() + member("KafkaTopic", "orders",
                                        "topicName: Orders_V2, partitions: 6, replicas: 2, config: "
                                        "{cleanup.policy: [compact, delete], retention.ms: 6.048e+08, "
                                        "min.cleanable.dirty.ratio: 0.25, preallocate: true, flush.ms: "
                                        "9223372036854775807, min.insync.replicas: '3', "
                                        "remote.storage.enable: true, message.format.version: '2.8'}"));
  EXPECT_EQ(one.at("KafkaTopic", "/spec").dump(),
            yaml("{clusterRef: {name: new}, topicName: Orders_V2, partitions: 6, replicationFactor: 2, "
                 "minInSyncReplicas: 2, "
                 "config: {cleanup.policy: 'compact,delete', retention.ms: 604800000, "
                 "min.cleanable.dirty.ratio: 0.25, "
                 "preallocate: true, flush.ms: '9223372036854775807'}}")
                .dump());
  EXPECT_TRUE(one.has(Severity::kWarning, "spec.config.remote.storage.enable"));
  EXPECT_TRUE(one.has(Severity::kWarning, "spec.config.min.insync.replicas"));
}

TEST(ImportConfigs, NamesWhyAConfigCannotBeTranslated) {
  const auto topic = [](const std::string& configs) {
    return Imported(cluster() + member("KafkaTopic", "a", "config: {" + configs + "}"));
  };
  const std::vector<std::tuple<Imported, int, std::string>> cases = {
      {with_configs("log.cleanup.policy: compacted"), 1, "spec.kafka.config.log.cleanup.policy (in.yaml"},
      {with_configs("default.replication.factor: '${FACTOR}'"), 1, "variable of a template"},
      {with_configs("retention.ms: 1"), 2, "or set log.retention.ms"},
      {with_configs("offsets.commit.required.acks: -1"), 0, "Kafka 4 removed"},
      {topic("retention.ms: 7d"), 1, "Not a number of type LONG"},
      {topic("retention.ms: '${RETENTION}'"), 1, "variable of a template"},
      {topic("log.retention.ms: 1"), 2, "This is a broker config"},
      {Imported(cluster("version: 4.1.0")), 1, "The cluster has no listeners"},
      {Imported(kafka() + pool("only", "controller", 3)), 1, "has the role broker"}};
  for (const auto& [imported, status, cause] : cases) {
    EXPECT_EQ(imported.status(), status) << imported.report();
    EXPECT_TRUE(imported.report().contains(cause)) << imported.report();
  }
}

TEST(ImportTopics, AdjustsWhatWouldKeepATopicFromBecomingReady) {
  const auto spec = [](const std::string& settings, const std::string& path) {
    const Imported one(cluster() + member("KafkaTopic", "a", settings));
    EXPECT_EQ(one.status(), 2) << one.report();
    return one.at("KafkaTopic", "/spec" + path);
  };
  EXPECT_EQ(spec("replicas: 5", "/replicationFactor"), 3);
  EXPECT_EQ(spec("config: {min.insync.replicas: 2}", "/minInSyncReplicas"), 1);
  EXPECT_EQ(spec("config: {segment.bytes: 10000}", "/config"), yaml("{segment.bytes: 1048576}"));
  EXPECT_EQ(with_configs("log.segment.bytes: 10000").spec("/config"), yaml("{log.segment.bytes: 1048576}"));
}

TEST(ImportTopics, KeepsTheOldestResourceOfATopic) {
  const Imported one(cluster() +
                     member("KafkaTopic", "a", "topicName: t", "creationTimestamp: '2025-01-01T00:00:00Z'") +
                     member("KafkaTopic", "b", "topicName: t", "creationTimestamp: '2024-01-01T00:00:00Z'"));
  EXPECT_EQ(one.result.resources.size(), 2U);
  EXPECT_EQ(one.at("KafkaTopic", "/metadata/name"), "b");
  EXPECT_TRUE(one.has(Severity::kWarning, "spec.topicName"));
}

TEST(ImportTopics, SuspendsUnmanagedTopicsAndOmitsInternalOnes) {
  const Imported one(cluster() + member("KafkaTopic", "a", "", "annotations: {strimzi.io/managed: 'false'}") +
                     member("KafkaTopic", "offsets---84e7", "topicName: __consumer_offsets, partitions: 50"));
  EXPECT_EQ(one.result.resources.size(), 2U);
  EXPECT_EQ(one.at("KafkaTopic", "/spec/suspend"), true);
  EXPECT_TRUE(one.has(Severity::kWarning, "metadata.annotations.strimzi.io/managed"));
}

}  // namespace
}  // namespace penstock::importer::test
