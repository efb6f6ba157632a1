#include "operator/api/kinds.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/resources/crds.h"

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
    EXPECT_TRUE(kube::object_at(schema, "/properties/spec/properties").contains("clusterRef"))
        << row.kind.kind;
  }
}

}  // namespace
}  // namespace penstock::api::kinds_test
