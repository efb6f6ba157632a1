#include "operator/resources/desired/console_status.h"

#include <gtest/gtest.h>

#include "tests/unit/operator/world/secure_world.h"

namespace penstock::reconcile::console_status_test {
namespace {

TEST(ConsoleStatus, IsMountedAndKeptCurrentUnlessBalancingIsOff) {
  SecureWorld world(R"({"console":{},"balancing":{"mode":"Off"}})");
  const auto console_object = [&](kube::Kind kind) { return world.kube.find(kind, "kafka", "demo-console"); };
  world.come_to_rest();
  ASSERT_TRUE(console_object(kube::kStatefulSetKind).is_object());
  EXPECT_FALSE(resources::mounts_console_status(console_object(kube::kStatefulSetKind)));
  EXPECT_TRUE(console_object(kube::kConfigMapKind).is_null());
  for (const std::string mode : {"OnScale", "Continuous"}) {
    world.change((R"({"balancing":{"mode":")" + mode + R"("}})").c_str());
    EXPECT_TRUE(resources::mounts_console_status(console_object(kube::kStatefulSetKind)));
    const Json published =
        Json::parse(kube::text_at(console_object(kube::kConfigMapKind), "/data/balancing.json"));
    EXPECT_EQ(published["mode"], mode);
    EXPECT_EQ(published, world.cluster()["status"]["balancing"]);
  }
  EXPECT_EQ(kube::text_at(console_object(kube::kConfigMapKind), "/metadata/ownerReferences/0/kind"),
            "Service");
}

}  // namespace
}  // namespace penstock::reconcile::console_status_test
