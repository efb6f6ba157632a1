#include "operator/resources/cluster/pool.h"

#include <algorithm>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/resources/desired/desired.h"
#include "operator/resources/desired/first_start.h"
#include "operator/resources/desired/pool_ids.h"

namespace penstock::resources::pool_test {
namespace {

constexpr const char* kPlain = R"({"storage":{"size":"1Gi"}})";
const ClusterIdentity kIdentity{"cluster-id", 100, {"directory-id"}};

KafkaCluster demo(const char* spec) {
  auto cluster =
      KafkaCluster::parse({{"kind", "KafkaCluster"},
                           {"metadata", {{"name", "demo"}, {"namespace", "kafka"}, {"uid", "u-1"}}},
                           {"spec", Json::parse(spec)}});
  EXPECT_TRUE(cluster) << cluster.error().what();
  return *cluster;
}

bool has_argument(const Json& set, const std::string& argument) {
  const Json& args = set["spec"]["template"]["spec"]["containers"][0]["args"];
  return std::find(args.begin(), args.end(), argument) != args.end();
}

// Node 1000 is in the pod with the ordinal 1000.
TEST(Pool, APoolHasItsOwnSetAndItsOwnIds) {
  const KafkaCluster cluster = demo(R"({"replicas":3,"storage":{"size":"9Gi"},"pools":[
      {"name":"voters","roles":["Controller"],"replicas":3,"storage":{"size":"1Gi"}},
      {"name":"fast","roles":["Broker"],"storage":{"storageClassName":"nvme"}}]})");
  ASSERT_EQ(cluster.pools.size(), 3u);
  EXPECT_EQ(cluster.pools[0].replicas, 0);
  EXPECT_EQ(cluster.scaled_pool().name, "fast");
  EXPECT_EQ(cluster.brokers(), 3);
  Plan plan = Plan::of(cluster);
  plan.pools[1].first = 1000;
  plan.pools[2].first = 2000;
  const auto set = [&](std::size_t pool) {
    return build_stateful_set(cluster, cluster.pools[pool], plan, kIdentity, "demo-config-1", {"image"});
  };
  const Json voters = set(1);
  EXPECT_EQ(voters["metadata"]["name"], "demo-voters");
  EXPECT_EQ(voters["spec"]["ordinals"]["start"], 1000);
  EXPECT_EQ(voters["spec"]["selector"]["matchLabels"][kPoolLabel], "voters");
  EXPECT_EQ(voters["spec"]["template"]["metadata"]["labels"][kComponentLabel], kControllerComponent);
  EXPECT_TRUE(has_argument(voters, "process.roles=controller"));
  EXPECT_TRUE(has_argument(voters, "listeners=CONTROLLER://$(POD_IP):9093"));
  EXPECT_FALSE(has_argument(voters, "--controllers"));
  EXPECT_EQ(read_plan(voters), plan.pools[1]);
  const Json fast = set(2);
  EXPECT_TRUE(has_argument(fast, "--node-id-base"));
  EXPECT_FALSE(has_argument(fast, "100")) << "the base of the pool without a name";
  const std::string host = ".demo-brokers.kafka.svc:9093";
  EXPECT_EQ(live_bootstrap(fast),
            "demo-voters-1000" + host + ",demo-voters-1001" + host + ",demo-voters-1002" + host);
  const Json claim = fast["spec"]["volumeClaimTemplates"][0];
  EXPECT_EQ(claim["spec"]["storageClassName"], "nvme");
  EXPECT_EQ(claim["spec"]["resources"]["requests"]["storage"], "9Gi");
  EXPECT_EQ(read_plan(fast), plan.pools[2]);
  // Its controllers are not among those that clients are sent to.
  EXPECT_EQ(build_bootstrap_service(cluster)["spec"]["selector"][kComponentLabel], kBrokerComponent);
}

TEST(Pool, TheFirstVotersMayBeOfAnyPool) {
  ClusterIdentity identity{"cluster-id", 0, {"a", "b"}, "my-voters", 1000};
  EXPECT_EQ(read_identity(build_identity(demo(kPlain), identity)).value(), identity);
  EXPECT_EQ(initial_controllers(demo(kPlain), identity).back().host,
            "demo-my-voters-1001.demo-brokers.kafka.svc");
}

TEST(Pool, NodesAreKnownByTheirPodsAndClaims) {
  const kube::ObjectMeta cluster{.name = "demo", .ns = "kafka"};
  const auto node = [&](const char* name, const char* pool) {
    Json pod = {{"metadata", {{"name", name}}}};
    if (*pool != '\0') pod["metadata"]["labels"][kPoolLabel] = pool;
    return node_of_pod(cluster, 100, pod);
  };
  EXPECT_EQ(node("demo-7", "")->id, 107);
  EXPECT_EQ(node("demo-fast-2000", "fast")->id, 2000);
  EXPECT_EQ(node("demo-fast-2000", "fast")->claim, "data-demo-fast-2000");
  for (const char* other :
       {"demo", "demo-", "demo-x", "demo-7-debug", "demo-07", "demo-fast-2000", "other-7"})
    EXPECT_FALSE(node(other, "")) << other;
  EXPECT_FALSE(node("demo-7", "fast"));
}

TEST(Pool, IdsAreGivenOnceByName) {
  const auto with = [](const char* pool) {
    const Json pools =
        Json::array({Json{{"name", pool}, {"roles", Json::array({"Broker"})}, {"replicas", 1}}});
    return demo(Json{{"storage", {{"size", "1Gi"}}}, {"pools", pools}}.dump().c_str());
  };
  PoolIds ids;
  EXPECT_TRUE(ids.add(with("a")));
  EXPECT_TRUE(ids.add(with("b")));
  EXPECT_FALSE(ids.add(with("a")));
  EXPECT_FALSE(ids.add(demo(kPlain)));
  const PoolIds read = read_pool_ids(build_pool_ids(demo(kPlain), ids)).value();
  EXPECT_EQ(read.bases, (std::map<std::string, std::int32_t>{{"a", 1000}, {"b", 2000}}));
  EXPECT_EQ(read.next, 3000);
  EXPECT_EQ(read_pool_ids(Json::object()).error().code(), base::Errc::kCorrupt);
}

}  // namespace
}  // namespace penstock::resources::pool_test
