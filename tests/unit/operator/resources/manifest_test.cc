#include "operator/resources/schema/manifest.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/resources/schema/validation.h"
#include "operator/resources/values/duration.h"
#include "operator/resources/values/quantity.h"

namespace penstock::resources::manifest_test {
namespace {

TEST(Manifest, KnowsTheLineOfEachField) {
  auto documents = parse_manifest(
      "# first\nkind: KafkaCluster\nmetadata:\n  name: demo\nspec:\n  storage:\n    size: 1Gi\n---\n---\n"
      "kind: KafkaTopic\nmetadata:\n  name: test\nspec:\n  clusterRef:\n    name: demo\n  partitions: 0\n");
  ASSERT_TRUE(documents) << documents.error().what();
  ASSERT_EQ(documents->size(), 2u);
  const ManifestDocument& topic = documents->back();
  EXPECT_EQ(topic.index, 3);
  const auto errors = validate(*topic.object);
  ASSERT_EQ(errors.size(), 1u);
  EXPECT_EQ(describe(topic, errors[0]), "document 3, line 16, spec.partitions: must be at least 1, but is 0");
  EXPECT_EQ(topic.line_of("spec.clusterRef.name"), 15);
  EXPECT_EQ(topic.line_of("spec.clusterRef.missing.deeper"), 14);
}

// The syntax and the limits are tested in kube/document/reader_test.cc.
std::string objects_of(const std::string& text, ManifestMode mode = ManifestMode::kKubectl) {
  const auto documents = parse_manifest(text, mode);
  if (!documents) return documents.error().what();
  Json objects = Json::array();
  for (const ManifestDocument& document : *documents) objects.push_back(*document.object);
  return objects.dump();
}

TEST(Manifest, ReplacesAListWithItsItems) {
  EXPECT_EQ(objects_of("kind: List\nitems: [{kind: A}, {kind: B}]"), R"([{"kind":"A"},{"kind":"B"}])");
  EXPECT_EQ(objects_of("apiVersion: v1\nkind: PodList\nitems: [{}]"),
            R"([{"apiVersion":"v1","kind":"Pod"}])");
  EXPECT_EQ(objects_of("kind: List\nitems:\n"), "[]");
  EXPECT_EQ(objects_of("kind: A\nitems: []"), R"([{"items":[],"kind":"A"}])");
  EXPECT_EQ(objects_of("kind: List\nitems: 1"), "document 1, line 2, items: must be a list");
  EXPECT_EQ(parse_manifest("kind: List\nitems:\n- kind: A\n- kind: B\n")->at(1).line, 4);
}

TEST(Manifest, DropsNullFieldsAsAnApiServerDoes) {
  EXPECT_EQ(objects_of("metadata: {labels: {a: }, annotations: }\nspec:\n  config:\n    # a: 1\n"),
            R"([{"metadata":{"labels":{"a":""}},"spec":{}}])");
  EXPECT_EQ(objects_of("spec: {podTemplate: {metadata: , spec: {a: }}}"),
            R"([{"spec":{"podTemplate":{"spec":{"a":null}}}}])");
  const std::string blank = "spec:\n  config:\n    retention.ms:\n";
  std::vector<std::string> warnings;
  EXPECT_TRUE(parse_manifest(blank, ManifestMode::kKubectl, &warnings));
  EXPECT_EQ(warnings,
            std::vector<std::string>{"line 3: spec.config.retention.ms has no value and is ignored"});
  EXPECT_EQ(objects_of(blank, ManifestMode::kStrict),
            "document 1, line 3, spec.config.retention.ms: has no value");
}

TEST(Manifest, RefusesWhatIsNoManifestNamingTheLine) {
  EXPECT_EQ(objects_of("- 1\n"),
            "document 1, line 1, expected a Kubernetes object with apiVersion, kind and metadata");
  EXPECT_EQ(objects_of("metadata:\n  namespace: 2024\n"),
            "document 1, line 2, metadata.namespace: must be a string, but is number: put it in quotes");
  EXPECT_EQ(objects_of("metadata:\n  labels:\n    a.b/c: yes\n"),
            "document 1, line 3, metadata.labels.a.b/c: must be a string, but is boolean: put it in quotes");
  EXPECT_EQ(objects_of("kind: A\nmetadata: a\n"), "document 1, line 2, metadata: must be a mapping");
}

TEST(Duration, ReadsHoursMinutesAndSeconds) {
  EXPECT_EQ(parse_duration_ms("24h").value(), 86'400'000);
  EXPECT_EQ(parse_duration_ms("1h30m5s").value(), 5'405'000);
  EXPECT_EQ(parse_duration_ms("0s").value(), 0);
  for (const char* bad : {"", "h", "24", "1d", "-1h", "1 h", "9999999h", "1.5h"})
    EXPECT_FALSE(parse_duration_ms(bad)) << bad;
}

TEST(Quantity, ReadsSuffixesAndExponents) {
  EXPECT_EQ(parse_quantity("10Gi").value(), 10.0 * (1 << 30));
  EXPECT_EQ(parse_quantity("500m").value(), 0.5);
  EXPECT_EQ(parse_quantity("1e3").value(), 1000);
  EXPECT_EQ(parse_quantity("2E").value(), 2e18);
  EXPECT_EQ(parse_quantity("1Ei").value(), 1024.0 * parse_quantity("1Pi").value());
  for (const char* bad : {"", "Gi", "1 Gi", "1Gib", "1.2.3", "ten", "1e", "-"})
    EXPECT_FALSE(parse_quantity(bad)) << bad;
}

}  // namespace
}  // namespace penstock::resources::manifest_test
