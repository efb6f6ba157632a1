// What spec.console makes of policies, which penstock-local cannot show.
#include <gtest/gtest.h>

#include "tests/unit/operator/world/secure_world.h"

namespace penstock::reconcile::console_test {
namespace {

Json found(const World& world, kube::Kind kind, const char* name) {
  return world.kube.find(kind, "kafka", name);
}

TEST(Console, GetsToItsListenerAndToMetricsButIsNoNode) {
  SecureWorld world(
      R"({"listeners":[{"name":"tls","port":9094,"tls":{},"authentication":[{"type":"ScramSha512"}],
                        "networkPolicyPeers":[{"podSelector":{"matchLabels":{"a":"b"}}}]}]})");
  world.come_to_rest();
  world.change(R"({"console":{}})");
  EXPECT_EQ(world.restarts(), 0);
  const Json labels =
      found(world, kube::kStatefulSetKind, "demo-console")["spec"]["template"]["metadata"]["labels"];
  const Json policy = found(world, kube::kNetworkPolicyKind, "demo");
  std::set<int> open;
  for (const Json& rule : policy["spec"]["ingress"]) {
    for (const Json& peer : kube::list_at(rule, "/from")) {
      const Json& wanted = kube::object_at(peer, "/podSelector/matchLabels");
      Json with_wanted = labels;
      with_wanted.update(wanted);
      if (!wanted.empty() && with_wanted == labels) open.insert(rule["ports"][0]["port"].get<int>());
    }
  }
  EXPECT_EQ(open, std::set{9094});
  // This operator runs outside of Kubernetes, so the port of metrics names no peers.
  EXPECT_TRUE(labels.contains(resources::kCollectorLabel));
  EXPECT_EQ(found(world, kube::kNetworkPolicyKind, "demo-console")["spec"]["ingress"][0]["from"].dump(),
            R"([{"podSelector":{}}])");
  world.change(R"({"console":null})");
  EXPECT_TRUE(found(world, kube::kServiceKind, "demo-console").is_null());
  EXPECT_FALSE(found(world, kube::kNetworkPolicyKind, "demo").dump().contains("console"));
}

TEST(Console, GetsTheRegistrysAddressAndMountsItsSecret) {
  SecureWorld world(R"({"console":{}})");
  world.come_to_rest();
  world.change(R"({"console":{"schemaRegistry":{"url":"https://registry:8081","secretRef":{"name":"sr"}}}})");
  EXPECT_EQ(world.restarts(), 0);
  const Json pod = found(world, kube::kStatefulSetKind, "demo-console")["spec"]["template"]["spec"];
  EXPECT_TRUE(pod["containers"][0]["args"].dump().contains(
      R"("--schema-registry","https://registry:8081","--schema-registry-secrets","/etc/penstock/schema-registry")"));
  EXPECT_EQ(kube::text_at(pod, "/volumes/0/secret/secretName"), "sr");
  EXPECT_EQ(kube::text_at(pod, "/containers/0/volumeMounts/0/mountPath"), "/etc/penstock/schema-registry");
}

TEST(Console, IsNoWayAroundPeersAndSleepsWithItsCluster) {
  SecureWorld world(R"({"console":{},"podTemplate":{"spec":{"imagePullSecrets":[{"name":"pull"}]}},
      "listeners":[{"name":"plain","port":9092,"networkPolicyPeers":[{"podSelector":{"matchLabels":{"a":"b"}}}]}]})");
  world.come_to_rest();
  EXPECT_EQ(kube::text_at(found(world, kube::kNetworkPolicyKind, "demo-console"),
                          "/spec/ingress/0/from/0/podSelector/matchLabels/a"),
            "b")
      << world.message("Ready");
  EXPECT_EQ(kube::text_at(found(world, kube::kStatefulSetKind, "demo-console"),
                          "/spec/template/spec/imagePullSecrets/0/name"),
            "pull");
  world.change(R"({"state":"Hibernated"})");
  EXPECT_TRUE(found(world, kube::kServiceKind, "demo-console").is_null());
}

TEST(Console, HasACertificateOfTheClientsAuthorityThatFollowsItsHostsAndIsRenewed) {
  SecureWorld world(R"({})");
  world.come_to_rest();
  world.change(R"({"console":{"tls":{}}})");
  world.change(R"({"console":{"hosts":["kafka.example.com"]}})");
  const std::string first = world.secret("demo-console-tls")["tls.crt"];
  EXPECT_TRUE(pki::is_signed_by(first, world.secret("demo-clients-ca")["ca.crt"]));
  for (const char* host : {"localhost", "demo-console.kafka.svc", "kafka.example.com"})
    EXPECT_TRUE(pki::describe(first)->hosts.contains(host)) << host;
  EXPECT_NE(world.status("/certificates/notAfter/demo-console-tls"), "");
  EXPECT_EQ(world.message("ConsoleReady"), "Console pod demo-console-0 is not ready");
  EXPECT_TRUE(world.is_ready()) << "brokers do not wait for it";
  const Json set = found(world, kube::kStatefulSetKind, "demo-console");
  world.now_ms += 350 * kDayMs;
  world.come_to_rest();
  EXPECT_GT(pki::ends_ms(world.secret("demo-console-tls")["tls.crt"]), pki::ends_ms(first));
  EXPECT_EQ(found(world, kube::kStatefulSetKind, "demo-console")["spec"], set["spec"]);
  EXPECT_EQ(world.restarts(), 0);
}

TEST(Console, RunsOnAsItIsWhileTheAuthorityCannotBeRead) {
  SecureWorld world(R"({"console":{},
      "listeners":[{"name":"tls","port":9094,"tls":{},"authentication":[{"type":"ScramSha512"}]}]})");
  world.come_to_rest();
  const Json before = found(world, kube::kStatefulSetKind, "demo-console")["spec"];
  ASSERT_TRUE(before.dump().contains("BEGIN CERTIFICATE"));
  world.change(R"({"certificates":{"caSecretRef":{"name":"mistyped"}}})");
  EXPECT_FALSE(world.is_ready());
  EXPECT_TRUE(found(world, kube::kStatefulSetKind, "demo-console")["spec"] == before);
}

TEST(Console, AGivenCertificateIsToldOfBeforeItEnds) {
  SecureWorld world(R"({"console":{"tls":{}}})");
  world.come_to_rest();
  // Nobody renews it from now on.
  world.change(R"({"console":{"tls":{"certificateRef":{"name":"demo-console-tls"}}}})");
  EXPECT_FALSE(world.message("Degraded").contains("demo-console-tls"));
  world.now_ms += 360 * kDayMs;
  world.come_to_rest();
  EXPECT_TRUE(world.message("Degraded").contains("demo-console-tls is not valid after"))
      << world.message("Degraded");
}

TEST(Console, TakesTokensWhereItsListenerDoes) {
  const auto arguments_with = [](const std::string& more) {
    SecureWorld world(
        (R"({"console":{},"listeners":[{"name":"plain","port":9092},{"name":"sso","port":9094,"tls":{},
        "authentication":[{"type":"OAuthBearer","issuer":"https://sso.example.com","audience":"kafka",
                           "jwksUri":"https://sso.example.com/keys"})" +
         more + "]}]}")
            .c_str());
    world.come_to_rest();
    EXPECT_TRUE(world.is_ready()) << world.message("Ready");
    return found(world, kube::kStatefulSetKind, "demo-console")["spec"]["template"]["spec"].dump();
  };
  EXPECT_TRUE(arguments_with("").contains("sasl.mechanism=OAUTHBEARER"));
  EXPECT_TRUE(arguments_with(R"(,{"type":"ScramSha512"})").contains(R"(SCRAM-SHA-512","--allow-tokens)"));
}

TEST(Console, WithoutAListenerForItTheClusterSaysSoAndGoesOn) {
  SecureWorld world(
      R"({"console":{},"listeners":[{"name":"tls","port":9094,"tls":{},"authentication":[{"type":"MutualTLS"}]}]})");
  world.come_to_rest();
  EXPECT_TRUE(world.message("Degraded").contains("spec.console: the console requires a listener"));
  EXPECT_TRUE(found(world, kube::kServiceKind, "demo-console").is_null());
  EXPECT_TRUE(found(world, kube::kPodKind, "demo-0").is_object());
}

TEST(Console, DoesNotGetTheRoleOfTheBrokers) {
  SecureWorld world(R"({"replicas":1,"console":{},"objectStorage":{"bucket":"backups","region":"eu-west-1",
      "serviceAccountAnnotations":{"eks.amazonaws.com/role-arn":"backup-role"}}})");
  world.come_to_rest();
  EXPECT_TRUE(found(world, kube::kServiceAccountKind, "demo-brokers").dump().contains("backup-role"));
  const std::string name = kube::text_at(found(world, kube::kStatefulSetKind, "demo-console"),
                                         "/spec/template/spec/serviceAccountName");
  const Json account = found(world, kube::kServiceAccountKind, name.c_str());
  EXPECT_EQ(kube::name_of(account), "demo-console");
  EXPECT_FALSE(account.dump().contains("backup-role"));
}

}  // namespace
}  // namespace penstock::reconcile::console_test
