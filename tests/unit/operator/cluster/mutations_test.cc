// Good resources with one thing in them made wrong, by a seed: nothing that runs is touched for the sake of a
// resource that is refused, the status tells what is wrong, and the good one is taken up again.
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/resources/schema/validation.h"
#include "tests/unit/operator/world/sweep.h"
#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::mutations_test {
namespace {

const int kOfEachKind = 110 / sweep_step();

constexpr const char* kCluster = R"({
    "replicas":3,"voters":3,"version":"0.1.0","state":"Running","suspend":false,"deletionProtection":false,
    "storage":{"size":"1Gi","reclaimPolicy":"Retain"},
    "topicDefaults":{"partitions":3,"replicationFactor":3,"minInSyncReplicas":2},
    "config":{"log.retention.hours":24,"auto.create.topics.enable":false},
    "resources":{"requests":{"cpu":"500m","memory":"1Gi"},"limits":{"memory":"1Gi"}},
    "pools":[{"name":"old","roles":["Broker"],"replicas":0}],
    "podTemplate":{"metadata":{"labels":{"team":"data"},"annotations":{"a":"b"}},
                   "spec":{"priorityClassName":"data","terminationGracePeriodSeconds":60,
                           "tolerations":[{"key":"kafka","operator":"Exists"}],
                           "containers":[{"name":"broker","env":[{"name":"TZ","value":"UTC"}]}]}},
    "allowedNamespaces":[{"name":"shop","prefixes":["shop."]}],
    "rack":{"topologyKey":"topology.kubernetes.io/zone"},
    "lostBrokers":{"policy":"Report","after":"15m"},
    "undeleteWindow":"24h","networkPolicy":"Managed"})";
constexpr const char* kTopic = R"({
    "clusterRef":{"name":"demo","namespace":"kafka"},"topicName":"test","partitions":3,"replicationFactor":3,
    "minInSyncReplicas":2,"config":{"retention.ms":604800000,"cleanup.policy":"compact"},
    "configPolicy":"Exclusive","deletionPolicy":"Delete","suspend":false})";

class Mutator {
 public:
  explicit Mutator(std::uint64_t seed) : random_(seed) {}

  // None of what it makes can be had and not be taken back: more partitions, or a larger volume.
  Json mutate(Json spec) {
    std::vector<Json::json_pointer> places;
    collect(spec, Json::json_pointer(), places);
    const Json::json_pointer at = places[random_.below(places.size())];
    Json& value = spec[at];
    switch (random_.below(6)) {
      case 0:
        if (!at.empty() && spec[at.parent_pointer()].is_object())
          spec[at.parent_pointer()].erase(at.back());
        else
          value = odd();
        break;
      case 1:
        if (value.is_object())
          value[odd_name()] = odd();
        else
          value = odd();
        break;
      case 2:
        if (value.is_array() && !value.empty())
          value.push_back(Json(value.back()));
        else
          value = odd();
        break;
      case 3:  // What belongs somewhere else.
        value = Json(spec[places[random_.below(places.size())]]);
        break;
      default:
        value = odd();
    }
    return spec;
  }

 private:
  static void collect(const Json& value, const Json::json_pointer& at, std::vector<Json::json_pointer>& all) {
    all.push_back(at);
    if (!value.is_structured()) return;
    for (std::size_t i = 0; value.is_array() && i < value.size(); ++i) collect(value[i], at / i, all);
    if (!value.is_object()) return;
    for (const auto& [name, inner] : value.items()) collect(inner, at / name, all);
  }
  Json odd() {
    static const std::vector<Json> kValues = {nullptr,
                                              true,
                                              false,
                                              0,
                                              -1,
                                              1,
                                              2,
                                              0.5,
                                              -0.0,
                                              1e308,
                                              2147483648,
                                              INT64_MAX,
                                              INT64_MIN,
                                              UINT64_MAX,
                                              "",
                                              " ",
                                              "0",
                                              "-1",
                                              "1e999",
                                              "NaN",
                                              "null",
                                              "..",
                                              "../../etc",
                                              "a\nb=c",
                                              std::string("a\0b", 3),
                                              "${file:/etc/passwd}",
                                              "$(POD_NAME)",
                                              "\xc3\xa4",
                                              "{{.}}",
                                              std::string(5000, 'x'),
                                              Json::array(),
                                              Json::object(),
                                              Json::array({nullptr}),
                                              Json::array({Json::array()}),
                                              Json{{"", ""}},
                                              Json{{"name", 7}},
                                              Json{{"$patch", "delete"}},
                                              Json(std::vector<int>(2000, 1))};
    return kValues[random_.below(kValues.size())];
  }
  std::string odd_name() {
    static const std::vector<std::string> kNames = {"",
                                                    "~/",
                                                    "a/b",
                                                    "$patch",
                                                    "$ref",
                                                    "a b",
                                                    "\xc3\xa4",
                                                    "\n",
                                                    "__proto__",
                                                    "listeners",
                                                    "process.roles",
                                                    "spec",
                                                    std::string(300, 'n')};
    return kNames[random_.below(kNames.size())];
  }

  base::SeededRandom random_;
};

// All that there is but our two kinds and what is said of them: their very versions.
std::string what_runs(const World& world) {
  std::string text;
  for (const kube::Kind kind : kOwnedKinds)
    for (const Json& object : world.kube.all(kind)) text += object.dump() + "\n";
  for (const auto& [name, topic] : world.admin.topics)
    text += name + topic.id + std::to_string(topic.partitions) + Json(topic.configs).dump() + "\n";
  return text + Json(world.admin.defaults).dump();
}

void begin(World& world) {
  world.add_cluster(kCluster);
  world.add_topic("test", kTopic);
  world.settle();
  world.admin.topics["others"] = {"id-of-others", 2, 3, {{"retention.ms", "-1"}}};
  world.settle();
  ASSERT_TRUE(kube::is_condition_true(world.cluster(), "Ready")) << world.cluster();
  ASSERT_TRUE(kube::is_condition_true(world.topic("test"), "Ready")) << world.topic("test");
}

void set_spec(World& world, kube::Kind kind, const std::string& name, const Json& spec) {
  Json object = world.kube.find(kind, "kafka", name);
  object["spec"] = spec;
  world.kube.put(kind, object);
  world.settle();
}

// How many were refused.
int mutate(kube::Kind kind, const std::string& name, const char* good) {
  int refused = 0;
  std::unique_ptr<World> kept;
  for (int seed = 1; seed <= kOfEachKind && !::testing::Test::HasFatalFailure(); ++seed) {
    const Json bad = Mutator(static_cast<std::uint64_t>(seed)).mutate(Json::parse(good));
    SCOPED_TRACE(std::string(kind.kind) + " " + std::to_string(seed) + ": " +
                 Json::diff(Json::parse(good), bad).dump(-1, ' ', true).substr(0, 500));
    // What is refused leaves nothing behind.
    if (!kept) begin(*(kept = std::make_unique<World>()));
    if (::testing::Test::HasFatalFailure()) break;
    World& world = *kept;
    const std::string before = what_runs(world);
    const std::string id = world.admin.topics.at("test").id;
    set_spec(world, kind, name, bad);
    const Json object = world.kube.find(kind, "kafka", name);
    const Json ready = kube::find_condition(object, "Ready");
    EXPECT_EQ(ready["observedGeneration"], object["metadata"]["generation"]);
    EXPECT_FALSE(ready["reason"].get<std::string>().empty());
    const std::string errors = join(resources::validate(object));
    if (!errors.empty()) {
      ++refused;
      EXPECT_EQ(ready["status"], "False");
      EXPECT_EQ(ready["reason"], "InvalidSpec");
      EXPECT_TRUE(ready["message"].get<std::string>().contains("spec")) << ready;
      EXPECT_EQ(what_runs(world), before);
    } else if (ready["status"] == "False") {
      EXPECT_FALSE(ready["message"].get<std::string>().empty());
    }
    // Whatever it asked for, nobody asked for this.
    EXPECT_EQ(world.admin.topics.at("others").configs, (Configs{{"retention.ms", "-1"}}));
    EXPECT_GE(world.kube.all(kube::kPersistentVolumeClaimKind).size(), 3u);
    set_spec(world, kind, name, Json::parse(good));
    for (const Json& one : {world.cluster(), world.topic("test")})
      EXPECT_TRUE(kube::is_condition_true(one, "Ready")) << kube::find_condition(one, "Ready");
    EXPECT_EQ(world.admin.topics.at("test").id, id);
    if (errors.empty()) kept.reset();
  }
  return refused;
}

TEST(Mutations, OfAKafkaClusterAreToldAndTouchNothingThatRuns) {
  EXPECT_GT(mutate(kube::kKafkaClusterKind, "demo", kCluster), kOfEachKind / 2);
}

TEST(Mutations, OfAKafkaTopicAreToldAndTouchNothingThatRuns) {
  EXPECT_GT(mutate(kube::kKafkaTopicKind, "test", kTopic), kOfEachKind / 2);
}

}  // namespace
}  // namespace penstock::reconcile::mutations_test
