#include "broker/server/config/pod_options.h"

#include <gtest/gtest.h>

#include "broker/server/config/options.h"

namespace penstock::server::pod_options_test {
namespace {

base::Properties shared() {
  return {{"process.roles", "broker,controller"},
          {"controller.listener.names", "CONTROLLER"},
          {"controller.quorum.auto.join.enable", "true"},
          {"listeners", "PLAINTEXT://10.0.0.1:9092,CONTROLLER://10.0.0.1:9093,LOOPBACK://127.0.0.1:9092"},
          {"advertised.listeners",
           "PLAINTEXT://demo-2:9092, CONTROLLER://demo-2:9093,LOOPBACK://localhost:9092"}};
}

base::Result<base::Properties> of_pod(const std::string& name, std::int32_t controllers = 3) {
  base::Properties properties = shared();
  TRY(apply_ordinal({name, 100, controllers, {"LOOPBACK"}}, properties));
  return properties;
}

TEST(PodOptions, AddressesComeFromTheirFile) {
  base::Properties properties = {{"advertised.listeners", "A://a:1,VPC://{vpc.host}:{vpc.port}"}};
  EXPECT_EQ(fill_addresses({{"vpc.host", "lb"}}, properties).error().what(),
            "option --addresses: the file has no key vpc.port, which advertised.listeners refers to");
  ASSERT_TRUE(fill_addresses({{"vpc.host", "lb"}, {"vpc.port", "9095"}}, properties));
  EXPECT_EQ(properties["advertised.listeners"], "A://a:1,VPC://lb:9095");
}

TEST(PodOptions, ALowOrdinalIsAControllerToo) {
  const auto properties = of_pod("demo-2");
  ASSERT_TRUE(properties) << properties.error().what();
  EXPECT_EQ(properties->at("node.id"), "102");
  EXPECT_EQ(properties->at("process.roles"), "broker,controller");
  EXPECT_EQ(properties->at("listeners"), shared()["listeners"]);
  EXPECT_EQ(properties->at("advertised.listeners"),
            "PLAINTEXT://demo-2:9092,CONTROLLER://demo-2:9093,LOOPBACK://localhost:9094");
}

TEST(PodOptions, TheOthersAreBrokersOnlyAndListenToNoController) {
  const auto properties = of_pod("demo-3");
  ASSERT_TRUE(properties) << properties.error().what();
  EXPECT_EQ(properties->at("process.roles"), "broker");
  EXPECT_EQ(properties->at("listeners"), "PLAINTEXT://10.0.0.1:9092,LOOPBACK://127.0.0.1:9092");
  EXPECT_EQ(properties->at("advertised.listeners"), "PLAINTEXT://demo-2:9092,LOOPBACK://localhost:9095");
  EXPECT_FALSE(properties->contains("controller.quorum.auto.join.enable"));
  EXPECT_EQ(of_pod("demo-1", 1)->at("process.roles"), "broker");
}

TEST(PodOptions, RefusesNamesWithoutAnOrdinal) {
  for (const char* name : {"demo", "demo-", "demo-x", "demo-1x", "demo-99999999999"}) {
    const auto properties = of_pod(name);
    ASSERT_FALSE(properties) << name;
    EXPECT_NE(properties.error().what().find(name), std::string::npos);
  }
}

// Pools of brokers begin at 1000, 2000 and so on, and a cluster may have had many.
TEST(PodOptions, AfterTheLastPortComesTheFirstAgain) {
  const auto port = [](const char* pod) {
    const std::string advertised = of_pod(pod)->at("advertised.listeners");
    return advertised.substr(advertised.rfind(':') + 1);
  };
  EXPECT_EQ(port("demo-fast-2001"), "11093");
  EXPECT_EQ(port("demo-fast-56443"), "65535");
  EXPECT_EQ(port("demo-fast-56444"), "9092");
}

TEST(PodOptions, AreReadFromTheCommandLine) {
  const auto options = parse_options({"--config", "f", "--node-id-from-pod-name=demo-1", "--node-id-base",
                                      "7", "--controllers", "3", "--port-by-ordinal", "LOOPBACK",
                                      "--format-if-empty", "--first-start", "first"});
  ASSERT_TRUE(options) << options.error().what();
  EXPECT_EQ(options->pod.pod_name, "demo-1");
  EXPECT_EQ(options->pod.node_id_base, 7);
  EXPECT_EQ(options->pod.controllers, 3);
  EXPECT_EQ(options->pod.ports_by_ordinal, std::vector<std::string>{"LOOPBACK"});
  EXPECT_EQ(options->format_arguments, (std::vector<std::string>{"--first-start", "first"}));
}

TEST(PodOptions, WithoutAPodNothingChanges) {
  base::Properties properties = shared();
  ASSERT_TRUE(apply_ordinal({std::nullopt, 0, 1, {"LOOPBACK"}}, properties));
  EXPECT_EQ(properties, shared());
}

}  // namespace
}  // namespace penstock::server::pod_options_test
