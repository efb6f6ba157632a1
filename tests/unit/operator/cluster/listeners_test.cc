// What spec.listeners makes: arguments, Services, routes, names in certificates, and who may connect.
#include <gtest/gtest.h>

#include "base/base64.h"
#include "operator/resources/schema/diff.h"
#include "tests/unit/operator/world/secure_world.h"

namespace penstock::reconcile::listeners_test {
namespace {

constexpr kube::Kind kRouteKind{"gateway.networking.k8s.io", "v1", "TLSRoute", "tlsroutes"};
constexpr kube::Kind kCertificateKind{"cert-manager.io", "v1", "Certificate", "certificates"};

// A spec with one listener, which differs so from the usual.
std::string with(const char* patch) {
  Json listener =
      Json::parse(R"({"name":"out","port":9094,"tls":{},"authentication":[{"type":"ScramSha512"}]})");
  listener.merge_patch(Json::parse(patch));
  return Json{{"listeners", Json::array({listener})}}.dump();
}

std::string pod_of(const World& world) { return world.kube.find(kube::kPodKind, "kafka", "demo-1").dump(); }
Json addresses_of(const World& world) {
  return world.kube.find(kube::kConfigMapKind, "kafka", "demo-addresses")["data"];
}
std::set<std::string> hosts_of(const SecureWorld& world) {
  return pki::describe(world.secret("demo-listeners-tls")["tls.crt"])->hosts;
}

void set(World& world, kube::Kind kind, const std::string& name, const char* path, Json value) {
  Json object = world.kube.find(kind, "kafka", name);
  object[Json::json_pointer(path)] = std::move(value);
  world.kube.put(kind, std::move(object));
}

void give_secret(World& world, const char* name, const pki::KeyPair& pair) {
  const Json data = {{"tls.crt", base::encode_base64(pair.certificate)},
                     {"tls.key", base::encode_base64(pair.key)}};
  world.kube.put(kube::kSecretKind, {{"metadata", {{"name", name}, {"namespace", "kafka"}}}, {"data", data}});
}

TEST(Listeners, NothingIsOpenButWhatIsListed) {
  SecureWorld world(with(R"({"networkPolicyPeers":[{"podSelector":{"matchLabels":{"a":"b"}}}]})").c_str());
  world.change(R"x({"authorization":{"type":"Simple","superUsers":["User:a","User:$(POD_IP)"]}})x");
  EXPECT_FALSE(pod_of(world).contains("9092"));
  EXPECT_TRUE(pod_of(world).contains("super.users=User:a;User:$$(POD_IP)"));
  EXPECT_EQ(world.status("/bootstrapServers"), "demo-bootstrap.kafka.svc:9094");
  EXPECT_TRUE(hosts_of(world).contains("*.demo-brokers.kafka.svc"));
  const Json rules = world.kube.find(kube::kNetworkPolicyKind, "kafka", "demo")["spec"]["ingress"];
  EXPECT_FALSE(rules.dump().contains("9092"));
  EXPECT_EQ(kube::text_at(rules.back(), "/from/0/podSelector/matchLabels/a"), "b");
  EXPECT_TRUE(rules.back()["from"].back().dump().contains(resources::kClusterLabel));
}

TEST(Listeners, NoBrokerRestartsUntilLoadBalancersHaveAddresses) {
  SecureWorld world(R"({"certificates":{}})");
  world.come_to_rest();
  world.change(with(R"({"type":"LoadBalancer"})").c_str());
  EXPECT_EQ(world.message("Ready"),
            "Waiting for Service demo-out-2 to be assigned an external address or node port");
  EXPECT_EQ(world.restarts(), 0);
  constexpr const char* kHost = "/status/loadBalancer/ingress/0/hostname";
  for (const std::string name : {"bootstrap", "0", "1", "2"})
    set(world, kube::kServiceKind, "demo-out-" + name, kHost, "lb-" + name);
  world.come_to_rest();
  EXPECT_EQ(world.status("/listeners/0/bootstrapServers"), "lb-bootstrap:9094");
  EXPECT_EQ(addresses_of(world)["demo-1"], "out.host=lb-1\nout.port=9094\n");
  EXPECT_EQ(world.restarts(), 3);

  set(world, kube::kServiceKind, "demo-out-1", kHost, "other");
  world.come_to_rest();
  EXPECT_EQ(hosts_of(world), (std::set<std::string>{"lb-bootstrap", "lb-0", "lb-1", "other", "lb-2"}));
  EXPECT_EQ(world.restarts(), 6);
  world.change(R"({"listeners":null})");
  EXPECT_EQ(world.kube.all(kube::kServiceKind).size(), 2u);
}

TEST(Listeners, ClientsLearnOfANewAuthorityWhileAnotherListenerWaits) {
  SecureWorld world(with("{}").c_str());
  world.come_to_rest();
  Json spec = Json::parse(with("{}"));
  spec["listeners"].push_back(
      Json::parse(with(R"({"name":"late","port":9095,"type":"LoadBalancer"})"))["listeners"][0]);
  world.change(spec.dump().c_str());
  world.kube.erase(kube::kSecretKind, "kafka", "demo-clients-ca");
  world.come_to_rest();
  EXPECT_FALSE(world.is_ready());
  EXPECT_TRUE(pki::is_signed_by(world.secret("demo-listeners-tls")["tls.crt"],
                                world.status("/listeners/0/caCertificate")));
}

TEST(Listeners, OneStaysWholeUntilNoBrokerHasItAndItsSuccessorHoldsUpNoCare) {
  SecureWorld world(
      with(R"({"type":"LoadBalancer","bootstrap":{"host":"a"},"advertisedHostTemplate":"a{nodeId}"})")
          .c_str());
  world.come_to_rest();
  const auto expect_former = [&world](bool is_there) {
    EXPECT_EQ(world.kube.find(kube::kServiceKind, "kafka", "demo-out-1").dump().contains("9094"), is_there);
    EXPECT_EQ(world.kube.find(kube::kServiceKind, "kafka", "demo-bootstrap").dump().contains(":9094"),
              is_there);
    EXPECT_EQ(world.kube.find(kube::kNetworkPolicyKind, "kafka", "demo").dump().contains(":9094"), is_there);
    EXPECT_EQ(addresses_of(world).dump().contains("out.host=a1"), is_there);
    EXPECT_EQ(world.status("/bootstrapServers"), is_there ? "a:9094" : "b:9095");
    EXPECT_EQ(world.cluster()["status"]["listeners"].size(), 1u);
    if (is_there) EXPECT_TRUE(hosts_of(world).contains("a1"));
  };
  world.change(with(R"({"type":"NodePort"})").c_str());
  EXPECT_TRUE(world.message("Ready").contains("the type and port of an external listener cannot be changed"));
  expect_former(true);

  world.now_ms += 340 * kDayMs;
  world.change(with(R"({"name":"next","port":9095,"type":"LoadBalancer","bootstrap":{"host":"b"},
      "advertisedHostTemplate":"b{nodeId}","tls":{"certificateRef":{"name":"late"}}})")
                   .c_str());
  world.change(R"({"storage":{"size":"2Gi"}})");
  expect_former(true);
  EXPECT_TRUE(
      world.kube.find(kube::kPersistentVolumeClaimKind, "kafka", "data-demo-0").dump().contains("2Gi"));
  EXPECT_EQ(pki::ends_ms(world.secret("demo-listeners-tls")["tls.crt"]), world.now_ms + 365 * kDayMs);

  give_secret(world, "late", *pki::make_authority("late", world.now_ms, 90 * kDayMs));
  world.brokers.refusal = "not now";
  world.come_to_rest();
  expect_former(true);
  world.brokers.refusal.clear();
  world.come_to_rest();
  expect_former(false);
}

TEST(Listeners, ClientsCanLearnOfAGivenAuthorityBeforeItSigns) {
  SecureWorld world(with("{}").c_str());
  world.come_to_rest();
  const std::string both = world.secret("demo-clients-ca")["ca.crt"] +
                           pki::make_authority("given", world.now_ms, kDayMs)->certificate;
  set(world, kube::kSecretKind, "demo-clients-ca", "/data/ca.crt", base::encode_base64(both));
  world.come_to_rest();
  EXPECT_EQ(world.status("/listeners/0/caCertificate"), both);
}

TEST(Listeners, NodePortsAreAtTheBrokersMachines) {
  SecureWorld world(with(R"({"type":"NodePort","bootstrap":{"nodePort":32094}})").c_str());
  world.come_to_rest();
  for (int id = 0; id < 3; ++id)
    set(world, kube::kServiceKind, "demo-out-" + std::to_string(id), "/spec/ports/0/nodePort", 31000 + id);
  world.come_to_rest();
  set(world, kube::kPodKind, "demo-1", "/status/hostIP", "192.0.2.1");
  world.come_to_rest();
  EXPECT_TRUE(pod_of(world).contains("OUT://$(PENSTOCK_HOST_IP):{out.port}"));
  EXPECT_EQ(addresses_of(world)["demo-1"], "out.port=31001\n");
  EXPECT_EQ(world.status("/bootstrapServers"), "192.0.2.1:32094");
  EXPECT_TRUE(hosts_of(world).contains("192.0.2.1"));
}

TEST(Listeners, RoutesAndTheirCertificateFollowTheBrokers) {
  SecureWorld world(
      with(R"({"type":"TLSRoute","tls":{"issuerRef":{"name":"public"}},"parentRefs":[{"name":"edge"}],
      "bootstrap":{"host":"kafka.test"},"hostTemplate":"b{nodeId}.test"})")
          .c_str());
  world.come_to_rest();
  EXPECT_EQ(world.message("Ready"),
            "Listener out is waiting for a valid certificate in Secret demo-out-issued: not found");
  give_secret(world, "demo-out-issued", *pki::make_authority("issued", world.now_ms, kDayMs));
  world.come_to_rest();
  world.change(R"({"replicas":4})");
  EXPECT_TRUE(world.is_ready()) << world.message("Ready");
  EXPECT_EQ(world.restarts(), 0);
  EXPECT_EQ(world.status("/bootstrapServers"), "kafka.test:443");
  EXPECT_EQ(kube::text_at(world.kube.find(kRouteKind, "kafka", "demo-out-3"), "/spec/hostnames/0"),
            "b3.test");
  EXPECT_EQ(world.kube.find(kCertificateKind, "kafka", "demo-out-issued")["spec"]["dnsNames"].size(), 5u);

  const auto give = [&world](std::set<std::string> hosts) {
    const pki::KeyPair issuer = *pki::make_authority("issuer", world.now_ms, kDayMs);
    give_secret(world, "demo-out-issued",
                *pki::issue(issuer, {.common_name = "kafka",
                                     .hosts = std::move(hosts),
                                     .now_ms = world.now_ms,
                                     .duration_ms = kDayMs}));
    world.come_to_rest();
  };
  give({"kafka.test", "b0.test", "b1.test", "b2.test"});
  EXPECT_TRUE(world.message("Degraded").contains("fail hostname verification for b3.test"));
  give({"*.test"});
  EXPECT_FALSE(kube::is_condition_true(world.cluster(), "Degraded")) << world.message("Degraded");
  give_secret(world, "demo-out-issued", {"no certificate", "no key"});
  world.come_to_rest();
  EXPECT_TRUE(world.message("Degraded").contains("Brokers cannot restart until Secret"));
  give({"*.test"});

  world.change(with(R"({"name":"in"})").c_str());
  EXPECT_TRUE(world.kube.all(kCertificateKind).empty());
}

TEST(Listeners, AGivenAuthoritySignsAndItsEndIsTold) {
  SecureWorld world(with("{}").c_str());
  const pki::KeyPair given = *pki::make_authority("given", world.now_ms, 10 * kDayMs);
  give_secret(world, "given", given);
  world.change(R"({"certificates":{"caSecretRef":{"name":"given"}}})");
  EXPECT_TRUE(pki::is_signed_by(world.secret("demo-listeners-tls")["tls.crt"], given.certificate));
  EXPECT_TRUE(world.message("Degraded").contains("Secret given is not valid after 2026-01-12"));
  world.change(R"({"certificates":{"caSecretRef":{"name":"demo-nodes-ca"}}})");
  EXPECT_TRUE(world.message("Ready").contains("every client certificate would authenticate as a broker"));
  EXPECT_EQ(world.status("/certificates/clientsCASecret"), "given");
}

Json service_named(const World& world, const std::string& end) {
  return world.kube.find(kube::kServiceKind, "kafka", "demo-out-" + end);
}

// Applies a merge patch to the only listener.
void patch_listener(SecureWorld& world, const char* patch) {
  Json spec = world.cluster()["spec"];
  spec["listeners"][0].merge_patch(Json::parse(patch));
  world.change(spec.dump().c_str());
}

TEST(Listeners, EachBrokerHasItsOwnAddressAndMetadata) {
  SecureWorld world(with(R"({"type":"LoadBalancer","loadBalancerClass":"typo",
      "advertisedHostTemplate":"k{nodeId}.test","annotations":{"a":"all","b":"all"},"labels":{"c":"all"},
      "externalTrafficPolicy":"Local","allocateLoadBalancerNodePorts":false,
      "bootstrap":{"host":"kafka.test","advertisedPort":443,"alternativeNames":["old.test"]},
      "brokers":[{"id":1,"advertisedHost":"2001:db8:0::01","advertisedPort":19094,
      "loadBalancerIP":"192.0.2.1","nodePort":31001,"annotations":{"a":"own"}}]})")
                        .c_str());
  world.come_to_rest();
  const std::string uid = kube::uid_of(service_named(world, "1"));
  patch_listener(world, R"({"loadBalancerClass":"internal","labels":{"c":"new"}})");
  const Json service = service_named(world, "1");
  EXPECT_NE(kube::uid_of(service), uid);
  EXPECT_TRUE(resources::is_covered(Json::parse(R"({
      "metadata":{"annotations":{"a":"own","b":"all"},"labels":{"c":"new"}},
      "spec":{"loadBalancerClass":"internal","loadBalancerIP":"192.0.2.1","externalTrafficPolicy":"Local",
      "allocateLoadBalancerNodePorts":false,"ports":[{"nodePort":31001}]}})"),
                                    service))
      << service;
  EXPECT_EQ(kube::annotation_of(service_named(world, "0"), "a"), "all");
  EXPECT_EQ(addresses_of(world)["demo-1"], "out.host=[2001:db8::1]\nout.port=19094\n");
  EXPECT_EQ(world.status("/bootstrapServers"), "kafka.test:443");
  EXPECT_EQ(hosts_of(world),
            (std::set<std::string>{"kafka.test", "old.test", "k0.test", "2001:db8::1", "k2.test"}));

  set(world, kube::kServiceKind, "demo-out-1", "/status/loadBalancer/ingress/0/ip", "192.0.2.1");
  patch_listener(world, R"({"loadBalancerClass":null})");
  EXPECT_TRUE(world.message("Ready").contains("loadBalancerClass of an external listener cannot"));
  EXPECT_EQ(kube::uid_of(service_named(world, "1")), kube::uid_of(service));
  patch_listener(world,
                 R"({"loadBalancerClass":"internal","brokers":[{"id":1,"advertisedHost":"k0.test"}]})");
  EXPECT_TRUE(world.message("Ready").contains("is used by both broker 0 and broker 1"));
  EXPECT_EQ(world.restarts(), 0);
}

TEST(Listeners, ALeavingBrokerKeepsItsAddressAndANewOneNeedsAHost) {
  Json spec = Json::parse(with(R"({"type":"NodePort","bootstrap":{"nodePort":31100}})"));
  Json& brokers = spec["listeners"][0]["brokers"];
  for (int id = 0; id < 4; ++id)
    brokers.push_back({{"id", id}, {"advertisedHost", "proxy.test"}, {"nodePort", 31000 + id}});
  spec["replicas"] = 4;
  SecureWorld world(spec.dump().c_str());
  world.add_topic("wide", R"({"clusterRef":{"name":"demo"},"partitions":1,"replicationFactor":4})");
  world.come_to_rest();
  world.change(R"({"replicas":5})");
  EXPECT_TRUE(world.message("Ready").contains("broker 4 has no advertisedHost")) << world.message("Ready");
  brokers.erase(3);
  spec["replicas"] = 3;
  world.change(spec.dump().c_str());
  EXPECT_TRUE(world.message("Ready").contains("wide")) << world.message("Ready");
  EXPECT_EQ(addresses_of(world)["demo-3"], "out.host=proxy.test\nout.port=31003\n");
  world.edit(kube::kKafkaTopicKind, "wide", R"({"replicationFactor":3})");
  for (int i = 0; i < 5; ++i) world.come_to_rest();
  EXPECT_TRUE(service_named(world, "3").is_null()) << world.message("Ready");
  EXPECT_EQ(world.restarts(), 0);
}

TEST(Listeners, BrokersRestartForNewNamesOnlyAfterCertManagerHasIssuedThem) {
  SecureWorld world(with(R"({"type":"ClusterIP","tls":{"issuerRef":{"name":"public"}}})").c_str());
  const auto ordered = [&world] {
    return world.kube.find(kCertificateKind, "kafka", "demo-out-issued")["spec"]["dnsNames"]
        .get<std::set<std::string>>();
  };
  const auto issue = [&] {
    const pki::Request request{
        .common_name = "kafka", .hosts = ordered(), .now_ms = world.now_ms, .duration_ms = kDayMs};
    give_secret(world, "demo-out-issued",
                *pki::issue(*pki::make_authority("ca", world.now_ms, kDayMs), request));
    world.come_to_rest();
  };
  world.come_to_rest();
  issue();
  patch_listener(world, R"({"advertisedHostTemplate":"k{nodeId}.test"})");
  EXPECT_TRUE(ordered().contains("demo-out-1.kafka.svc") && ordered().contains("k1.test"));
  EXPECT_EQ(world.restarts(), 0);
  issue();
  EXPECT_EQ(world.restarts(), 3);
  EXPECT_FALSE(ordered().contains("demo-out-1.kafka.svc"));
}

TEST(Listeners, OpenShiftRoutesGiveTheAddressesAndTheStatus) {
  static constexpr kube::Kind kRoutes{"route.openshift.io", "v1", "Route", "routes"};
  SecureWorld world(with(R"({"type":"Route","labels":{"shard":"public"}})").c_str());
  const auto route = [&world] { return world.kube.find(kRoutes, "kafka", "demo-out-1"); };
  const auto admit = [&world](const char* status) {
    for (Json one : world.kube.all(kRoutes)) {
      one["spec"].emplace("host", kube::name_of(one) + ".apps.test");
      one["status"]["ingress"][0]["conditions"][0] = {
          {"type", "Admitted"}, {"status", status}, {"reason", "HostAlreadyClaimed"}};
      world.kube.put(kRoutes, one);
    }
    world.come_to_rest();
  };
  world.come_to_rest();
  EXPECT_TRUE(world.kube.all(kube::kPodKind).empty());
  EXPECT_EQ(kube::text_at(route(), "/spec/tls/termination"), "passthrough");
  EXPECT_EQ(kube::label_of(route(), "shard"), "public");
  admit("False");
  EXPECT_TRUE(world.message("Ready").contains("HostAlreadyClaimed")) << world.message("Ready");
  admit("True");
  EXPECT_TRUE(world.is_ready()) << world.message("Ready");
  EXPECT_EQ(world.status("/bootstrapServers"), "demo-out-bootstrap.apps.test:443");
  for (const auto& [patch, host] : {std::pair(R"({"brokers":[{"id":1,"host":"one.test"}]})", "one.test"),
                                    std::pair(R"({"brokers":null})", "demo-out-1.apps.test")}) {
    const std::string uid = kube::uid_of(route());
    patch_listener(world, patch);
    admit("True");
    EXPECT_NE(kube::uid_of(route()), uid);
    EXPECT_EQ(addresses_of(world)["demo-1"], "out.host=" + std::string(host) + "\nout.port=443\n");
    EXPECT_TRUE(hosts_of(world).contains(host));
  }
}

}  // namespace
}  // namespace penstock::reconcile::listeners_test
