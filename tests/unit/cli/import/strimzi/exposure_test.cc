#include "tests/unit/cli/import/imported.h"

namespace penstock::importer::test {
namespace {

Imported exposed_as(const std::string& type, const std::string& configuration, bool keeps_addresses = false) {
  return Imported(
      cluster("listeners: [{name: one, port: 9094, tls: true, authentication: {type: tls}, type: " + type +
              ", configuration: {" + configuration + "}}]"),
      {.new_name = "new", .keeps_addresses = keeps_addresses});
}

TEST(ImportExposure, ReportsEachAnnotationThatIsNotKnownToBeHarmless) {
  const auto expect = [](const std::string& key, bool is_kept, bool is_reported) {
    const std::string configuration = "bootstrap: {annotations: {" + key + ": x}}";
    const Imported one = exposed_as("loadbalancer", configuration);
    EXPECT_EQ(one.spec().dump().contains(key), is_kept) << key;
    const std::string path = "spec.kafka.listeners[0].configuration.bootstrap.annotations." + key;
    EXPECT_EQ(static_cast<bool>(one.has(Severity::kSecurity, path)), is_reported) << key;
    EXPECT_TRUE(exposed_as("loadbalancer", configuration, true).spec().dump().contains(key)) << key;
  };
  expect("load-balancer.hetzner.cloud/name", false, true);
  expect("kubernetes.digitalocean.com/load-balancer-id", false, true);
  expect("loadbalancer.openstack.org/subnet-id", true, true);
  expect("example.com/novelty", true, true);
  expect("service.beta.kubernetes.io/aws-load-balancer-scheme", true, false);
}

TEST(ImportExposure, NodePortsKeepTheirAddressType) {
  const std::string path = "/listeners/0/preferredNodePortAddressType";
  EXPECT_EQ(exposed_as("nodeport", "preferredNodePortAddressType: Hostname").spec(path), "Hostname");
  EXPECT_EQ(exposed_as("nodeport", "preferredNodePortAddressType: Public").status(), 1);
  EXPECT_EQ(exposed_as("nodeport", "advertisedHostTemplate: 'k{nodeId}'").spec(path), "ExternalDNS");
  EXPECT_EQ(exposed_as("nodeport", "advertisedHostTemplate: 'k{nodeId}'", true).spec(path), nullptr);
}

}  // namespace
}  // namespace penstock::importer::test
