// Every manifest that people are told to apply becomes what it says.
#include <filesystem>
#include <fstream>
#include <iterator>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/resources/schema/manifest.h"
#include "operator/resources/schema/validation.h"
#include "tests/support/source_dir.h"
#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::examples_test {
namespace {

std::vector<resources::ManifestDocument> read(const std::filesystem::path& path) {
  std::ifstream file(path);
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  auto documents = resources::parse_manifest(text);
  EXPECT_TRUE(documents) << path << ": " << documents.error().what();
  return documents ? std::move(*documents) : std::vector<resources::ManifestDocument>();
}

// Applies them from the last to the first: the order is not to matter.
void apply_all(World& world, const std::vector<resources::ManifestDocument>& documents) {
  for (auto document = documents.rbegin(); document != documents.rend(); ++document) {
    Json object = *document->object;
    EXPECT_EQ(resources::join(resources::validate(object)), "") << object;
    object["metadata"]["namespace"] = "kafka";
    const bool is_cluster = object["kind"] == "KafkaCluster";
    world.kube.put(is_cluster ? kube::kKafkaClusterKind : kube::kKafkaTopicKind, object);
    world.pass();
  }
  world.settle();
}

TEST(Examples, AreReadyInWhateverOrderTheyAreApplied) {
  const std::filesystem::path manifests = testing::source_dir() / "manifests";
  int topics = 0;
  for (const char* name : {"examples/gitops/flux/kafka/kafka.yaml", "quickstart.yaml", "examples"}) {
    std::vector<resources::ManifestDocument> documents;
    if (std::filesystem::is_directory(manifests / name)) {
      for (const auto& entry : std::filesystem::directory_iterator(manifests / name)) {
        if (entry.path().extension() != ".yaml") continue;
        for (auto& document : read(entry.path())) documents.push_back(std::move(document));
      }
    } else {
      documents = read(manifests / name);
    }
    World world;
    apply_all(world, documents);
    EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready")) << name;
    for (const Json& topic : world.kube.all(kube::kKafkaTopicKind)) {
      EXPECT_TRUE(kube::is_condition_true(topic, "Ready")) << name << topic;
      ++topics;
    }
  }
  EXPECT_EQ(topics, 3);
}

}  // namespace
}  // namespace penstock::reconcile::examples_test
