// A secured cluster with KafkaUsers, for the tests of their reconciler.
#pragma once

#include <gtest/gtest.h>

#include "base/base64.h"
#include "operator/user/user_context.h"
#include "tests/unit/operator/world/secure_world.h"

namespace penstock::reconcile::users_test {

using kube::kKafkaUserKind;
using kube::kSecretKind;

inline constexpr const char* kCluster =
    R"({"replicas":1,"authorization":{"type":"Simple","superUsers":["User:shop.root"]},
    "allowedNamespaces":[{"name":"shop","prefixes":["shop.","old.","C"]},{"name":"all","prefixes":["*"]}],
    "listeners":[{"name":"tls","port":9094,"tls":{},
                  "authentication":[{"type":"ScramSha512"},{"type":"MutualTLS"}]}]})";
inline constexpr const char* kUser =
    R"({"clusterRef":{"name":"demo","namespace":"kafka"},"userName":"shop.api",
    "authorization":{"acls":[
      {"resource":{"type":"Topic","name":"shop.","patternType":"Prefixed"},"operations":["Read","Write"]},
      {"resource":{"type":"Group","name":"old.readers"},"operations":["Read"]}]},
    "quotas":{"producerByteRate":"1Mi","requestPercentage":50}})";

// Each resource is called "api"; their namespaces tell them apart.
struct Users : ::testing::Test {
  Users() { world.come_to_rest(); }

  Json user(const char* ns = "shop") const { return world.kube.find(kKafkaUserKind, ns, "api"); }
  void put(const std::string& patch = "{}", const char* ns = "shop") {
    Json object = user(ns);
    if (object.is_null())
      object = {{"metadata", {{"name", "api"}, {"namespace", ns}}}, {"spec", Json::parse(kUser)}};
    object["spec"].merge_patch(Json::parse(patch));
    world.kube.put(kKafkaUserKind, object);
  }
  std::string apply(const std::string& patch = "{}", const char* ns = "shop") {
    put(patch, ns);
    world.settle();
    return reason(ns);
  }
  void remove(const char* ns = "shop") {
    world.kube.erase(kKafkaUserKind, ns, "api");
    world.settle();
  }
  void ask_rotation(const char* value) {
    Json object = user();
    object["metadata"]["annotations"]["penstock.dev/rotate"] = value;
    world.kube.put(kKafkaUserKind, object);
  }
  void give(const char* name, const char* password) {
    const Json labels = {{resources::kPasswordSourceLabel, "true"}};
    world.kube.put(kSecretKind, {{"metadata", {{"name", name}, {"namespace", "shop"}, {"labels", labels}}},
                                 {"data", {{"password", base::encode_base64(password)}}}});
  }
  std::string reason(const char* ns = "shop") const {
    return kube::text_at(kube::find_condition(user(ns), "Ready"), "/reason");
  }
  pki::Entries secret() const { return pki::entries_of(world.kube.find(kSecretKind, "shop", "api")); }
  bool logs_in(pki::Entries with) const {
    const auto found =
        kafka.passwords.find({with["username"], kafka::scram_mechanism(with["sasl.mechanism"]).value()});
    return found != kafka.passwords.end() && found->second == with["password"];
  }
  bool has_nothing() const { return kafka.passwords.empty() && kafka.acls.empty() && kafka.quotas.empty(); }

  // Once for each write that follows `begin`, and for its answer. `end` leaves the world as it was.
  using Act = std::function<void()>;
  void kill_at_every_write(const Act& begin, const Act& while_dead, const Act& end) {
    begin();
    const int writes_before = world.kube.writes();
    const int changes_before = world.admin.changes;
    world.settle();
    const int writes = world.kube.writes() - writes_before;
    const int all = writes + world.admin.changes - changes_before;
    end();
    for (int k = 2; k < 2 * all + 2; ++k) {
      SCOPED_TRACE(k);
      kafka.passwords_ever.clear();
      begin();
      world.die_at(k / 2, writes, k % 2 == 1);
      world.pass();
      EXPECT_TRUE(world.kube.is_dead());
      while_dead();
      world.kube.heal();
      world.restart();
      world.settle();
      end();
    }
  }

  SecureWorld world{kCluster};
  FakeAccessAdmin& kafka = world.admin.users;
};

}  // namespace penstock::reconcile::users_test
