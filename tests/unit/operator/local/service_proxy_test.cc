#include "operator/local/service_proxy.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

namespace penstock::local::service_proxy_test {
namespace {

TEST(ServiceProxy, LocalhostIsWhoseItWasFirst) {
  base::ManualClock clock;
  base::SeededRandom random{1};
  Store store;
  Kinds kinds;
  Objects objects{store, kinds, clock, random};
  ASSERT_TRUE(
      objects.create(*kinds.find_resource("namespaces"), "", {{"metadata", {{"name", "default"}}}}, {}));
  const auto make = [&](const char* name, const char* spec) {
    const Json service = {{"metadata", {{"name", name}}}, {"spec", Json::parse(spec)}};
    ASSERT_TRUE(objects.create(*kinds.find_resource("services"), "default", service, {}));
    clock.advance(base::seconds(2));
  };
  make("headless", R"({"selector":{"app":"a"},"clusterIP":"None","ports":[{"port":9092}]})");
  make("second", R"({"selector":{"app":"a"},"ports":[{"port":9092}]})");
  make("first", R"({"selector":{"app":"b"},"ports":[{"port":9092},{"port":8080}]})");
  const auto owners = localhost_owners(store);
  ASSERT_EQ(owners.size(), 2u);
  EXPECT_EQ(owners.at(9092).name, "second");
  EXPECT_EQ(owners.at(8080).name, "first");
}

}  // namespace
}  // namespace penstock::local::service_proxy_test
