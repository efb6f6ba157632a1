#include "kafka/revocation.h"

#include <gtest/gtest.h>

namespace penstock::kafka {
namespace {

// Clusters store these names, so they must not change.
TEST(Revocation, HasAStableForm) {
  const Revocation revocation{.subject = "CN=api", .time_s = 1'800'000'000, .cause = "deleted"};
  EXPECT_EQ(Revocation::acl_principal(revocation.subject), "Revoked:CN=api");
  EXPECT_EQ(revocation.acl_resource_name(), "penstock.revocation/1800000000/deleted");
  EXPECT_EQ(Revocation::from_acl("Revoked:CN=api", revocation.acl_resource_name()), revocation);
}

TEST(Revocation, IgnoresOtherAcls) {
  EXPECT_FALSE(Revocation::from_acl("User:api", "penstock.revocation/1800000000/deleted"));
  for (const std::string time : {"", "0", "-1", "+1", "01", "1x", "253402300800", "99999999999999999999"})
    EXPECT_FALSE(Revocation::from_acl("Revoked:api", "penstock.revocation/" + time + "/deleted")) << time;
  for (const char* name : {"", "*", "penstock.revocation/1", "other/1/deleted", "penstock.revocation/1/a/b"})
    EXPECT_FALSE(Revocation::from_acl("Revoked:api", name)) << name;
}

}  // namespace
}  // namespace penstock::kafka
