#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/kube/cache.h"
#include "operator/kube/watch_lines.h"

namespace penstock::kube::kube_test {
namespace {

Json object(const char* name, const char* uid, const char* version) {
  return {{"metadata", {{"namespace", "ns"}, {"name", name}, {"uid", uid}, {"resourceVersion", version}}}};
}

TEST(Kind, HasTheApiServersPaths) {
  EXPECT_EQ(kPodKind.path("ns", "a"), "/api/v1/namespaces/ns/pods/a");
  EXPECT_EQ(kPodKind.path(""), "/api/v1/pods");
  EXPECT_EQ(kKafkaTopicKind.path("ns", "t", "status"),
            "/apis/penstock.dev/v1alpha1/namespaces/ns/kafkatopics/t/status");
}

TEST(WatchLines, GivesTheSameEventsHoweverTheStreamIsCut) {
  const std::string stream = R"({"type":"ADDED","object":{"a":1}})"
                             "\r\n\n"
                             R"({"type":"MODIFIED","object":{"a":"é"}})"
                             "\n"
                             R"({"type":"NEWER","object":{}})"
                             "\n"
                             R"({"type":"DELETED","object":{"a":3}})"
                             "\n"
                             R"({"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"9"}}})"
                             "\n";
  std::string whole;
  for (std::size_t size = stream.size(); size > 0; --size) {
    std::string seen;
    WatchLines lines([&](WatchEventType type, const Json& value) {
      seen += std::to_string(static_cast<int>(type)) + value.dump() + ";";
    });
    for (std::size_t at = 0; at < stream.size(); at += size)
      lines.feed(std::string_view(stream).substr(at, size));
    EXPECT_FALSE(lines.error());
    if (whole.empty()) whole = seen;
    ASSERT_EQ(seen, whole) << size;
  }
  EXPECT_EQ(whole, R"(0{"a":1};1{"a":"é"};2{"a":3};3{"metadata":{"resourceVersion":"9"}};)");
}

TEST(WatchLines, ReportsExpiryInsideTheStreamAndGarbage) {
  WatchLines expired([](WatchEventType, const Json&) { FAIL(); });
  expired.feed("{\"type\":\"ERROR\",\"object\":{\"code\":410,\"message\":\"too old\"}}\n");
  ASSERT_TRUE(expired.error());
  EXPECT_EQ(expired.error()->code(), base::Errc::kOutOfRange);
  for (const char* bad :
       {"{\n", "[]\n", "{\"type\":1,\"object\":{}}\n", "{\"type\":\"ADDED\"}\n", "\xff\n"}) {
    WatchLines lines([](WatchEventType, const Json&) { FAIL(); });
    lines.feed(bad);
    ASSERT_TRUE(lines.error()) << bad;
    EXPECT_EQ(lines.error()->code(), base::Errc::kCorrupt) << bad;
  }
}

template <typename Cache>
void check_versions(Cache& cache) {
  int changes = 0;
  cache.set_listener([&](const Json&, bool) { ++changes; });
  cache.put(object("a", "u1", "5"));
  cache.put(object("a", "u1", "4"));
  cache.put(object("a", "u1", "5"));
  EXPECT_EQ(changes, 1);
  cache.put(object("a", "u2", "7"));
  cache.remove(object("a", "u1", "6"));
  EXPECT_EQ(cache.find("ns", "a")["metadata"]["uid"], "u2");
  cache.replace(Json::array({object("b", "u3", "8")}));
  EXPECT_TRUE(cache.find("ns", "a").is_null());
  EXPECT_EQ(cache.size(), 1u);
  EXPECT_EQ(changes, 4);
}

TEST(ObjectCache, HearsOnlyOfWhatItKeeps) {
  ObjectCache cache;
  int changes = 0;
  cache.set_listener([&](const Json&, bool) { ++changes; });
  cache.set_trim(
      [](const Json& one) { return Json{{"metadata", one["metadata"]}, {"colour", one["colour"]}}; });
  const auto put = [&](const char* version, const char* colour, int heartbeat) {
    Json one = object("a", "u1", version);
    one["colour"] = colour;
    one["heartbeat"] = heartbeat;
    cache.put(one);
  };
  put("1", "red", 1);
  put("2", "red", 2);
  EXPECT_EQ(changes, 1);
  EXPECT_FALSE(cache.find("ns", "a").contains("heartbeat"));
  put("3", "blue", 3);
  put("2", "green", 4);  // Late.
  EXPECT_EQ(changes, 2);
  EXPECT_EQ(cache.find("ns", "a")["colour"], "blue");
}

template <typename Cache>
void check_namespaces(Cache& cache) {
  Json other = object("a", "u9", "3");
  other["metadata"]["namespace"] = "ns-2";
  other["metadata"]["managedFields"] = Json::array({1, 2});
  cache.put(other);
  cache.put(object("a", "u1", "5"));
  cache.replace(Json::array(), "ns");
  EXPECT_TRUE(cache.find("ns", "a").is_null());
  ASSERT_TRUE(cache.find("ns-2", "a").is_object());
  EXPECT_FALSE(cache.find("ns-2", "a")["metadata"].contains("managedFields"));
  cache.replace(Json::array(), "");
  EXPECT_EQ(cache.size(), 0u);
}

std::string colour_of(const Json& one) { return text_at(one, "/colour") + "/"; }

TEST(Caches, NeverGoBackToAnOlderVersion) {
  ObjectCache objects;
  check_versions(objects);
  PackedCache packed(colour_of);
  check_versions(packed);
}

TEST(Caches, KeepWhatOtherNamespacesHaveAndNoManagedFields) {
  ObjectCache objects;
  check_namespaces(objects);
  PackedCache packed(colour_of);
  check_namespaces(packed);
}

template <typename Cache>
void check_late_answers(Cache& cache) {
  cache.put(object("a", "u1", "5"));
  cache.remove(object("a", "u1", "7"));
  cache.set_told("", "7");
  cache.put_answer(object("a", "u1", "6"));
  EXPECT_EQ(cache.size(), 0u);
  cache.put_answer(object("a", "u2", "8"));
  EXPECT_EQ(cache.size(), 1u);
  // About the former one of that name.
  cache.set_told("", "8");
  cache.put_answer(object("a", "u1", "6"));
  EXPECT_EQ(cache.find("ns", "a")["metadata"]["uid"], "u2");
  // Of several namespaces each has a watch of its own.
  cache.set_told("ns", "10");
  cache.put_answer(object("b", "u3", "9"));
  EXPECT_EQ(cache.size(), 1u);
  cache.set_told("ns", "");
  cache.put_answer(object("b", "u3", "9"));
  EXPECT_EQ(cache.size(), 2u);
}

TEST(Caches, TakeNothingBackThatAWatchHasToldToBeGone) {
  ObjectCache objects;
  check_late_answers(objects);
  PackedCache packed(colour_of);
  check_late_answers(packed);
}

TEST(PackedCache, FindsObjectsByAKeyOfTheirsAsItIsNow) {
  const auto object = [](const char* name, const char* colour, int version) {
    return Json{
        {"metadata", {{"name", name}, {"namespace", "a"}, {"resourceVersion", std::to_string(version)}}},
        {"colour", colour}};
  };
  PackedCache cache(colour_of);
  cache.put(object("x", "red", 1));
  cache.put(object("y", "red", 2));
  cache.put(object("z", "reddish", 3));
  EXPECT_EQ(cache.names_with_key("red/"), (std::vector<std::string>{"a/x", "a/y"}));
  EXPECT_EQ(cache.names_with_key("red").size(), 3u);
  cache.put(object("x", "blue", 4));
  cache.put(object("y", "green", 1));  // Older than what is known.
  EXPECT_EQ(cache.names_with_key("red/"), (std::vector<std::string>{"a/y"}));
  EXPECT_EQ(cache.key_of("a/x"), "blue/");
  EXPECT_EQ(cache.key_of("a/w"), "");
  int shown = 0;
  EXPECT_TRUE(cache.any_with_key("red", [&](const Json& one) { return ++shown > 0 && name_of(one) == "y"; }));
  EXPECT_EQ(shown, 1);
  cache.replace(Json::array({object("x", "blue", 4)}));
  EXPECT_FALSE(cache.any_with_key("red", [](const Json&) { return true; }));
  EXPECT_EQ(cache.names_with_key(""), (std::vector<std::string>{"a/x"}));
}

}  // namespace
}  // namespace penstock::kube::kube_test
