#include "tests/unit/cli/import/imported.h"

namespace penstock::importer::test {
namespace {

Imported with_mirror(const std::string& settings) {
  return Imported(cluster(settings), {.new_name = "new", .adds_mirror = true});
}

TEST(ImportMirror, UsesAListenerThatNeedsNoSecret) {
  EXPECT_EQ(
      with_mirror(kPlain).at("KafkaMirror", "/spec"),
      yaml("{clusterRef: {name: new}, source: {bootstrapServers: 'old-kafka-bootstrap.kafka.svc:9092'}}"));
}

TEST(ImportMirror, AuthenticatesIfTheSourceHasAnAuthorizer) {
  const Imported imported = with_mirror(
      "authorization: {type: simple}, listeners: [{name: plain, port: 9092, type: internal, tls: false}, "
      "{name: safe, port: 9094, type: cluster-ip, tls: true, authentication: {type: scram-sha-512}}]");
  EXPECT_EQ(imported.at("KafkaMirror", "/spec/source"),
            yaml("{bootstrapServers: 'old-kafka-safe-bootstrap.kafka.svc:9094', secretRef: {name: "
                 "old-mirror-source}}"));
  EXPECT_TRUE(imported.has(Severity::kWarning, "spec.kafka.listeners"));
}

TEST(ImportMirror, UsesOAuthAndCustomSaslListeners) {
  const std::string settings =
      "authorization: {type: simple}, listeners: [{name: plain, port: 9092, type: internal, tls: false}, "
      "{name: sso, port: 9095, type: internal, tls: true, authentication: {type: oauth, validIssuerUri: i, "
      "jwksEndpointUri: 'https://k'}}";
  const Imported oauth = with_mirror(settings + "]");
  EXPECT_EQ(oauth.at("KafkaMirror", "/spec/source/bootstrapServers"), "old-kafka-bootstrap.kafka.svc:9095");
  EXPECT_TRUE(oauth.report().contains("penstock.mirror.oauth.allowed.urls"));

  const Imported password =
      with_mirror(settings +
                  ", {name: own, port: 9096, type: internal, tls: true, authentication: "
                  "{type: custom, sasl: true, listenerConfig: {sasl.enabled.mechanisms: PLAIN}}}]");
  EXPECT_EQ(password.at("KafkaMirror", "/spec/source/bootstrapServers"),
            "old-kafka-bootstrap.kafka.svc:9096");
  EXPECT_FALSE(password.report().contains("penstock.mirror.oauth.allowed.urls"));
}

TEST(ImportMirror, NeedsAnInternalListener) {
  EXPECT_TRUE(with_mirror("listeners: [{name: out, port: 9094, type: nodeport, tls: false}]")
                  .has(Severity::kError, "spec.kafka.listeners"));
}

}  // namespace
}  // namespace penstock::importer::test
