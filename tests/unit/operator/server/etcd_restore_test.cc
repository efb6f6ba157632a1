// The operator after an etcd restore, which takes objects and resource versions back to an earlier state.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/aio/sim_scheduler.h"
#include "operator/server/operator.h"
#include "tests/unit/operator/server/watched_kube.h"
#include "tests/unit/operator/world/world.h"

namespace penstock::server::etcd_restore_test {
namespace {

using kube::Json;

class EtcdRestore : public ::testing::Test {
 protected:
  void SetUp() override {
    world_.add_topic("t", R"({"clusterRef":{"name":"absent"},"partitions":1})");
    snapshot_ = world_.kube;
    for (int i = 2; i < 200; ++i) set_partitions(i);
    app_.start();
    scheduler_.run_for(base::seconds(1));
  }
  void TearDown() override {
    aio::Gate gate;
    aio::spawn(gate, "stop", stop());
    scheduler_.run_for(base::seconds(60));
  }
  aio::Task<> stop() {
    app_.stop_watching();
    co_await app_.stop();
  }

  void set_partitions(int count) {
    world_.edit(kube::kKafkaTopicKind, "t", Json{{"partitions", count}}.dump().c_str());
  }
  std::int64_t observed_generation() {
    scheduler_.run_for(base::seconds(1));
    return kube::number_at(world_.topic("t"), "/status/observedGeneration", 0);
  }

  reconcile::World world_;
  testing::FakeKube snapshot_;
  aio::SimScheduler scheduler_{5};
  aio::SimReactor reactor_{scheduler_};
  base::SeededRandom random_{5};
  testing::WatchedKube client_{reactor_, world_.kube};
  Operator app_{reactor_,       random_,
                client_,        world_.admin,
                world_.brokers, OperatorOptions{.namespaces = {}, .build = {.default_image = "penstock:1"}}};
};

TEST_F(EtcdRestore, AStandbyThatNoticedNothingListsAgainBeforeItLeads) {
  world_.kube = snapshot_;
  app_.lead();
  EXPECT_EQ(observed_generation(), 1);
  set_partitions(7);
  EXPECT_EQ(observed_generation(), 2);
}

TEST_F(EtcdRestore, TheLeaderDoesNotResumeAWatchFromAFutureVersion) {
  app_.lead();
  ASSERT_EQ(observed_generation(), 199);
  world_.kube = snapshot_;
  ++client_.server_restarts;
  EXPECT_EQ(observed_generation(), 1);
  set_partitions(7);
  EXPECT_EQ(observed_generation(), 2);
}

TEST_F(EtcdRestore, TheLeaderWritesNothingUntilItHasCheckedItsCache) {
  world_.add_cluster(R"({"storage":{"size":"1Gi"}})");
  app_.lead();
  scheduler_.run_for(base::seconds(5));
  ASSERT_EQ(world_.kube.all(kube::kStatefulSetKind).size(), 1u);
  world_.kube = snapshot_;
  ++client_.server_restarts;
  client_.are_lists_failing = true;
  scheduler_.run_for(base::seconds(70));
  EXPECT_EQ(world_.kube.log(), std::vector<std::string>());
  client_.are_lists_failing = false;
  scheduler_.run_for(base::seconds(10));
  EXPECT_EQ(observed_generation(), 1);
  EXPECT_TRUE(world_.kube.all(kube::kStatefulSetKind).empty());
}

Json versioned(int version, const char* value) {
  const Json metadata = {
      {"namespace", "ns"}, {"name", "a"}, {"uid", "u"}, {"resourceVersion", std::to_string(version)}};
  return {{"metadata", metadata}, {"value", value}};
}

template <typename Cache>
void check_list_precedence(Cache& cache) {
  int changes = 0;
  cache.set_listener([&changes](const Json&, bool) { ++changes; });
  const auto value_after_list = [&cache](const Json& listed, const Json& written_meanwhile = {}) {
    cache.begin_list("");
    if (written_meanwhile.is_object()) cache.put_answer(written_meanwhile);
    cache.put_listed("", listed);
    cache.end_list("", {"ns/a"}, kube::text_at(listed, "/metadata/resourceVersion"));
    return kube::text_at(cache.find("ns", "a"), "/value");
  };
  cache.put(versioned(90, "lost"));
  // A response that lost against the old cache does not protect the old object.
  EXPECT_EQ(value_after_list(versioned(5, "restored"), versioned(6, "written")), "restored");
  EXPECT_EQ(value_after_list(versioned(5, "restored")), "restored");
  EXPECT_EQ(changes, 2);
  EXPECT_EQ(value_after_list(versioned(5, "same version")), "same version");
  EXPECT_EQ(value_after_list(versioned(5, "same version"), versioned(6, "written")), "written");
}

TEST(CacheAfterEtcdRestore, AListReplacesEverythingButWhatWasWrittenMeanwhile) {
  kube::ObjectCache objects;
  check_list_precedence(objects);
  kube::PackedCache packed([](const Json&) { return std::string("key"); });
  check_list_precedence(packed);
}

}  // namespace
}  // namespace penstock::server::etcd_restore_test
