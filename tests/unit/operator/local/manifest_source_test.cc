// What a folder of manifests that cannot be seen for a moment does to what was applied from it: nothing.
#include "operator/local/manifest_source.h"

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/aio/asio_reactor.h"
#include "operator/resources/schema/crds.h"
#include "operator/resources/schema/manifest.h"
#include "tests/support/temp_dir.h"

namespace penstock::local::manifest_source_test {
namespace {

constexpr const char* kMap = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n";

class ManifestSourceTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(
        objects_.create(*kinds_.find_resource("namespaces"), "", {{"metadata", {{"name", "default"}}}}, {}));
    source_.apply({{"a.yaml", kMap}});
    ASSERT_TRUE(is_there());
  }
  bool is_there() { return store_.get({"configmaps", "default", "a"}) != nullptr; }

  base::ManualClock clock_;
  base::SeededRandom random_{1};
  Store store_;
  Kinds kinds_;
  Objects objects_{store_, kinds_, clock_, random_};
  aio::BlockingPool pool_{1};
  aio::AsioReactor reactor_{clock_, pool_};
  ManifestSource source_{reactor_, objects_, ""};
};

TEST_F(ManifestSourceTest, WhatIsEmptyIsNoWish) {
  source_.apply({});
  EXPECT_TRUE(is_there());
  // An editor truncates it, and then writes.
  source_.apply({{"a.yaml", ""}});
  EXPECT_TRUE(is_there());
  EXPECT_EQ(source_.problems().size(), 1u);
  source_.apply({{"b.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: b}\n"}});
  EXPECT_FALSE(is_there());
}

TEST_F(ManifestSourceTest, DefaultStorageReplacesNoOther) {
  std::vector<ObjectPtr> definitions;
  for (const Json& crd : resources::embedded_crds()) definitions.push_back(std::make_shared<const Json>(crd));
  kinds_.refresh(definitions);
  const auto cluster = [](const std::string& name, const std::string& more = "") {
    return "apiVersion: penstock.dev/v1alpha1\nkind: KafkaCluster\nmetadata: {name: " + name +
           "}\nspec: {storage: {size: 1Gi}" + more + "}\n";
  };
  const auto storage_of = [this](const char* name) {
    const std::string resource = kinds_.find_kind("penstock.dev/v1alpha1", "KafkaCluster")->resource();
    return value_at(*store_.get({resource, "default", name}), "/spec/objectStorage");
  };
  const ManifestSource::Files files = {
      {"a.yaml", cluster("plain")},
      {"b.yaml", cluster("patched")},
      {"c.yaml", cluster("own", ", objectStorage: {bucket: own, region: r, podIdentity: true}")}};
  source_.apply(files);
  EXPECT_TRUE(storage_of("plain").is_null());
  WriteOptions by_hand;
  by_hand.manager = "kubectl";
  ASSERT_TRUE(objects_.apply(
      *kinds_.find_kind("penstock.dev/v1alpha1", "KafkaCluster"), "default", "patched",
      Json::parse(R"({"spec":{"objectStorage":{"bucket":"set","region":"r","podIdentity":true}}})"),
      by_hand));

  ManifestSource quickstart(reactor_, objects_, "", true);
  for (int i = 0; i < 2; ++i) {
    quickstart.apply(files);
    EXPECT_EQ(quickstart.problems(), std::vector<std::string>());
    EXPECT_TRUE(storage_of("plain").contains("directory"));
    EXPECT_EQ(storage_of("patched")["bucket"], "set");
    EXPECT_EQ(storage_of("own")["bucket"], "own");
  }
}

TEST_F(ManifestSourceTest, ABrokenFileChangesAndDeletesNothing) {
  const ObjectPtr before = store_.get({"configmaps", "default", "a"});
  const std::string changed = std::string(kMap) + "data: {a: b}\n";
  const std::string other = "apiVersion: v1\nkind: ConfigMap\nmetadata: ";
  for (const std::string& text : {
           changed + "x: \"open\n---\n" + other + "{name: b}\n",
           changed + other + "{name: b}\n",  // The separator is missing.
           changed + "---\n" + kMap,
           changed + "---\n" + other + "{name: Not_A_Name}\n",
           changed + "---\n" + other + "{name: b, namespace: missing}\n",
           changed + "---\n" + other + "{name: b, annotations: text}\n",
           changed + "---\n" + other + "{name: b, finalizers: 1}\n",
           changed + "---\n" + other + "\n",
           std::string(R"({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "b"}},)"),
           std::string("apiVersion: v1\nkind: List\nitems:\n"),
       }) {
    source_.apply({{"a.yaml", text}});
    EXPECT_EQ(source_.problems().size(), 1u) << text;
    EXPECT_EQ(store_.get({"configmaps", "default", "a"}), before) << text;
    EXPECT_FALSE(store_.get({"configmaps", "default", "b"})) << text;
  }
}

TEST_F(ManifestSourceTest, AFileMayCreateTheNamespaceOfItsObjects) {
  source_.apply({{"a.yaml",
                  "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n---\n"
                  "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: b, namespace: shop}\n"}});
  EXPECT_EQ(source_.problems(), std::vector<std::string>());
  EXPECT_TRUE(store_.get({"configmaps", "shop", "b"}));
  EXPECT_FALSE(store_.get({"configmaps", "default", "b"}));
}

TEST_F(ManifestSourceTest, WhatWasAppliedFromAnotherFolderStays) {
  const Json meta = {{"name", "theirs"}, {"annotations", {{"penstock.dev/applied-from", "/srv/topics"}}}};
  ASSERT_TRUE(objects_.create(*kinds_.find_resource("configmaps"), "default", {{"metadata", meta}}, {}));
  source_.apply({{"a.yaml", kMap}});
  EXPECT_TRUE(store_.get({"configmaps", "default", "theirs"}));
}

// For `penstock status`.
TEST_F(ManifestSourceTest, WhatIsWrongIsInTheApiAsLongAsItIs) {
  const auto told = [this] {
    const ObjectPtr map = store_.get({"configmaps", "default", resources::kProblemsName});
    return map ? text_at(*map, "/data/problems") : "";
  };
  EXPECT_EQ(told(), "");
  source_.apply({{"a.yaml", std::string(kMap) + "---\napiVersion: v1\nkind: Typo\nmetadata: {name: b}\n"}});
  EXPECT_TRUE(told().starts_with("a.yaml: document 2, ")) << told();
  EXPECT_TRUE(told().ends_with("no matches for kind Typo in version v1\n")) << told();
  source_.apply({{"a.yaml", kMap}});
  EXPECT_FALSE(store_.get({"configmaps", "default", resources::kProblemsName}));
  EXPECT_TRUE(is_there());
}

TEST_F(ManifestSourceTest, AFolderThatCannotBeReadAsAWholeIsAProblem) {
  const penstock::testing::TempDir dir;
  const std::filesystem::path path = std::filesystem::path(dir.path()) / "manifests";
  const auto look = [&path](const std::string& before) {
    return ManifestSource::look_at(path.string(), before);
  };
  const auto missing = look("");
  EXPECT_TRUE(missing.problem.ends_with("manifests does not exist"));
  EXPECT_FALSE(missing.files);
  EXPECT_EQ(look(missing.fingerprint).fingerprint, missing.fingerprint);
  std::filesystem::create_directory(path);
  EXPECT_TRUE(look("").problem.ends_with("manifests contains no manifest files"));
  std::ofstream(path / "a.yaml") << kMap;
  const auto whole = look(missing.fingerprint);
  EXPECT_EQ(whole.problem, "");
  ASSERT_TRUE(whole.files);
  EXPECT_EQ(*whole.files, (ManifestSource::Files{{"a.yaml", kMap}}));
  EXPECT_FALSE(look(whole.fingerprint).files);
  std::filesystem::create_symlink("nowhere", path / "b.yaml");
  EXPECT_TRUE(look("").problem.ends_with("b.yaml cannot be read"));
  std::filesystem::remove(path / "b.yaml");
  for (std::size_t i = 0; i < ManifestSource::kFilesMax; ++i)
    std::ofstream(path / (std::to_string(i) + ".json")) << "{}";
  EXPECT_TRUE(look("").problem.ends_with("manifests has more than 1000 manifest files"));
}

}  // namespace
}  // namespace penstock::local::manifest_source_test
