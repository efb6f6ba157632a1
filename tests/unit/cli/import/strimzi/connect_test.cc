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
      podTemplate: {spec: {securityContext: {runAsUser: 1001},
        volumes: [{name: ext-db, secret: {secretName: postgres}}], containers: [{name: connect,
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

TEST(ImportConnect, ChoosesAVersionThatTheOperatorCanRun) {
  const auto with = [](const std::string& spec) {
    return Imported(cluster(kPlain + ", version: 4.0.1") + connect_named_old(spec));
  };
  EXPECT_EQ(with("").at("KafkaConnect", "/spec/image"), "apache/kafka:4.0.1");
  EXPECT_EQ(with("version: 3.5.1").at("KafkaConnect", "/spec/image"), "apache/kafka:3.9.1");
  EXPECT_EQ(with("version: 4.2").at("KafkaConnect", "/spec/image"), "apache/kafka:4.2.0");
  for (const char* spec : {"image: i", "image: 'k:0.40.0-kafka-3.7.0', version: 4.0.0", "version: latest"})
    EXPECT_TRUE(with(spec).has(Severity::kWarning, "spec.version")) << spec;
  EXPECT_FALSE(with("image: 'k:0.45.0-kafka-3.9.0'").has(Severity::kWarning, "spec.version"));
}

TEST(ImportConnect, HasOnlyTheConfigsThatAppliedAndTheProvidersThatExist) {
  const Imported one(
      connect_named_old(R"(config: {plugin.path: /x, rest.port: 1, config.providers: 's,e',
      config.providers.s.class: io.strimzi.kafka.KubernetesSecretConfigProvider,
      config.providers.e.class: io.strimzi.kafka.EnvVarConfigProvider})") +
      member("KafkaConnector", "c",
             "class: a.B, config: {a: '${s:n:k}', b: '${strimzifile:/f:k}', c: '${topic}${e:X}'}"));
  EXPECT_EQ(one.at("KafkaConnect", "/spec/config"), yaml(R"({config.providers: 'e,strimzifile',
      config.providers.e.class: org.apache.kafka.common.config.provider.EnvVarConfigProvider,
      config.providers.strimzifile.class: org.apache.kafka.common.config.provider.FileConfigProvider})"));
  EXPECT_TRUE(one.has(Severity::kNote, "spec.config.plugin.path"));
  EXPECT_TRUE(one.has(Severity::kWarning, "spec.config.a"));
  EXPECT_FALSE(one.has(Severity::kWarning, "spec.config.c"));
}

TEST(ImportConnect, NamesTheSyntaxErrorOfASkippedResource) {
  const Imported one(cluster() + "---\nkind: KafkaConnect\nspec:\n\treplicas: 1\n");
  EXPECT_EQ(one.status(), 2);
  EXPECT_TRUE(one.report().contains("line 14: ") && one.report().contains("not tabs")) << one.report();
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
