#include "tests/unit/cli/import/imported.h"

namespace penstock::importer::test {
namespace {

std::string connect_named_old(const std::string& spec) {
  return member("KafkaConnect", "old", "bootstrapServers: 'old-kafka-bootstrap:9093', " + spec,
                "namespace: kafka, annotations: {strimzi.io/use-connector-resources: 'true'}");
}

TEST(ImportConnect, KeepsTheGroupTheTopicsAndTheMountsAndStartsNoWorker) {
  const Imported one(cluster() + member("KafkaUser", "cdc", "") + connect_named_old(R"(replicas: 2,
      build: {output: {type: docker, image: 'shop/connect:7'}, plugins: []},
      config: {group.id: cdc, offset.storage.topic: cdc-offsets, offset.flush.interval.ms: 500},
      tls: {trustedCertificates: [{secretName: old-cluster-ca-cert, pattern: '*.crt'}]},
      authentication: {type: scram-sha-512, username: cdc, passwordSecret: {secretName: cdc, password: password}},
      jvmOptions: {-Xmx: 1g}, externalConfiguration: {volumes: [{name: db, secret: {secretName: postgres}}]})"));
  EXPECT_EQ(one.at("KafkaConnect", "/spec"),
            yaml(R"({clusterRef: {name: new}, userRef: {name: cdc}, replicas: 0,
      image: 'shop/connect:7', groupId: cdc, configStorageTopic: connect-cluster-configs,
      offsetStorageTopic: cdc-offsets, statusStorageTopic: connect-cluster-status,
      config: {offset.flush.interval.ms: 500}, secrets: [{name: postgres}],
      podTemplate: {spec: {volumes: [{name: ext-db, secret: {secretName: postgres}}], containers: [{name: connect,
          env: [{name: KAFKA_HEAP_OPTS, value: -Xmx1g}],
          volumeMounts: [{name: ext-db, mountPath: /opt/kafka/external-configuration/db}]}]}}})"));
  EXPECT_TRUE(one.has(Severity::kWarning, "spec.build"));
  EXPECT_TRUE(one.report().contains("set spec.replicas to 2")) << one.report();
}

TEST(ImportConnect, TranslatesConnectorsWithoutTheKafkaResource) {
  const Imported one(connect_named_old("image: i, groupId: g") +
                     member("KafkaConnector", "orders",
                            "class: a.B, tasksMax: 2, pause: true, config: {tasks.max: 9, 'column.a:b': x}"));
  EXPECT_EQ(one.at("KafkaConnect", "/spec/groupId"), "g");
  EXPECT_EQ(
      one.at("KafkaConnector", "/spec"),
      yaml("{connectRef: {name: old}, class: a.B, tasksMax: 2, state: Paused, config: {'column.a:b': x}, "
           "autoRestart: {enabled: false}}"));
}

TEST(ImportConnect, ReportsAddressesInAConnectorsConfig) {
  const Imported one(
      cluster() + connect_named_old("image: i") +
      member("KafkaConnector", "c", "class: a.B, config: {history.bootstrap.servers: 'old:9092'}"));
  EXPECT_TRUE(one.report().contains("This address is unchanged")) << one.report();
}

TEST(ImportConnect, OmitsAFlawedResourceAndKeepsTheRest) {
  const Imported one(cluster() + connect_named_old("image: i") +
                     member("KafkaConnector", "bad", "tasksMax: many") +
                     member("KafkaConnect", "far", "bootstrapServers: 'kafka.example.com:9092'"));
  EXPECT_EQ(one.status(), 2) << one.report();
  EXPECT_EQ(one.result.resources.size(), 2U);
  EXPECT_TRUE(one.has(Severity::kWarning, "spec.tasksMax"));
  EXPECT_TRUE(one.report().contains("KafkaConnect kafka/far")) << one.report();
}

}  // namespace
}  // namespace penstock::importer::test
