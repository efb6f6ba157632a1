#include "operator/kube/object/object.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/kube/object/conditions.h"
#include "operator/kube/object/rfc3339.h"

namespace penstock::kube::object_test {
namespace {

TEST(Object, WhatIsMissingOrOfAnotherTypeReadsAsNothing) {
  const Json pod = Json::parse(R"({"metadata":{"name":"a","labels":{"x.dev/y":"z"},"annotations":[]},
      "status":{"count":3,"on":true,"rows":[{"state":"up"}]}})");
  EXPECT_EQ(name_of(pod), "a");
  EXPECT_EQ(label_of(pod, "x.dev/y"), "z");
  EXPECT_EQ(annotation_of(pod, "x.dev/y"), "");
  EXPECT_EQ(text_at(pod, "/status/rows/0/state"), "up");
  EXPECT_EQ(text_at(pod, "/status/rows/1/state", "down"), "down");
  EXPECT_EQ(text_at(pod, "/status/count", "none"), "none");
  EXPECT_EQ(number_at(pod, "/status/count", 0), 3);
  EXPECT_EQ(int_at(pod, "/status/on"), std::nullopt);
  EXPECT_TRUE(flag_at(pod, "/status/on"));
  EXPECT_TRUE(value_at(pod, "/status/rows/x").is_null());
  EXPECT_TRUE(object_at(pod, "/status/count").is_object());
  EXPECT_TRUE(list_at(pod, "/status").empty());
  for (const Json& odd : {Json(), Json(1), Json::array({1}), Json{{"metadata", "x"}}}) {
    EXPECT_EQ(read_meta(odd).key(), "/");
    EXPECT_FALSE(is_being_deleted(odd));
  }
}

TEST(Conditions, TransitionTimeMovesOnlyWithTheStatus) {
  Json conditions;
  set_condition(conditions, {"Ready", "False", "Creating", "one"}, 1, "2026-01-01T00:00:00Z");
  set_condition(conditions, {"Ready", "False", "Waiting", "two"}, 2, "2026-01-02T00:00:00Z");
  EXPECT_EQ(conditions[0]["lastTransitionTime"], "2026-01-01T00:00:00Z");
  EXPECT_EQ(conditions[0]["reason"], "Waiting");
  EXPECT_EQ(conditions[0]["observedGeneration"], 2);
  set_condition(conditions, {"Ready", "True", "Ready", ""}, 2, "2026-01-03T00:00:00Z");
  EXPECT_EQ(conditions[0]["lastTransitionTime"], "2026-01-03T00:00:00Z");
  ASSERT_EQ(conditions.size(), 1u);
  Json object = {{"metadata", {{"generation", 2}}}, {"status", {{"conditions", conditions}}}};
  EXPECT_TRUE(is_condition_true(object, "Ready"));
  object["metadata"]["generation"] = 3;
  EXPECT_FALSE(is_condition_true(object, "Ready"));
}

TEST(Conditions, HaveNoMoreTextThanAnApiServerTakes) {
  Json conditions;
  // Two bytes each, and one before them: the last would be cut in half.
  std::string text = "x";
  for (int i = 0; i < 20'000; ++i) text += "\u00e4";
  set_condition(conditions, {"Ready", "False", "InvalidSpec", text}, 1, "2026-01-01T00:00:00Z");
  EXPECT_EQ(conditions[0]["message"], text.substr(0, kConditionMessageMax - 1));
  EXPECT_EQ(up_to("short", 5), "short");
}

TEST(Rfc3339, IsWrittenAndReadBack) {
  EXPECT_EQ(rfc3339(1'700'000'000'123), "2023-11-14T22:13:20Z");
  EXPECT_EQ(rfc3339_micro(1'700'000'000'123), "2023-11-14T22:13:20.123000Z");
  EXPECT_EQ(parse_rfc3339("2023-11-14T22:13:20.123000Z"), 1'700'000'000'000);
  // As kubectl writes it where the clock is not UTC.
  EXPECT_EQ(parse_rfc3339("2023-11-15T00:13:20+02:00"), 1'700'000'000'000);
  EXPECT_EQ(parse_rfc3339("2023-11-14T17:43:20.5-04:30"), 1'700'000'000'000);
  EXPECT_EQ(parse_rfc3339("yesterday"), std::nullopt);
}

}  // namespace
}  // namespace penstock::kube::object_test
