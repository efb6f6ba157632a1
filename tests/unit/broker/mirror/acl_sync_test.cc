#include "broker/mirror/acl_sync.h"

#include <gtest/gtest.h>

namespace penstock::mirror::acl_sync_test {

MirrorAcl grant(std::string topic) { return {2, std::move(topic), 3, "User:bob", "*", 3, 3}; }
MirrorAcl denial(std::string topic) { return {2, std::move(topic), 3, "User:bob", "*", 3, 2}; }

// Returns this cluster's ACLs after a sync.
AclSet synced(const AclSet& source, AclSet local, const AclSet& owned, const PromotedTopics& topics) {
  std::vector<AclChange> changes = plan_acl_changes(source, local, owned);
  withhold_acl_changes(changes, owned, topics);
  for (const AclChange& change : changes) {
    for (const MirrorAcl& acl : change.acls)
      change.is_creation ? void(local.insert(acl)) : void(local.erase(acl));
  }
  return local;
}

TEST(AclSelection, KeepsTheDenialsThatLimitACopiedGrant) {
  const Spec spec{.topics = {.include = {"orders"}}};
  EXPECT_EQ(select_acls({grant("*"), denial("secret"), grant("other")}, {}, spec, {"orders"}),
            (AclSet{grant("*"), denial("secret")}));
  EXPECT_EQ(select_acls({grant("orders"), denial("secret")}, {}, spec, {"orders"}), AclSet{grant("orders")});
}

TEST(AclPromotion, KeepsADenialWhileTheGrantThatItLimitsStays) {
  const AclSet both = {grant("*"), denial("secret")};
  EXPECT_EQ(synced({}, both, both, {.requested = {"orders"}}), both);
  EXPECT_EQ(synced({}, both, both, {}), AclSet{});
}

TEST(AclPromotion, CopiesNewGrantsOnlyUntilTheirTopicIsPromoted) {
  const AclSet source = {grant("orders"), grant("audit")};
  EXPECT_EQ(synced(source, {}, {}, {.requested = {"orders"}}), source);
  EXPECT_EQ(synced(source, {}, {grant("orders")}, {.requested = {"orders"}}), AclSet{grant("audit")});
  EXPECT_EQ(synced(source, {}, {}, {.requested = {"orders"}, .promoted = {"orders"}}),
            AclSet{grant("audit")});
}

}  // namespace penstock::mirror::acl_sync_test
