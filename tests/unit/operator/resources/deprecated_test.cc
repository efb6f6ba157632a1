#include "operator/resources/cluster/deprecated.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

namespace penstock::resources::deprecated_test {
namespace {

std::string told(const char* spec) {
  Json cluster;
  cluster["spec"] = Json::parse(spec);
  return describe_deprecated(cluster);
}

TEST(Deprecated, FieldsAreNamedWithWhatTakesTheirPlace) {
  EXPECT_EQ(told(R"({"image":"r/p:1","podTemplate":{"spec":{}},"resources":{}})"), "");
  EXPECT_EQ(told(R"({"podTemplate":{"resources":{}}})"),
            "spec.podTemplate.resources is deprecated: use spec.resources");
  EXPECT_EQ(told(R"({"image":{"reference":"r/p:1","pullPolicy":"Never"}})"),
            "spec.image.reference is deprecated: use spec.image with a string value; spec.image.pullPolicy "
            "is deprecated: use imagePullPolicy on the container named broker in spec.podTemplate.spec");
  EXPECT_EQ(describe_deprecated(Json()), "");
}

}  // namespace
}  // namespace penstock::resources::deprecated_test
