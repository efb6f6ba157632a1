#include "cli/checklist/checklist.h"

#include <fstream>
#include <sstream>

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <re2/re2.h>

#include "cli/checklist/checklist_command.h"
#include "operator/resources/schema/manifest.h"
#include "tests/support/source_dir.h"

namespace penstock::cli::checklist::checklist_test {
namespace {

using Json = nlohmann::json;

struct ProductionChecklist : ::testing::Test {
  static std::string source_text(const char* path) {
    std::ostringstream text;
    text << std::ifstream(penstock::testing::source_dir() / path).rdbuf();
    return text.str();
  }

  void SetUp() override {
    inputs.cluster = *resources::parse_manifest(source_text("manifests/examples/production/kafka.yaml"))
                          .value()
                          .at(0)
                          .object;
    inputs.cluster["status"] = Json::parse(R"({"conditions":[{"type":"Ready","status":"True"},
        {"type":"BackupsHealthy","status":"True"}, {"type":"DeletionProtected","status":"True"},
        {"type":"NetworkPolicyEnforced","status":"True"}],
        "faultTolerance":{"zones":{"count":3,"partitionsAtRisk":0}}})");
    inputs.pvcs = Json::parse(R"({"items":[{"spec":{"storageClassName":"ssd"}}]})");
    inputs.storage_classes =
        Json::parse(R"({"items":[{"metadata":{"name":"ssd"},"allowVolumeExpansion":true}]})");
    inputs.prometheus_rules =
        Json::parse(R"({"items":[{"spec":{"groups":[{"rules":[{"alert":"PenstockClusterSilent"}]}]}}]})");
  }

  // Returns the names of the items that are in this state after a merge patch of the spec.
  std::string items_in(State state, const char* patch = "{}") const {
    Inputs patched = inputs;
    patched.cluster["spec"].merge_patch(Json::parse(patch));
    const auto items = check_items(patched);
    if (!items) return items.error().what();
    std::string names;
    for (const CheckedItem& item : *items) {
      if (item.state == state) names.append(names.empty() ? "" : " ").append(item.name);
    }
    return names;
  }

  int status() const { return checklist_exit_status(check_items(inputs).value()); }

  Inputs inputs;
};

TEST_F(ProductionChecklist, TheExampleLacksNothing) {
  ASSERT_EQ(items_in(State::kMissing), "");
  EXPECT_EQ(status(), 0);
}

TEST_F(ProductionChecklist, FindsWhatIsRemovedFromTheSpec) {
  const std::pair<const char*, const char*> cases[] = {
      {"ready", R"({"suspend":true})"},
      {"brokers replication", R"({"replicas":1,"topicDefaults":null,"allowedNamespaces":null})"},
      {"replication", R"({"topicDefaults":{"minInSyncReplicas":1}})"},
      {"replication", R"({"topicDefaults":{"minInSyncReplicas":3}})"},
      {"separate-nodes", R"({"podTemplate":null})"},
      {"", R"({"rack":null})"},
      {"zone-reads", R"({"config":{"replica.selector.class":"LeaderSelector"}})"},
      {"resources", R"({"resources":null})"},
      {"version", R"({"image":null})"},
      {"version", R"({"image":null,"version":"latest"})"},
      {"", R"({"image":null,"version":"0.5.0"})"},
      {"version", R"({"image":"localhost:5000/penstock"})"},
      {"version", R"({"image":"localhost/penstock:latest"})"},
      {"topic-creation", R"({"config":null})"},
      {"tls", R"({"listeners":[{"name":"tls","port":9094,"authentication":[{"type":"ScramSha512"}]}]})"},
      {"authentication", R"({"portForward":null,"listeners":[{"name":"tls","port":9094,"tls":{}}]})"},
      {"authorization", R"({"authorization":null})"},
      {"deletion-protection", R"({"deletionProtection":null})"},
      {"backups", R"({"backups":null})"},
  };
  for (const auto& [expected, patch] : cases) EXPECT_EQ(items_in(State::kMissing, patch), expected) << patch;
}

TEST_F(ProductionChecklist, FindsASelectorThatNamesAnotherCluster) {
  inputs.cluster["metadata"]["name"] = "renamed";
  EXPECT_EQ(items_in(State::kMissing), "separate-nodes");
}

TEST_F(ProductionChecklist, FindsAnAntiAffinityForAnotherNamespace) {
  inputs.cluster["metadata"]["namespace"] = "kafka";
  Json& rules = inputs.cluster["spec"]["podTemplate"]["spec"]["affinity"]["podAntiAffinity"];
  Json& term = rules["requiredDuringSchedulingIgnoredDuringExecution"].at(0);
  term["namespaces"].push_back("staging");
  EXPECT_EQ(items_in(State::kMissing), "separate-nodes");
  term["namespaces"].push_back("kafka");
  EXPECT_EQ(items_in(State::kMissing), "");
}

TEST_F(ProductionChecklist, NeedsClientZonesThatAreApplied) {
  inputs.cluster["spec"]["clientZones"]["fromPodCIDRs"] = true;
  EXPECT_EQ(items_in(State::kUnknown), "zone-reads");
  inputs.cluster["status"]["clientZones"]["state"] = "NoPodCIDRs";
  EXPECT_EQ(items_in(State::kMissing), "zone-reads");
  inputs.cluster["status"]["clientZones"]["state"] = "Applied";
  EXPECT_EQ(status(), 0);
}

TEST_F(ProductionChecklist, NeedsVolumesThatGrow) {
  inputs.cluster["spec"]["storage"].erase("maxSize");
  EXPECT_EQ(items_in(State::kMissing), "volume-expansion");
}

TEST_F(ProductionChecklist, FindsWhatIsMissingOutsideTheSpec) {
  inputs.cluster["metadata"]["generation"] = 2;
  inputs.cluster["status"]["faultTolerance"]["zones"]["partitionsAtRisk"] = 6;
  (*inputs.storage_classes)["items"][0].erase("allowVolumeExpansion");
  for (const int i : {2, 3}) inputs.cluster["status"]["conditions"][i]["status"] = "False";
  (*inputs.prometheus_rules)["items"].clear();
  EXPECT_EQ(items_in(State::kMissing),
            "ready zones volume-expansion network-policy deletion-protection alerts");
  EXPECT_EQ(status(), 3);
}

TEST_F(ProductionChecklist, WhatCannotBeReadIsUnknown) {
  inputs.cluster["status"].erase("faultTolerance");
  inputs.cluster["status"]["conditions"][1]["status"] = "Unknown";
  inputs.storage_classes = base::fail(base::Errc::kPermissionDenied, "forbidden");
  for (const int i : {3, 2}) inputs.cluster["status"]["conditions"].erase(i);
  inputs.prometheus_rules = base::fail(base::Errc::kNotFound, "no CRD");
  EXPECT_EQ(items_in(State::kUnknown),
            "zones volume-expansion network-policy deletion-protection alerts backups");
  EXPECT_EQ(status(), 1);
}

TEST_F(ProductionChecklist, ThePageHasTheSameItems) {
  std::string page = source_text("docs/operations/production.md");
  RE2::GlobalReplace(&page, R"(`|\[|\]\([^)]*\))", "");
  std::string table = "| Item | What to do |\n|---|---|\n";
  const auto items = check_items(inputs).value();
  for (const CheckedItem& item : items) table += fmt::format("| {} | {} |\n", item.name, item.action);
  EXPECT_TRUE(page.contains(table + "\n")) << table;
}

}  // namespace
}  // namespace penstock::cli::checklist::checklist_test
