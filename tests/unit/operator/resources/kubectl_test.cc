// What kubectl and GitOps tools need of the resource definitions, beyond their schemas.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/resources/schema/crds.h"
#include "operator/resources/schema/schema.h"

namespace penstock::resources::kubectl_test {
namespace {

const Json& crd_of(const std::string& kind) {
  for (const Json& crd : embedded_crds())
    if (crd["spec"]["names"]["kind"] == kind) return crd;
  throw std::out_of_range(kind);
}
const Json& version_of(const std::string& kind) { return crd_of(kind)["spec"]["versions"][0]; }

// Whether the schema has the field of a path such as ".status.replicas". Metadata is not ours to describe.
bool has_field(const std::string& kind, std::string path) {
  if (path.starts_with(".metadata.")) return true;
  Json schema = schema_of(kind);
  while (!path.empty()) {
    const std::size_t end = std::min(path.find_first_of(".[", 1), path.size());
    const std::string name = path.substr(1, end - 1);
    if (!schema["properties"].contains(name)) return false;
    schema = Json(schema["properties"][name]);
    // "[?(@.type==...)].status" is about the items.
    const std::size_t bracket = path.find(']', end);
    const bool is_list = end < path.size() && path[end] == '[';
    if (is_list) schema = Json(schema["items"]);
    path = path.substr(is_list ? bracket + 1 : end);
  }
  return true;
}

std::vector<std::string> columns(const std::string& kind, bool is_wide) {
  std::vector<std::string> names;
  for (const Json& column : version_of(kind)["additionalPrinterColumns"]) {
    EXPECT_TRUE(has_field(kind, column["jsonPath"])) << column["jsonPath"];
    if (is_wide || column.value("priority", 0) == 0) names.push_back(column["name"]);
  }
  return names;
}

TEST(Kubectl, PrintsWhatCounts) {
  using Names = std::vector<std::string>;
  EXPECT_EQ(columns("KafkaCluster", false),
            (Names{"Ready", "Brokers", "Desired", "Version", "Status", "UnderMinISR", "Balancing", "Age"}));
  const Names wide = columns("KafkaCluster", true);
  for (const char* name :
       {"MovesLeft", "Progress", "UnderReplicated", "Controller", "Bootstrap", "ClusterID"})
    EXPECT_TRUE(std::ranges::count(wide, name) == 1) << name;
  EXPECT_EQ(columns("KafkaTopic", false),
            (Names{"Cluster", "Partitions", "RF", "Ready", "Status", "Age", "Progress"}));
  EXPECT_FALSE(has_field("KafkaTopic", ".status.no"));
}

TEST(Kubectl, ScalesByFieldsThatAreThere) {
  const Json& scale = version_of("KafkaCluster")["subresources"]["scale"];
  for (const char* path : {"specReplicasPath", "statusReplicasPath", "labelSelectorPath"})
    EXPECT_TRUE(has_field("KafkaCluster", scale[path])) << path;
}

// With Strimzi beside it, or Koperator, whose kinds have some of the same names.
TEST(Kubectl, ShortNamesAreNobodyElses) {
  std::set<std::string> taken = {"all", "cm", "cs", "crd", "cronjobs", "csr", "deploy", "ds", "ep", "ev",
                                 "hpa", "ing", "limits", "netpol", "no", "ns", "pc", "pdb", "po", "pv", "pvc",
                                 "quota", "rc", "rs", "sa", "sc", "sts", "svc",
                                 // Strimzi's.
                                 "strimzi", "k", "kt", "ku", "kr", "knp", "kb", "kc", "kctr", "kmm2", "sps"};
  for (const Json& crd : embedded_crds()) {
    const Json& names = crd["spec"]["names"];
    EXPECT_EQ(names["categories"], Json::array({"penstock"}));
    EXPECT_FALSE(names["shortNames"].empty());
    for (const Json& name : names["shortNames"]) EXPECT_TRUE(taken.insert(name).second) << name;
    EXPECT_TRUE(crd["metadata"]["name"].get<std::string>().ends_with(".penstock.dev"));
  }
}

// An API server leaves out what says nothing. A GitOps tool that finds it in the manifest would apply it for
// ever.
void expect_kept(const Json& json, const std::string& path) {
  // Kept as they are, a minimum of 0 too, and the one object that is empty and says something.
  if (path.ends_with("/default") || path.ends_with("/subresources/status") || path.ends_with("/served") ||
      path.ends_with("/minimum") || path.find("/enum/") != std::string::npos)
    return;
  const bool is_nothing =
      json.is_null() || json == false || json == 0 || json == "" || (json.is_structured() && json.empty());
  EXPECT_FALSE(is_nothing) << path << ": " << json;
  if (!json.is_structured()) return;
  for (const auto& [name, value] : json.items()) expect_kept(value, path + "/" + name);
}

TEST(GitOps, DefinitionsHaveNothingThatAnApiServerLeavesOut) {
  for (const Json& crd : embedded_crds()) expect_kept(crd, "");
}

}  // namespace
}  // namespace penstock::resources::kubectl_test
