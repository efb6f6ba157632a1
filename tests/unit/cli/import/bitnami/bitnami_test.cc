#include "cli/import/bitnami/bitnami.h"

#include <functional>

#include "tests/unit/cli/import/imported.h"

namespace penstock::importer::test {
namespace {

Imported from_files(const std::vector<std::string>& files, const bitnami::ChartOptions& chart) {
  std::vector<Input> inputs;
  std::vector<Finding> findings;
  for (const std::string& text : files)
    EXPECT_TRUE(bitnami::read_values(std::to_string(inputs.size()), text, inputs, findings)) << text;
  return Imported(bitnami::translate(
      inputs, {.default_namespace = "ns", .new_name = "new", .adds_mirror = true}, chart, findings));
}

Imported from_values(const std::string& values, int version = 32) {
  return from_files({"{" + values + "}"}, {"shop", "", version});
}

TEST(ImportBitnami, ReadsHelmsOutputForAReleaseWithoutValues) {
  std::vector<Input> inputs;
  std::vector<Finding> findings;
  EXPECT_FALSE(bitnami::read_values("in", "", inputs, findings));
  ASSERT_TRUE(bitnami::read_values("in", "null\n", inputs, findings));
  const Imported imported = from_files({"null\n"}, {"shop", "", 32});
  EXPECT_EQ(imported.spec(), from_values("").spec());
}

TEST(ImportBitnami, AppliesTheDefaultsOfTheChartsVersion) {
  const Imported latest = from_values("");
  EXPECT_EQ(latest.spec("/replicas"), 3);
  EXPECT_EQ(latest.spec("/storage"), yaml("{size: 8Gi}"));
  EXPECT_EQ(latest.spec("/resources/limits/memory"), "768Mi");
  EXPECT_EQ(latest.spec("/listeners"),
            yaml("[{name: client, port: 9092, authentication: [{type: Plain}, {type: ScramSha512}]}]"));
  EXPECT_EQ(latest.at("KafkaUser", "/metadata/name"), "user1");
  EXPECT_EQ(
      latest.at("KafkaMirror", "/spec/source"),
      yaml("{bootstrapServers: 'shop-kafka.ns.svc:9092', secretRef: {name: shop-kafka-mirror-source}}"));
  EXPECT_EQ(from_values("", 27).spec("/resources"), nullptr);
  const Imported old = from_values("", 18);
  EXPECT_EQ(old.spec("/replicas"), 1);
  EXPECT_EQ(old.spec("/listeners/0/authentication"), nullptr);
  EXPECT_EQ(old.spec("/config/log.retention.bytes"), 1 << 30);
  EXPECT_TRUE(from_values("replicaCount: 1, logRetentionBytes: _1073741824", 18)
                  .has(Severity::kWarning, "logRetentionBytes"));
}

TEST(ImportBitnami, AnAssumedVersionIsReportedAndDeletesNoRecords) {
  const Imported old = from_values("replicaCount: 2", 0);
  EXPECT_EQ(old.spec("/replicas"), 2);
  EXPECT_EQ(old.spec("/config/log.retention.bytes"), nullptr);
  EXPECT_TRUE(old.report().contains("chart version 23"));
  const std::string mixed = "replicaCount: 2, controller: {replicaCount: 1}";
  EXPECT_EQ(from_values(mixed, 0).status(), 1);
  EXPECT_TRUE(from_values(mixed, 30).has(Severity::kWarning, "replicaCount"));
  EXPECT_EQ(from_values("apiVersion: v1, kind: Service").status(), 1);
}

TEST(ImportBitnami, MergesFilesAndFindsTheValuesInAnUmbrellaChart) {
  const Imported one = from_files(
      {"redis: {a: 1}\nglobal: {storageClass: fast}\nkafka: {novelty: 1, controller: {replicaCount: 1}}",
       "kafka: {controller: {replicaCount: 5}}"},
      {});
  EXPECT_EQ(one.spec("/voters"), 5);
  EXPECT_EQ(one.spec("/storage/storageClassName"), "fast");
  EXPECT_TRUE(one.report().contains("kafka.novelty (0, line 3)")) << one.report();
  EXPECT_FALSE(one.report().contains("redis"));
  EXPECT_EQ(from_files({"spec: {values: 'replicaCount: 2'}"}, {.key = "spec.values"}).spec("/replicas"), 2);
}

TEST(ImportBitnami, WarnsOfAnUnknownValueBelowKraft) {
  const Imported one = from_values("kraft: {clusterId: a, configuration: 'num.partitions=3'}", 26);
  EXPECT_TRUE(one.has(Severity::kNote, "kraft.clusterId"));
  EXPECT_TRUE(one.has(Severity::kWarning, "kraft.configuration"));
}

TEST(ImportBitnami, EachRoleKeepsItsSizeAndPlacement) {
  const Imported one = from_values(
      "controller: {controllerOnly: true, resourcesPreset: micro, podAntiAffinityPreset: ''}, broker: "
      "{replicaCount: 4, resources: {limits: {cpu: 8}}, nodeSelector: {disk: ssd}, podAntiAffinityPreset: "
      "hard}");
  EXPECT_EQ(one.spec("/resources"), yaml("{limits: {cpu: 8}}"));
  EXPECT_EQ(one.spec("/podTemplate/spec"),
            yaml("{nodeSelector: {disk: ssd}, affinity: {podAntiAffinity: "
                 "{requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, "
                 "labelSelector: {matchLabels: {penstock.dev/cluster: new, app.kubernetes.io/component: "
                 "broker}}}]}}}"));
  EXPECT_EQ(one.spec("/pools/0/resources/requests/cpu"), "250m");
  EXPECT_EQ(one.spec("/pools/0/inheritPodTemplate"), false);
  EXPECT_EQ(one.spec("/pools/0/podTemplate"), nullptr);
}

TEST(ImportBitnami, ReadsConfigsWhereTheChartDoes) {
  const std::string variable = "extraEnvVars: [{name: KAFKA_CFG_LOG_RETENTION_HOURS, value: '1'}], ";
  const Imported old = from_values(variable +
                                       "logRetentionHours: 2, logRetentionBytes: _5_000, "
                                       "authorizerClassName: kafka.security.authorizer.AclAuthorizer",
                                   20);
  EXPECT_EQ(old.spec("/config/log.retention.hours"), "1");
  EXPECT_EQ(old.spec("/config/log.retention.bytes"), "5000");
  EXPECT_EQ(old.spec("/authorization"), yaml("{type: Simple, superUsers: ['User:admin']}"));
  const Imported newer = from_values(
      variable + "extraConfig: log.roll.ms=1, controller: {extraConfigYaml: {log.roll.ms: 2}}", 31);
  EXPECT_EQ(newer.spec("/config"), yaml("{log.roll.ms: 2}"));
  EXPECT_TRUE(newer.has(Severity::kWarning, "extraEnvVars[0]"));
  EXPECT_EQ(from_values("overrideConfiguration: 'num.partitions: 7'").spec("/topicDefaults/partitions"), 7);
  EXPECT_EQ(from_values("overrideConfiguration: {log.retention.ms: '{{ .Values.ms }}'}").status(), 1);
}

TEST(ImportBitnami, KeepsEachBrokersAddress) {
  const Imported one = from_values(
      "controller: {replicaCount: 1}, broker: {replicaCount: 1}, externalAccess: {enabled: true, controller: "
      "{service: {loadBalancerIPs: [10.0.0.1], annotations: {lb: internal}}}, broker: {service: "
      "{loadBalancerNames: [b.example.com]}}}");
  EXPECT_EQ(one.spec("/listeners/1/brokers"), yaml("[{id: 0, loadBalancerIP: 10.0.0.1, advertisedHost: "
                                                   "10.0.0.1}, {id: 1000, advertisedHost: b.example.com}]"));
  EXPECT_EQ(one.spec("/listeners/1/annotations"), yaml("{lb: internal}"));
  EXPECT_EQ(from_values("externalAccess: {enabled: true, service: {type: NodePort, nodePorts: ['30001'], "
                        "domain: example.com}}",
                        20)
                .spec("/listeners/1/brokers"),
            yaml("[{id: 0, nodePort: 30001, advertisedHost: example.com}]"));
}

TEST(ImportBitnami, EachServiceGetsTheCommonMetadata) {
  const std::string annotations = "{service.beta.kubernetes.io/azure-load-balancer-internal: 'true'}";
  const std::string exposed = "controller: {replicaCount: 1}, externalAccess: {enabled: true}, ";
  const Imported one = from_values(exposed + "commonLabels: {a: b}, commonAnnotations: " + annotations, 29);
  EXPECT_EQ(one.spec("/listeners/1/annotations"), yaml(annotations));
  EXPECT_EQ(one.spec("/listeners/1/labels"), yaml("{a: b}"));
  EXPECT_TRUE(
      from_values(exposed + "commonAnnotations: {a: b}").has(Severity::kSecurity, "commonAnnotations.a"));
  EXPECT_EQ(from_values(exposed + "commonAnnotations: {a: '{{ .Values.b }}'}").status(), 1);
}

TEST(ImportBitnami, NodePortsKeepTheirAddressType) {
  const auto type_with = [](const std::string& service, const std::string& access = "") {
    return from_values("externalAccess: {enabled: true, controller: {service: {type: NodePort, " + service +
                           "}}, " + access + "}",
                       29)
        .spec("/listeners/1/preferredNodePortAddressType");
  };
  EXPECT_EQ(type_with(""), "ExternalIP");
  EXPECT_EQ(type_with("useHostIPs: true"), nullptr);
  EXPECT_EQ(type_with("domain: example.com"), nullptr);
  EXPECT_EQ(type_with("", "autoDiscovery: {enabled: true}"), nullptr);
}

TEST(ImportBitnami, OlderChartsAlsoDiscoverHostIps) {
  const auto listener = [](const std::string& service, int version) {
    return from_values(
               "externalAccess: {enabled: true, autoDiscovery: {enabled: true}, service: {type: NodePort, " +
                   service + "}}",
               version)
        .spec("/listeners/1");
  };
  EXPECT_EQ(listener("", 15).value("preferredNodePortAddressType", ""), "");
  EXPECT_EQ(listener("domain: example.com", 21), listener("", 21));
  EXPECT_TRUE(listener("domain: example.com", 23).dump().contains("example.com"));
}

TEST(ImportBitnami, ReportsLoadBalancersWhoseAnnotationsDiffer) {
  const auto report = [](const std::string& replicas, const std::string& service) {
    return from_values(
               "replicaCount: " + replicas + ", externalAccess: {enabled: true, service: {" + service + "}}",
               23)
        .report();
  };
  const std::string shared = "annotations: {service.beta.kubernetes.io/aws-load-balancer-type: external}";
  const std::string pools =
      "loadBalancerAnnotations: [{metallb.io/address-pool: a}, {metallb.io/address-pool: b}]";
  EXPECT_TRUE(report("1", shared).contains("may be public"));
  EXPECT_FALSE(report("2", shared).contains("may be public"));
  EXPECT_TRUE(report("2", pools).contains("may be public"));
  EXPECT_FALSE(report("2", pools).contains("ignores this list"));
  EXPECT_TRUE(report("3", pools).contains("ignores this list"));
}

TEST(ImportBitnami, TheDefaultsInCompleteValuesAreNotReportedAsIgnored) {
  const Imported one = from_values(
      "command: [/scripts/setup.sh], service: {headless: {publishNotReadyAddresses: false, labels: {}}}, "
      "auth: {jaas: {clientUsers: [user], interBrokerUser: admin}}, "
      "externalAccess: {enabled: true, service: {usePodIPs: false}}",
      14);
  EXPECT_FALSE(one.report().contains("no counterpart")) << one.report();
  EXPECT_TRUE(from_values("replicaCount: 1, command: [/mine.sh]", 14).has(Severity::kWarning, "command"));
}

TEST(ImportBitnami, OmitsTheIdsThatTheChartRemovesOnOpenShift) {
  const auto context = [](const std::string& mode) {
    return from_values(
               "controller: {podSecurityContext: {fsGroup: 1001, runAsUser: 7}}, global: {compatibility: "
               "{openshift: {adaptSecurityContext: " +
               mode + "}}}")
        .spec("/podTemplate/spec/securityContext");
  };
  EXPECT_EQ(context("disabled"), yaml("{fsGroup: 1001, runAsUser: 7}"));
  EXPECT_EQ(context("auto"), yaml("{runAsUser: 7}"));
  EXPECT_EQ(context("force"), nullptr);
}

TEST(ImportBitnami, WarnsThatAnUmbrellasValuesMayBeMissing) {
  const Imported one = from_values("kafka: {enabled: true}", 15);
  EXPECT_TRUE(one.has(Severity::kWarning, "kafka"));
  EXPECT_TRUE(one.report().contains("helm get values --all"));
  EXPECT_TRUE(from_values("", 15).report().contains("umbrella"));
  for (const char* values :
       {"replicaCount: 3",
        "kafka: {clusterDomain: cluster.local, extraDeploy: [], image: {}, serviceAccount: {}}"})
    EXPECT_FALSE(from_values(values, 15).report().contains("umbrella")) << values;
}

TEST(ImportBitnami, ReadsQuotedNumbers) {
  const std::string quoted =
      "replicaCount: '3', terminationGracePeriodSeconds: '90', podSecurityContext: {fsGroup: '7'}, service: "
      "{ports: {client: '9192'}}";
  std::string bare = quoted;
  std::erase(bare, '\'');
  EXPECT_EQ(from_values(quoted, 15).spec(), from_values(bare, 15).spec());
  EXPECT_EQ(from_values("terminationGracePeriodSeconds: 90s", 15).status(), 1);
}

TEST(ImportBitnami, NeverWeakensAListenerSilently) {
  EXPECT_EQ(from_values("listeners: {client: {protocol: SSL}}").spec("/listeners/0/authentication"),
            yaml("[{type: MutualTLS}]"));
  EXPECT_EQ(from_values("listenerSecurityProtocolMap: 'CLIENT:SASL_SSL', replicaCount: 1", 20)
                .at("KafkaUser", "/spec/authentication/passwordSecretRef/name"),
            "shop-kafka-jaas");
  EXPECT_EQ(from_values("networkPolicy: {allowExternal: false}").spec("/listeners/0/networkPolicyPeers"),
            yaml("[{podSelector: {matchLabels: {shop-kafka-client: 'true'}}}]"));
  for (const char* values : {"listeners: {client: {protocol: SASL}}", "sasl: {enabledMechanisms: GSSAPI}",
                             "listeners: {client: {protocol: SASL_SSL, sslClientAuth: required}}"})
    EXPECT_EQ(from_values(values).status(), 1) << values;
  for (const char* values : {"auth: {clientProtocol: mtls}", "controller: {existingConfigmap: mine}"})
    EXPECT_EQ(from_values(values).status(), 3) << values;
}

TEST(ImportBitnami, ReportsUnknownValuesAndSurvivesMistypedOnes) {
  Json values = yaml(
      "{controller: {replicaCount: 1, persistence: {size: 1Gi}, extraEnvVars: [{name: TZ}], podLabels: {a: "
      "b}, nodeAffinityPreset: {type: hard, key: k, values: [v]}}, sasl: {client: {users: [a]}}, listeners: "
      "{extraListeners: [{name: X, containerPort: 9099, protocol: SSL}]}, overrideConfiguration: "
      "{log.roll.ms: 1}, externalAccess: {enabled: true, controller: {service: {loadBalancerIPs: "
      "[10.0.0.1]}}}, provisioning: {enabled: true, topics: [{name: A_b}]}}");
  const auto run = [&values] { return from_files({values.dump()}, {.version = 32}); };
  EXPECT_EQ(run().at("KafkaTopic", "/spec/topicName"), "A_b");
  const std::function<void(Json&)> visit = [&](Json& parent) {
    for (Json& value : parent) {
      const Json before = value;
      if (value.is_object()) {
        value["novelty"] = "1";
        const Imported one = run();
        EXPECT_TRUE((Json(one.result.resources).dump() + one.report()).contains("novelty")) << values;
      }
      for (const Json& wrong : yaml("[x, -1.5, [null], {a: b}]")) {
        value = wrong;
        const Imported one = run();
        EXPECT_EQ(one.result.resources.empty(), one.status() == 1) << values;
      }
      value = before;
      if (value.is_structured()) visit(value);
    }
  };
  visit(values);
}

}  // namespace
}  // namespace penstock::importer::test
