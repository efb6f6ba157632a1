#include <fstream>

#include "base/text.h"
#include "tests/support/source_dir.h"
#include "tests/unit/cli/import/imported.h"

namespace penstock::strimzi::test {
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

std::string each_set_to_7(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) text += name + ": 7, ";
  return text;
}

TEST(ImportConfigs, CarriesNoConfigThatTheBrokerRejectsOrIgnores) {
  for (const auto& names :
       {documented_configs("Rejected configs", 1), documented_configs("Configs that have no effect", 2)})
    EXPECT_EQ(with_configs(each_set_to_7(names)).spec("/config"), nullptr);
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
  const Json carried = with_configs(each_set_to_7(names)).spec("/config");
  for (const std::string& name : names) EXPECT_TRUE(carried.contains(name)) << name;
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
                 "remote.storage.enable: true, preallocate: true, flush.ms: '9223372036854775807'}}")
                .dump());
  EXPECT_TRUE(one.has(Severity::kWarning, "spec.config.remote.storage.enable"));
  EXPECT_TRUE(one.has(Severity::kWarning, "spec.config.min.insync.replicas"));
}

TEST(ImportTopics, SuspendsUnmanagedTopicsAndOmitsInternalOnes) {
  const Imported one(cluster() + member("KafkaTopic", "a", "", "annotations: {strimzi.io/managed: 'false'}") +
                     member("KafkaTopic", "offsets---84e7", "topicName: __consumer_offsets, partitions: 50"));
  EXPECT_EQ(one.result.resources.size(), 2U);
  EXPECT_EQ(one.at("KafkaTopic", "/spec/suspend"), true);
  EXPECT_TRUE(one.has(Severity::kWarning, "metadata.annotations.strimzi.io/managed"));
}

}  // namespace
}  // namespace penstock::strimzi::test
