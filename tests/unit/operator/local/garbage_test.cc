#include "operator/local/garbage.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/local/housekeeping.h"

namespace penstock::local::garbage_test {
namespace {

class GarbageTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const char* ns : {"default", "other"})
      ASSERT_TRUE(objects_.create(kind("namespaces"), "", {{"metadata", {{"name", ns}}}}, {}));
    garbage_.start();
  }
  const Kind& kind(const std::string& resource) { return *kinds_.find_resource(resource); }
  ObjectPtr make(const std::string& name, const std::vector<ObjectPtr>& owners = {},
                 const std::string& ns = "default") {
    Json metadata = {{"name", name}};
    for (const ObjectPtr& owner : owners) metadata["ownerReferences"].push_back({{"uid", uid_of(*owner)}});
    const auto made = objects_.create(kind("configmaps"), ns, {{"metadata", metadata}}, {});
    return made ? *made : nullptr;
  }
  void remove(const std::string& name) {
    ASSERT_TRUE(objects_.remove(kind("configmaps"), "default", name, {}));
  }
  bool has(const std::string& name, const std::string& ns = "default") {
    return store_.get({"configmaps", ns, name}) != nullptr;
  }

  base::ManualClock clock_;
  base::SeededRandom random_{1};
  Store store_;
  Kinds kinds_;
  Objects objects_{store_, kinds_, clock_, random_};
  GarbageCollector garbage_{objects_};
};

TEST_F(GarbageTest, DependentsGoWithTheirOwner) {
  const ObjectPtr owner = make("owner");
  make("grandchild", {make("child", {owner})});
  make("other");
  garbage_.collect();
  EXPECT_TRUE(has("child"));
  remove("owner");
  garbage_.collect();
  EXPECT_FALSE(has("child"));
  garbage_.collect();
  EXPECT_FALSE(has("grandchild"));
  EXPECT_TRUE(has("other"));
}

TEST_F(GarbageTest, AnObjectStaysWhileItHasAnOwnerOrNeedsNone) {
  const ObjectPtr first = make("first");
  make("shared", {first, make("second")});
  make("left", {first});
  Json free = *store_.get({"configmaps", "default", "left"});
  free["metadata"].erase("ownerReferences");
  ASSERT_TRUE(objects_.update(kind("configmaps"), "default", "left", free, {}));
  remove("first");
  garbage_.collect();
  EXPECT_TRUE(has("shared"));
  EXPECT_TRUE(has("left"));
  remove("second");
  garbage_.collect();
  EXPECT_FALSE(has("shared"));
}

TEST_F(GarbageTest, ANamespaceTakesAllWithIt) {
  make("a", {}, "other");
  make("b");
  ASSERT_TRUE(objects_.remove(kind("namespaces"), "", "other", {}));
  garbage_.collect();
  EXPECT_FALSE(has("a", "other"));
  EXPECT_TRUE(has("b"));
}

TEST_F(GarbageTest, WhatWasLeftBehindByAnEarlierRunIsFound) {
  const ObjectPtr owner = make("owner");
  make("child", {owner});
  remove("owner");
  GarbageCollector next(objects_);
  next.start();
  next.collect();
  EXPECT_FALSE(has("child"));
}

// Else each further event would be another look at all of them.
TEST_F(GarbageTest, OldEventsLeaveManyAtATime) {
  const auto add = [&](std::size_t i) {
    store_.put({"events", "default", "e" + std::to_string(i)},
               {{"metadata", {{"name", "e" + std::to_string(i)}, {"namespace", "default"}}},
                {"lastTimestamp", std::to_string(100'000 + i)}});
  };
  for (std::size_t i = 0; i < kEventsMax; ++i) add(i);
  trim_events(objects_);
  EXPECT_EQ(store_.list("events", "").size(), kEventsMax);
  add(kEventsMax);
  trim_events(objects_);
  EXPECT_EQ(store_.list("events", "").size(), kEventsMax * 9 / 10);
  EXPECT_FALSE(store_.get({"events", "default", "e0"}));
  EXPECT_TRUE(store_.get({"events", "default", "e" + std::to_string(kEventsMax)}));
}

}  // namespace
}  // namespace penstock::local::garbage_test
