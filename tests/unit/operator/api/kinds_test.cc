#include "operator/api/kinds.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "operator/resources/schema/crds.h"

namespace penstock::api::kinds_test {
namespace {

TEST(Kinds, TheTableHasExactlyTheCrds) {
  EXPECT_EQ(resource_kinds().size(), resources::embedded_crds().size());
  for (const kube::Json& crd : resources::embedded_crds()) {
    const ResourceKind* row = find_kind(kube::text_at(crd, "/spec/names/kind"));
    ASSERT_NE(row, nullptr) << kube::name_of(crd);
    EXPECT_EQ(row->kind.plural, kube::text_at(crd, "/spec/names/plural"));
    EXPECT_EQ(row->kind.group, kube::text_at(crd, "/spec/group"));
  }
}

TEST(Kinds, EveryDependentKindRefersToACluster) {
  for (const ResourceKind& row : dependent_kinds()) {
    const kube::Json& schema = resources::schema_of(row.kind.kind);
    EXPECT_TRUE(kube::object_at(schema, "/properties/spec/properties").contains("clusterRef") ||
                kube::object_at(schema, "/properties/status/properties").contains("clusterName"))
        << row.kind.kind;
  }
}

void add_leaves(const kube::Json& schema, const std::string& path, std::vector<std::string>& leaves) {
  if (schema.contains("items")) return add_leaves(schema["items"], path, leaves);
  if (!schema.contains("properties")) return leaves.push_back(path.substr(1));
  for (const auto& field : schema["properties"].items())
    add_leaves(field.value(), path + "/" + field.key(), leaves);
}

TEST(Kinds, EverySpecFieldDeclaresItsEffectOnce) {
  for (const ResourceKind& row : resource_kinds()) {
    std::vector<std::string> undeclared;
    add_leaves(kube::value_at(resources::schema_of(row.kind.kind), "/properties/spec"), "", undeclared);
    for (const FieldEffect& field : row.fields) {
      for (const std::string_view path : base::split(field.paths, ' ')) {
        const auto matches = [path](const std::string& leaf) {
          return path.ends_with("/*") ? leaf.starts_with(path.substr(0, path.size() - 1)) : leaf == path;
        };
        EXPECT_GT(std::erase_if(undeclared, matches), 0U)
            << row.kind.kind << " has no further field " << path;
      }
    }
    EXPECT_EQ(undeclared, std::vector<std::string>())
        << "Add these to operator/api/kinds.cc for " << row.kind.kind;
  }
}

TEST(Kinds, OnlyClustersAndTopicsLeaveEffectsToTheLiveCluster) {
  for (const ResourceKind& row : dependent_kinds()) {
    if (row.kind == kube::kKafkaTopicKind) continue;
    EXPECT_NE(row.deletion, nullptr) << row.kind.kind;
    for (const FieldEffect& field : row.fields)
      EXPECT_TRUE(field.effect == Effect::kNone || field.applies != nullptr) << field.paths;
  }
}

}  // namespace
}  // namespace penstock::api::kinds_test
