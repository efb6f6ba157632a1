// Compares the effects that operator/api/kinds.cc declares with what the operator does to the brokers' pods.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "operator/api/kinds.h"
#include "tests/unit/operator/world/secure_world.h"

namespace penstock::reconcile::field_effects_test {
namespace {

// Both texts are merge patches of the spec.
struct Sample {
  const char* change;
  const char* before = "{}";
  bool is_rejected = false;  // The field cannot change once a broker has started.
};

constexpr const char* kBucket =
    R"({"objectStorage":{"bucket":"one","region":"eu-west-1","podIdentity":true}})";
constexpr const char* kBackups = R"({"objectStorage":{"bucket":"one","region":"eu-west-1","podIdentity":true},
    "backups":{"schedule":"0 1 * * *","keep":3}})";
constexpr const char* kRestoring =
    R"({"objectStorage":{"bucket":"one","region":"eu-west-1","podIdentity":true},
    "restoreFrom":{"backup":"a","prefix":"a/"}})";
constexpr const char* kPool = R"({"podTemplate":{"spec":{"nodeSelector":{"a":"b"}}},
    "pools":[{"name":"a","roles":["Broker"],"replicas":1}]})";
constexpr const char* kTls = R"({"listeners":[{"name":"tls","port":9094,"tls":{},
    "authentication":[{"type":"ScramSha512"}]}]})";

const std::map<std::string_view, Sample> kSamples = {
    {"storage/size", {R"({"storage":{"size":"2Gi"}})"}},
    {"storage/maxSize", {R"({"storage":{"maxSize":"2Ti"}})"}},
    {"storage/storageClassName", {R"({"storage":{"storageClassName":"fast"}})", "{}", true}},
    {"storage/reclaimPolicy", {R"({"storage":{"reclaimPolicy":"Delete"}})"}},
    {"storage/labels", {R"({"storage":{"labels":{"a":"b"}}})"}},
    {"storage/annotations", {R"({"storage":{"annotations":{"a":"b"}}})"}},
    {"pools/storage/*",
     {R"({"pools":[{"name":"a","roles":["Broker"],"replicas":1,"storage":{"size":"2Gi"}}]})",
      R"({"pools":[{"name":"a","roles":["Broker"],"replicas":1}]})"}},
    {"features/*", {R"({"features":{"share.version":0}})"}},
    {"allowedNamespaces/*", {R"({"allowedNamespaces":[{"name":"team","prefixes":["team."]}]})"}},
    {"rollout/onFailure", {R"({"rollout":{"onFailure":"Halt"}})"}},
    {"deletionProtection", {R"({"deletionProtection":true})"}},
    {"console/*", {R"({"console":{"access":"ReadWrite"}})"}},
    {"networkPolicy", {R"({"networkPolicy":"Managed"})"}},
    {"suspend", {R"({"suspend":true})"}},
    {"backups/schedule", {kBackups, kBucket}},
    {"backups/timeZone", {R"({"backups":{"timeZone":"UTC"}})", kBackups}},
    {"backups/verifySchedule", {R"({"backups":{"verifySchedule":"0 2 * * *"}})", kBackups}},
    {"restoreFrom/backup", {R"({"restoreFrom":{"backup":"b"}})", kRestoring}},
    {"restoreFrom/prefix", {R"({"restoreFrom":{"prefix":"b/"}})", kRestoring}},
    {"lostBrokers/policy", {R"({"lostBrokers":{"policy":"Replace"}})"}},
    {"lostBrokers/after", {R"({"lostBrokers":{"after":"2h"}})"}},
    {"defaultQuotas/*", {R"({"defaultQuotas":{"producerByteRate":"1Mi"}})"}},
    {"clientZones/*", {R"({"clientZones":{"ranges":[{"cidr":"10.0.0.0/8","zone":"a"}]}})"}},
    {"voters", {R"({"voters":5})", R"({"replicas":5,"voters":3})"}},
    {"version", {R"({"version":"0.9.0"})"}},
    {"image", {R"({"image":"other:2"})"}},
    {"topicDefaults/*", {R"({"topicDefaults":{"partitions":9}})"}},
    {"resources/*", {R"({"resources":{"limits":{"memory":"2Gi"}}})"}},
    {"podTemplate/*", {R"({"podTemplate":{"spec":{"nodeSelector":{"a":"b"}}}})"}},
    {"pools/resources/*",
     {R"({"pools":[{"name":"a","roles":["Broker"],"replicas":1,
      "resources":{"limits":{"cpu":1}}}]})",
      kPool}},
    {"pools/podTemplate/*",
     {R"({"pools":[{"name":"a","roles":["Broker"],"replicas":1,
      "podTemplate":{"spec":{"nodeSelector":{"a":"c"}}}}]})",
      kPool}},
    {"pools/inheritPodTemplate",
     {R"({"pools":[{"name":"a","roles":["Broker"],"replicas":1,
      "inheritPodTemplate":false}]})",
      kPool}},
    {"serviceAccountAnnotations", {R"({"serviceAccountAnnotations":{"a":"b"}})"}},
    {"inheritedMetadata/*", {R"({"inheritedMetadata":{"labels":{"a":"b"}}})"}},
    {"state", {R"({"state":"Hibernated"})"}},
    {"nodeTLS", {R"({"nodeTLS":"Required"})"}},
    {"listeners/*", {kTls}},
    {"portForward/listener", {R"({"portForward":{"listener":"tls"}})", kTls}},
    {"portForward/user", {R"({"portForward":{"user":"admin"}})", R"({"portForward":{"listener":"tls"},
      "listeners":[{"name":"tls","port":9094,"tls":{},"authentication":[{"type":"ScramSha512"}]}]})"}},
    {"authorization/*", {R"({"authorization":{"type":"Simple"}})", kTls}},
    {"certificates/*", {R"({"certificates":{"duration":"2000h"}})"}},
    {"objectStorage/*", {kBucket}},
    {"backups/objectStorage/*",
     {R"({"backups":{"objectStorage":{"bucket":"two","region":"eu-west-1"}}})", kBackups}},
};

bool stops_a_pod(const Sample& sample) {
  SecureWorld world(R"({"replicas":1})");
  world.change(sample.before);
  const std::vector<Json> pods = world.kube.all(kube::kPodKind);
  EXPECT_FALSE(pods.empty()) << world.message("Ready");
  const Json spec = world.cluster()["spec"];
  world.change(sample.change);
  EXPECT_NE(world.cluster()["spec"], spec);
  EXPECT_EQ(kube::find_condition(world.cluster(), "Ready")["reason"] == "InvalidSpec", sample.is_rejected)
      << world.message("Ready");
  return std::ranges::any_of(pods, [&](const Json& pod) {
    return kube::uid_of(world.kube.find(kube::kPodKind, "kafka", kube::name_of(pod))) != kube::uid_of(pod);
  });
}

TEST(FieldEffects, AFieldRestartsPodsExactlyIfItDeclaresThat) {
  for (const api::FieldEffect& field : api::find_kind("KafkaCluster")->fields) {
    if (field.effect != api::Effect::kNone && field.effect != api::Effect::kRestart) continue;
    for (const std::string_view path : base::split(field.paths, ' ')) {
      SCOPED_TRACE(path);
      ASSERT_TRUE(kSamples.contains(path)) << "Add a change of this field to kSamples.";
      EXPECT_EQ(stops_a_pod(kSamples.at(path)), field.effect == api::Effect::kRestart);
    }
  }
}

}  // namespace
}  // namespace penstock::reconcile::field_effects_test
