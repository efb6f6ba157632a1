#include <functional>

#include "tests/unit/cli/import/imported.h"

namespace penstock::importer::test {
namespace {

std::string rich_input() {
  return kafka(
             "listeners: [{name: a, port: 9094, type: loadbalancer, tls: true, authentication: {type: "
             "scram-sha-512}, "
             "configuration: {bootstrap: {annotations: {a: b}}, brokers: [{broker: 0}]}}], rack: "
             "{topologyKey: z}, "
             "authorization: {type: simple, superUsers: [a]}, config: {log.roll.ms: 1}, "
             "template: {pod: {metadata: {}, securityContext: {}}, kafkaContainer: {env: [{name: TZ}]}}",
             "clientsCa: {validityDays: 99}, cruiseControl: {}") +
         pool("p", "broker, controller", 3,
              "resources: {limits: {cpu: 1}}, storage: {type: jbod, volumes: [{type: persistent-claim, size: "
              "1Gi}]}") +
         member("KafkaTopic", "t", "partitions: 1, config: {retention.ms: 1}") +
         member("KafkaUser", "u",
                "quotas: {producerByteRate: 1}, authentication: {type: scram-sha-512, password: {valueFrom: "
                "{secretKeyRef: "
                "{name: s, key: k}}}}, authorization: {type: simple, acls: [{resource: {type: topic, name: "
                "t}, operations: [Read]}]}");
}

// Changes one value of the input at a time, and passes the translation to `check`.
void for_each_value(const std::function<bool(Json&)>& change,
                    const std::function<void(const Translation&, const Json&)>& check) {
  const auto documents = resources::parse_manifest(rich_input());
  ASSERT_TRUE(documents);
  std::vector<Input> inputs;
  for (const auto& document : *documents) inputs.push_back({"", document});
  ASSERT_FALSE(strimzi::translate(inputs, {}).resources.empty());
  for (const Input& input : inputs) {
    const std::function<void(Json&)> visit = [&](Json& value) {
      const Json before = value;
      if (change(value)) check(strimzi::translate(inputs, {}), *input.document.object);
      value = before;
      if (!value.is_structured()) return;
      for (Json& child : value) visit(child);
    };
    visit(*input.document.object);
  }
}

TEST(Import, AnUnknownFieldIsCarriedOverOrReportedWhereverItIs) {
  int checked = 0;
  for_each_value([](Json& value) { return value.is_object() && value.emplace("novelty", "1").second; },
                 [&checked](const Translation& result, const Json& input) {
                   ++checked;
                   const std::string all = Json(result.resources).dump() + findings_text(result.findings);
                   EXPECT_TRUE(all.contains("novelty")) << input.dump() << "\n" << all;
                 });
  EXPECT_GT(checked, 40);
}

TEST(Import, AValueOfAnyTypeGivesResourcesOrAnError) {
  for (const Json& wrong :
       {Json(), Json("x"), Json(-1.5), Json(UINT64_MAX), Json::array({nullptr}), Json::object()}) {
    for_each_value([&wrong](Json& value) { return (value = wrong) == wrong; },
                   [](const Translation& result, const Json& input) {
                     EXPECT_EQ(result.resources.empty(), exit_status(result.findings) == 1) << input.dump();
                   });
  }
}

TEST(Import, OnlyAFlawInAnImportedDocumentRefusesTheImport) {
  for (const std::string flaw : {"a: 1\na: 2\n", "a: [\n\n", "metadata:\n  labels: {a: 1}\n"}) {
    const Imported one("kind: PrometheusRule\n" + flaw + cluster(kPlain + ", novelty: 1"));
    EXPECT_EQ(one.spec("/replicas"), 3);
    EXPECT_TRUE(one.report().contains("warning: input (in.yaml, line 1)")) << one.report();
    EXPECT_TRUE(one.report().contains("novelty (in.yaml, line 8)")) << one.report();
    for (const char* type :
         {"kind: KafkaUser\n", "kind: Secret\nkind: 'KafkaTopic'\n", "apiVersion: kafka.strimzi.io/v1\n"}) {
      std::vector<Input> inputs;
      std::vector<Finding> findings;
      EXPECT_FALSE(strimzi::read_manifests("", type + flaw + cluster(), inputs, findings)) << type << flaw;
    }
  }
  const std::string other =
      "---\n{apiVersion: kafka.strimzi.io/v1alpha1, kind: Kafka, metadata: {name: other}}";
  EXPECT_EQ(Imported(cluster() + other, {.cluster = "old", .new_name = "new"}).status(), 0);
}

TEST(Import, DropsWhatTheServerAndDeploymentToolsAdded) {
  const Imported one(cluster() + R"(---
apiVersion: v1
kind: List
items:
- apiVersion: kafka.strimzi.io/v1beta2
  kind: KafkaTopic
  metadata:
    name: orders
    namespace: kafka
    uid: 1a
    resourceVersion: "7"
    finalizers: [strimzi.io/topic-operator]
    labels: {strimzi.io/cluster: old, team: shop, app.kubernetes.io/instance: release}
    annotations: {kubectl.kubernetes.io/last-applied-configuration: "{}", meta.helm.sh/release-name: release}
  status: {topicName: orders}
)");
  EXPECT_EQ(one.at("KafkaTopic", "/metadata"),
            yaml("{name: orders, namespace: kafka, labels: {team: shop}}"));
  EXPECT_EQ(one.status(), 0) << one.report();
}

TEST(Import, ReportsOtherKindsAndResourcesThatStrimziIgnores) {
  const Imported one(
      cluster() + member("KafkaConnect", "c", "replicas: 1") +
      "---\n{apiVersion: kafka.strimzi.io/v1, kind: KafkaUser, metadata: {name: unlabelled}}\n"
      "---\n{apiVersion: v1, kind: Secret, metadata: {name: s}, stringData: {password: hunter2}}\n");
  EXPECT_EQ(one.result.resources.size(), 1U);
  for (const char* heading :
       {"warning: KafkaConnect kafka/c ", "warning: KafkaUser unlabelled,", "note: Secret s "})
    EXPECT_TRUE(one.report().contains(heading)) << one.report();
  EXPECT_FALSE(one.report().contains("hunter2"));
}

TEST(Import, IncompleteOrAmbiguousInputIsAnError) {
  const std::string other =
      "---\n{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {name: t, labels: "
      "{strimzi.io/cluster: b}}}\n";
  for (const std::string& input :
       {std::string(), kafka(), pool("p", "broker", 1), cluster() + kafka(), cluster() + other,
        cluster() + "---\n{apiVersion: kafka.strimzi.io/v1beta1, kind: Kafka, metadata: {name: x}}\n",
        cluster() + member("KafkaTopic", "t", "partitions: 0")}) {
    const Imported one(input);
    EXPECT_EQ(one.status(), 1) << input;
    EXPECT_TRUE(one.result.resources.empty());
  }
  EXPECT_EQ(Imported(cluster() + other, {.cluster = "old", .new_name = "new"}).result.resources.size(), 1U);
}

TEST(Import, TopicsWithoutTheirClusterReferToTheNewName) {
  const Imported one(member("KafkaTopic", "t", "partitions: 2"));
  EXPECT_EQ(one.at("KafkaTopic", "/spec"), yaml("{clusterRef: {name: new}, partitions: 2}"));
  EXPECT_EQ(one.status(), 2);
}

TEST(Import, ResourcesInAWatchedNamespaceStayThere) {
  const Imported one(
      cluster(kPlain, "entityOperator: {topicOperator: {watchedNamespace: shop}, userOperator: {}}") +
          member("KafkaTopic", "t", "", "namespace: shop") + member("KafkaUser", "u", ""),
      {.new_namespace = "other"});
  EXPECT_EQ(one.spec("/allowedNamespaces"), yaml("[{name: shop, prefixes: ['*']}]"));
  EXPECT_EQ(one.at("KafkaTopic", "/metadata/namespace"), "shop");
  EXPECT_EQ(one.at("KafkaTopic", "/spec/clusterRef"), yaml("{name: old, namespace: other}"));
  EXPECT_EQ(one.at("KafkaUser", "/metadata/namespace"), "other");
  EXPECT_TRUE(one.has(Severity::kSecurity, "spec.entityOperator"));
}

TEST(Import, FindingsNameTheirPlaceAndShareTheirExplanation) {
  const std::vector<Finding> findings = {
      {Severity::kWarning, "KafkaTopic", "ns", "a", "spec.x", "in.yaml", 4, "Why.", "What."},
      {Severity::kWarning, "KafkaTopic", "", "b", "", "", 0, "Why.", "What."}};
  EXPECT_EQ(
      findings_text(findings),
      "warning: KafkaTopic ns/a, spec.x (in.yaml, line 4)\nwarning: KafkaTopic b\n    Why.\n    What.\n");
  EXPECT_EQ(findings_json(findings)[0],
            yaml("{severity: warning, kind: KafkaTopic, namespace: ns, name: a, path: spec.x, "
                 "file: in.yaml, line: 4, reason: Why., action: What.}"));
}

}  // namespace
}  // namespace penstock::importer::test
