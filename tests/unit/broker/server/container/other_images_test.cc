// Covers the variables, volumes and config files of debezium/kafka and of smaller images.
#include <string>

#include <gtest/gtest.h>

#include "broker/server/container/data_directory.h"
#include "tests/unit/broker/server/container/from_environment.h"

namespace penstock::server::env::translate_test {
namespace {

class OtherImages : public FromEnvironment {
 protected:
  OtherImages() { use_image(); }
  void use_node(const std::string& id, const std::string& role, const std::string& voters = "1@a1:9093") {
    variables = {{"NODE_ID", id}, {"NODE_ROLE", role}, {"KAFKA_CONTROLLER_QUORUM_VOTERS", voters}};
  }
};

TEST_F(OtherImages, EachRoleGetsItsListenersAndTheSameClusterId) {
  use_node("1", "controller");
  const Strings arguments = result().format_arguments;
  EXPECT_EQ(config("listeners"), "CONTROLLER://0.0.0.0:9093");
  use_node("2", "broker");
  EXPECT_EQ(config("node.id"), "2");
  EXPECT_EQ(config("process.roles"), "broker");
  EXPECT_EQ(config("listeners"), "PLAINTEXT://0.0.0.0:9092");
  EXPECT_EQ(config("advertised.listeners"), "PLAINTEXT://192.0.2.7:9092");
  EXPECT_EQ(result().format_arguments, arguments);
  use_node("\"02\"\r", "combined", "1@a1:7,2@a2:7");
  set({{"HOST_NAME", "a2"}, {"PORT", "6"}, {"CONTROLLER_PORT", "7"}, {"ADVERTISED_HOST_NAME", "out"}});
  EXPECT_EQ(config("node.id"), "2");
  EXPECT_EQ(config("listeners"), "PLAINTEXT://a2:6,CONTROLLER://a2:7");
  EXPECT_EQ(config("advertised.listeners"), "PLAINTEXT://out:6");
  EXPECT_EQ(result().format_arguments, arguments);
  EXPECT_EQ(warnings(), "");
}

TEST_F(OtherImages, TheControllerPortDoesNotBypassAProtectedListener) {
  use_node("1", "combined");
  EXPECT_HAS(config("listeners"), "CONTROLLER://0.0.0.0:9093");
  set({{"KAFKA_ADVERTISED_LISTENERS", "SASL_SSL://a1:9092"}});
  EXPECT_HAS(config("listeners"), "CONTROLLER://localhost:9093");
}

TEST_F(OtherImages, ANodeThatWouldBecomeASeparateClusterIsRefused) {
  variables = {{"BROKER_ID", "2"}};
  EXPECT_HAS(error(), "variable BROKER_ID=2: no quorum is configured");
  for (const char* name :
       {"ZOOKEEPER_CONNECT", "ZOOKEEPER_HOST", "ZOOKEEPER_IP", "KAFKA_ZOOKEEPER_CONNECT"}) {
    variables = {{"BROKER_ID", "2"}, {name, "zk"}};
    EXPECT_HAS(error(), "because BROKER_ID is 2");
  }
  variables = {{"NODE_ROLE", "broker"}};
  EXPECT_HAS(error(), "variable NODE_ROLE=broker");
  use_node("two", "broker");
  EXPECT_HAS(error(), "variable NODE_ID=two");
  set({{"NODE_ID", "2"}, {"KAFKA_NODE_ID", "1"}});
  EXPECT_HAS(error(), "remove one of the variables");
  variables = {{"KAFKA_CONTROLLER_QUORUM_VOTERS", "1@a1:9093"}};
  EXPECT_HAS(error(), "the voter a1 in KAFKA_CONTROLLER_QUORUM_VOTERS is not this host");
  own_names.insert("a1");
  EXPECT_EQ(config("node.id"), "1");
}

// Compose passes an empty value for ${NAME} if NAME is unset.
TEST_F(OtherImages, AnEmptyVariableDoesNotHideASeparateCluster) {
  variables = {{"BROKER_ID", "2"}, {"KAFKA_ZOOKEEPER_CONNECT", ""}};
  EXPECT_HAS(error(), "variable BROKER_ID=2: no quorum is configured");
  variables = {{"ZOOKEEPER_CONNECT", "zk:2181"}, {"KAFKA_PROCESS_ROLES", ""}};
  EXPECT_EQ(result().zookeeper.value_or(ZooKeeperEnsemble()).connect, "zk:2181");
}

TEST_F(OtherImages, ASingleBrokerClaimsItsZooKeeperAndCreatesItsTopics) {
  own_names.insert("kafka");
  variables = {{"ZOOKEEPER_HOST", "zk"}, {"ZOOKEEPER_PORT", "2182"}, {"CREATE_TOPICS", "a:3:1,b:1:1"}};
  for (int start = 0; start < 2; ++start) {
    EXPECT_EQ(result().zookeeper.value_or(ZooKeeperEnsemble()).connect, "zk:2182");
    EXPECT_EQ(config("advertised.listeners"), "PLAINTEXT://kafka:9092,HOST://localhost:9092");
    EXPECT_EQ(result().topics.size(), 2U);
    add_data(config("log.dirs"), config("node.id"));
  }
}

TEST_F(OtherImages, VariablesThatAreNotAppliedAreNamed) {
  variables = {{"LOG_RETENTION_HOURS", "1"}, {"PORT", "3000"}, {"CONTROLLER_PORT", "3001"}};
  EXPECT_EQ(config("listeners"), image_config().at("listeners"));
  EXPECT_EQ(config("log.retention.hours"), "(unset)");
  EXPECT_HAS(warnings(), "Ignoring LOG_RETENTION_HOURS");
  use_node("2", "broker");
  use_apache();
  EXPECT_EQ(config("node.id"), "1");
  EXPECT_HAS(warnings(), "Ignoring the variables NODE_ID, NODE_ROLE");
}

TEST_F(OtherImages, EachNodeHasItsDirectoryOnDebeziumsVolume) {
  mount("/kafka/data");
  EXPECT_EQ(config("log.dirs"), "/kafka/data/1");
  add_data("/kafka/data/3", "3");
  EXPECT_EQ(config("log.dirs"), "/kafka/data/3");
  use_node("2", "broker");
  EXPECT_EQ(config("log.dirs"), "/kafka/data/2");
  EXPECT_HAS(warnings(), "Not using the Kafka data in /kafka/data/3");
  add_data("/kafka/data/2", "2");
  EXPECT_EQ(result().format_arguments, Strings());
  EXPECT_EQ(config("process.roles"), "broker");
  EXPECT_EQ(warnings(), "");
  set({{"KAFKA_LOG_DIRS", "/tmp/logs"}});
  EXPECT_HAS(error(), "set KAFKA_LOG_DIRS=/kafka/data/2");
  variables.clear();
  EXPECT_HAS(error(), "Both /kafka/data/2 and /kafka/data/3 hold data");
  use_node("", "combined", "1@a1:9093,2@a2:9093,3@a3:9093");
  EXPECT_EQ(config("log.dirs"), "/kafka/data/1");
}

TEST_F(OtherImages, ANodeOfRelease030KeepsItsDirectoryIdAndRoles) {
  const std::string directory = "/var/lib/penstock/data";
  mount("/kafka/data");
  files[directory + "/orders-0/partition.metadata"] = "";
  const auto expect_kept = [&](const std::string& node) {
    add_data(directory, node, kSingleNodeClusterId);
    EXPECT_EQ(config("log.dirs"), directory);
    EXPECT_EQ(config("node.id"), node);
    EXPECT_EQ(config("process.roles"), "broker,controller");
    EXPECT_EQ(config("listeners"), image_config().at("listeners"));
    EXPECT_EQ(result().format_arguments, Strings());
    EXPECT_HAS(warnings(), "stays a separate cluster");
    EXPECT_HAS(warnings(), " /kafka/data");
  };
  use_node("2", "broker");
  expect_kept("1");
  use_node("1", "controller");
  expect_kept("1");
  variables = {{"ZOOKEEPER_CONNECT", "zk"}, {"KAFKA_BROKER_ID", "3"}, {"KAFKA_NODE_ID", "3"}};
  expect_kept("3");
  variables = {{"NODE_ID", "1"}, {"KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS", "localhost:9093"}};
  expect_kept("0");
  add_data("/kafka/data/1");
  expect_kept("0");
}

TEST_F(OtherImages, DataOnDebeziumsVolumeIsNeverTakenForThatOfRelease030) {
  mount("/kafka/data");
  add_data("/kafka/data/1", "1", kSingleNodeClusterId);
  files["/kafka/data/1/orders-0/partition.metadata"] = "";
  use_node("1", "controller");
  EXPECT_EQ(config("listeners"), "CONTROLLER://0.0.0.0:9093");
  EXPECT_EQ(warnings(), "");
  use_node("1", "broker", "");
  EXPECT_HAS(error(), "variable NODE_ROLE=broker");
}

TEST_F(OtherImages, AVolumeAtAnUnknownPathIsNeverIgnoredSilently) {
  mount("/");
  mount("/scripts");
  EXPECT_EQ(warnings(), "");
  mount("/data");
  EXPECT_HAS(warnings(), "Not using the volume at /data");
  add_data("/data/kafka/logdir");
  EXPECT_HAS(error(), "set KAFKA_LOG_DIRS=/data/kafka/logdir");
  set({{"KAFKA_LOG_DIRS", "/tmp/logs"}});
  EXPECT_HAS(warnings(), "Not using the Kafka data in /data/kafka/logdir");
  set({{"KAFKA_LOG_DIRS", "/data/kafka/logdir"}});
  EXPECT_EQ(warnings(), "");
}

TEST_F(OtherImages, AConfigFileThatIsNotReadStopsANodeThatHasNotRunWithoutIt) {
  const std::string problem = "/kafka/config/server.properties is not read";
  files["/kafka/config/server.properties"] = "log.retention.ms=-1";
  EXPECT_HAS(error(), problem);
  add_data("/kafka/data/1");
  EXPECT_HAS(error(), problem);
  add_data("/var/lib/penstock/data");
  EXPECT_HAS(warnings(), problem);
}

}  // namespace
}  // namespace penstock::server::env::translate_test
