// Helpers that import YAML text and query the result.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "cli/import/strimzi/strimzi.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::test {

using Json = nlohmann::json;

inline Json yaml(const std::string& text) {
  auto json = resources::yaml_to_json("value: " + text);
  EXPECT_TRUE(json) << text;
  return json ? (*json)["value"] : Json();
}

inline std::string member(const std::string& kind, const std::string& name, const std::string& spec,
                          const std::string& metadata = "namespace: kafka") {
  return "---\napiVersion: kafka.strimzi.io/v1\nkind: " + kind + "\nmetadata: {name: " + name +
         ", labels: {strimzi.io/cluster: old}, " + metadata + "}\nspec: {" + spec + "}\n";
}

inline const std::string kClaim = "storage: {type: persistent-claim, size: 5Gi}";
inline const std::string kPlain = "listeners: [{name: plain, port: 9092, type: internal, tls: false}]";

inline std::string pool(const std::string& name, const std::string& roles, int replicas,
                        const std::string& rest = kClaim) {
  return member("KafkaNodePool", name,
                "roles: [" + roles + "], replicas: " + std::to_string(replicas) + ", " + rest);
}

// `settings` go into spec.kafka, and `rest` into spec.
inline std::string kafka(const std::string& settings = kPlain,
                         const std::string& rest = "entityOperator: {userOperator: {}}") {
  return "---\napiVersion: kafka.strimzi.io/v1\nkind: Kafka\nmetadata: {name: old, namespace: kafka}\nspec: "
         "{kafka: {" +
         settings + "}, " + rest + "}\n";
}

inline std::string cluster(const std::string& settings = kPlain,
                           const std::string& rest = "entityOperator: {userOperator: {}}") {
  return kafka(settings, rest) + pool("nodes", "broker, controller", 3);
}

class Imported {
 public:
  explicit Imported(const std::string& text, const ImportOptions& options = {.new_name = "new"}) {
    std::vector<Input> inputs;
    std::vector<Finding> findings;
    const auto read = strimzi::read_manifests("in.yaml", text, inputs, findings);
    EXPECT_TRUE(read) << read.error().what() << "\n" << text;
    result = strimzi::translate(inputs, options, findings);
  }
  explicit Imported(Translation translation) : result(std::move(translation)) {}

  int status() const { return exit_status(result.findings); }
  std::string report() const { return findings_text(result.findings); }

  // Returns a field of the first resource of the kind, or null.
  Json at(const std::string& kind, const std::string& path) const {
    for (const Json& resource : result.resources) {
      if (resource["kind"] == kind) return kube::value_at(resource, path);
    }
    ADD_FAILURE() << "The result has no " << kind << ":\n" << report();
    return {};
  }
  Json spec(const std::string& path = "") const { return at("KafkaCluster", "/spec" + path); }

  ::testing::AssertionResult has(Severity severity, const std::string& path) const {
    const auto matches = [&](const Finding& one) { return one.severity == severity && one.path == path; };
    if (std::ranges::any_of(result.findings, matches)) return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << report();
  }

  Translation result;
};

}  // namespace penstock::importer::test
