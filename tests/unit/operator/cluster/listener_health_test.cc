// Tests that the status follows what Gateways, load balancers and cert-manager report.
#include <gtest/gtest.h>

#include "base/base64.h"
#include "operator/resources/desired/listener_objects.h"
#include "tests/unit/operator/world/secure_world.h"

namespace penstock::reconcile::listener_health_test {
namespace {

constexpr const char* kRouted = R"({"replicas":1,"listeners":[{"name":"out","port":9094,"type":"TLSRoute",
    "tls":{},"authentication":[{"type":"ScramSha512"}],"parentRefs":[{"name":"edge"}],
    "bootstrap":{"host":"kafka.test"},"hostTemplate":"b{nodeId}.test"}]})";
constexpr const char* kBalanced =
    R"({"replicas":1,"listeners":[{"name":"out","port":9094,"type":"LoadBalancer",
    "tls":{},"authentication":[{"type":"ScramSha512"}],
    "bootstrap":{"host":"kafka.test"},"advertisedHostTemplate":"b{nodeId}.test"}]})";
constexpr const char* kIssued =
    R"({"replicas":1,"listeners":[{"name":"tls","port":9094,"tls":{"issuerRef":{"name":"vault"}}}]})";
constexpr const char* kCertificate = "demo-tls-issued";

// The test plays the controllers of routes and Certificates.
struct HealthWorld : SecureWorld {
  explicit HealthWorld(const char* spec) : SecureWorld(spec) {
    runs_listener_controllers = false;
    come_to_rest();
  }

  // Returns "STATUS REASON".
  std::string state(const char* type) const {
    const Json condition = kube::find_condition(cluster(), type);
    return kube::text_at(condition, "/status") + " " + kube::text_at(condition, "/reason");
  }
  void set(kube::Kind kind, const char* name, const char* path, Json value) {
    Json object = kube.find(kind, "kafka", name);
    object[Json::json_pointer(path)] = std::move(value);
    kube.put(kind, std::move(object));
    come_to_rest();
  }
  void report_healthy() {
    run_listener_controllers(kube);
    come_to_rest();
  }
  Json certificate() const { return kube.find(kCertificates, "kafka", kCertificate); }
  void issue() {
    const auto pair = pki::issue(*pki::make_authority("issuer", now_ms, 90 * kDayMs),
                                 {.common_name = "kafka",
                                  .hosts = {"*.demo-brokers.kafka.svc"},
                                  .now_ms = now_ms,
                                  .duration_ms = 90 * kDayMs});
    const Json data = {{"tls.crt", base::encode_base64(pair->certificate)},
                       {"tls.key", base::encode_base64(pair->key)}};
    kube.put(kube::kSecretKind,
             {{"metadata", {{"name", kCertificate}, {"namespace", "kafka"}}}, {"data", data}});
    report_healthy();
  }
  void report_issuing(const char* status, const char* reason, const std::string& text) {
    Json condition = condition_for(certificate(), "Issuing", status, reason);
    condition["message"] = text;
    condition["lastTransitionTime"] = kube::rfc3339(now_ms);
    set(kCertificates, kCertificate, "/status/conditions/1", std::move(condition));
  }
  // Makes the Certificate as an earlier release wrote it.
  void remove_subject() {
    Json object = certificate();
    object["spec"].erase("commonName");
    kube.put(kCertificates, std::move(object));
    report_healthy();
  }
};

TEST(RouteHealth, AMissingGatewayIsReportedAndBlocksNoRestart) {
  HealthWorld world(kRouted);
  EXPECT_EQ(world.state("Ready"), "False RoutePending");
  EXPECT_TRUE(world.message("Ready").contains("demo-out-bootstrap has no status from Gateway kafka/edge"));
  EXPECT_EQ(world.state("Available"), "True BrokersServe");
  world.change(R"({"image":"localhost/penstock:other"})");
  EXPECT_EQ(world.restarts(), 1);
  world.report_healthy();
  EXPECT_EQ(world.state("Ready"), "True AllBrokersReady");
}

TEST(RouteHealth, FailuresAreReportedWithTheirReason) {
  HealthWorld world(kRouted);
  world.report_healthy();
  const Json route = world.kube.find(kTlsRoutes, "kafka", "demo-out-0");
  world.set(kTlsRoutes, "demo-out-0", "/status/parents/0/conditions/1",
            condition_for(route, "ResolvedRefs", "False", "BackendNotFound"));
  EXPECT_EQ(world.state("Ready"), "False RouteRefsUnresolved");
  EXPECT_EQ(world.state("Degraded"), "True RouteRefsUnresolved");
  EXPECT_TRUE(world.message("Degraded").contains("TLSRoute demo-out-0: BackendNotFound"));
  // A failure takes precedence over another route that is pending.
  world.set(kTlsRoutes, "demo-out-bootstrap", "/status", Json::object());
  world.set(kTlsRoutes, "demo-out-0", "/status/parents/0/conditions/0",
            condition_for(route, "Accepted", "False", "NoMatchingParent"));
  EXPECT_EQ(world.state("Degraded"), "True RouteRefused");
  EXPECT_EQ(world.message("Ready"), "TLSRoute demo-out-0 was not accepted by Gateway edge: NoMatchingParent");
}

TEST(RouteHealth, OnlyTheCurrentGenerationAndParentsCount) {
  HealthWorld world(kRouted);
  world.report_healthy();
  const Json route = world.kube.find(kTlsRoutes, "kafka", "demo-out-0");
  world.set(kTlsRoutes, "demo-out-0", "/status/parents/1",
            {{"parentRef", {{"name", "edge"}, {"namespace", "former"}}},
             {"conditions", Json::array({condition_for(route, "Accepted", "False")})}});
  world.set(kTlsRoutes, "demo-out-0", "/status/parents/0/parentRef/namespace", "kafka");
  EXPECT_TRUE(world.is_ready()) << world.message("Ready");

  Json spec = Json::parse(kRouted);
  spec["listeners"][0]["bootstrap"]["host"] = "other.test";
  world.change(spec.dump().c_str());
  EXPECT_TRUE(world.message("Ready").contains("current generation of TLSRoute demo-out-bootstrap"));
  world.report_healthy();
  spec["listeners"][0]["parentRefs"].push_back({{"name", "second"}});
  world.change(spec.dump().c_str());
  world.report_healthy();
  world.set(kTlsRoutes, "demo-out-0", "/status/parents/1/parentRef/name", "third");
  EXPECT_TRUE(world.message("Ready").contains("no status from Gateway kafka/second"));
}

TEST(LoadBalancerHealth, AHostnameInTheSpecDoesNotProveThatItExists) {
  HealthWorld world(kBalanced);
  EXPECT_EQ(world.state("Ready"), "False LoadBalancerPending");
  EXPECT_EQ(world.state("Available"), "True BrokersServe");
  for (const char* name : {"demo-out-bootstrap", "demo-out-0"})
    world.set(kube::kServiceKind, name, "/status/loadBalancer/ingress/0/ip", "192.0.2.1");
  EXPECT_TRUE(world.is_ready()) << world.message("Ready");
  world.set(kube::kServiceKind, "demo-out-0", "/status/loadBalancer/ingress/0/ports/0",
            {{"port", 9094}, {"error", "PortInUse"}});
  EXPECT_EQ(world.state("Degraded"), "True LoadBalancerFailed");
  EXPECT_TRUE(world.message("Ready").ends_with("demo-out-0 failed to open port 9094: PortInUse"));
}

TEST(CertificateSubject, IsOneOfItsNamesWithAtMost64Bytes) {
  const std::string fits = std::string(59, 'a') + ".test";
  const std::string too_long = "a" + fits;
  EXPECT_EQ(resources::choose_common_name({fits, "b0.test"}, fits), fits);
  EXPECT_EQ(resources::choose_common_name({too_long, "*.test", "b10.test", "b2.test"}, too_long), "b2.test");
  EXPECT_EQ(resources::choose_common_name({too_long}, too_long), "");
  EXPECT_EQ(HealthWorld(kIssued).certificate()["spec"]["commonName"], "demo-bootstrap.kafka.svc");
}

TEST(CertificateSubject, IsAddedToAnExistingCertificateOnlyWhenItFailsOrChanges) {
  HealthWorld world(kIssued);
  world.issue();
  world.remove_subject();
  EXPECT_FALSE(world.certificate()["spec"].contains("commonName"));
  EXPECT_TRUE(world.is_ready()) << world.message("Ready");
  world.report_issuing("False", "Failed", "no common name");
  EXPECT_TRUE(world.certificate()["spec"].contains("commonName"));
  world.report_healthy();
  EXPECT_TRUE(world.certificate()["spec"].contains("commonName"));

  world.remove_subject();
  Json spec = Json::parse(kIssued);
  spec["listeners"][0]["tls"]["issuerRef"]["name"] = "other";
  world.change(spec.dump().c_str());
  EXPECT_TRUE(world.certificate()["spec"].contains("commonName"));
  // The Secret is valid, but it is not from the new issuer.
  EXPECT_EQ(world.state("Ready"), "False CertificatePending");
  EXPECT_EQ(world.restarts(), 0);
}

TEST(CertificateHealth, AFailedFirstIssuanceIsTheReasonOfReady) {
  HealthWorld world(kIssued);
  world.set(kCertificates, kCertificate, "/status/conditions/0",
            condition_for(world.certificate(), "Ready", "False"));
  world.report_issuing("False", "Failed", "domain not allowed" + std::string(30'000, '.'));
  EXPECT_EQ(world.state("Ready"), "False CertificateIssuanceFailed");
  EXPECT_TRUE(
      world.message("Ready").contains("issue Certificate demo-tls-issued: Failed: domain not allowed"));
  EXPECT_LT(world.message("Ready").size(), 1000U);
  world.issue();
  EXPECT_TRUE(world.is_ready()) << world.message("Ready");
}

TEST(CertificateHealth, AFailedOrStuckRenewalDegradesAReadyCluster) {
  HealthWorld world(kIssued);
  world.issue();
  world.report_issuing("True", "Renewing", "");
  EXPECT_EQ(world.state("Degraded"), "False AllInSync");
  world.now_ms += 16 * std::int64_t{60'000};
  world.come_to_rest();
  EXPECT_TRUE(world.message("Degraded").contains("pending for more than 15 minutes (Renewing)"));
  world.report_issuing("False", "Denied", "by policy");
  EXPECT_TRUE(world.message("Degraded").contains("renew Certificate demo-tls-issued: Denied: by policy"));
  world.set(kCertificates, kCertificate, "/status/lastFailureTime", kube::rfc3339(world.now_ms));
  world.report_issuing("True", "Renewing", "");
  EXPECT_EQ(world.state("Degraded"), "True CertificateIssuanceFailed");
  EXPECT_TRUE(world.is_ready()) << world.message("Ready");
  world.report_healthy();
  EXPECT_EQ(world.state("Degraded"), "False AllInSync");
}

}  // namespace
}  // namespace penstock::reconcile::listener_health_test
