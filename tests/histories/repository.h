// A Git repository of resources, and the tool that applies and prunes them.
#pragma once

#include <functional>

#include "tests/histories/model_kafka.h"

namespace penstock::histories {

using Words = std::vector<std::string>;

inline constexpr const char* kClusterKey = "KafkaCluster/demo";

// Returns "KIND/NAME", which identifies a resource in the repository and in the steps of a history.
std::string key_of(const Json& resource);
std::vector<Json> live_resources(const World& world);

class Repository {
 public:
  // `on_delete` gets each resource before the tool deletes it.
  Repository(World& world, std::function<void(const Json&)> on_delete);

  // Returns false if the step is no commit. docs/internals/histories.md lists the steps.
  bool commit(const Words& step);
  // Takes back an edit that the API server rejects, as its author would.
  void sync();
  // Deletes the resources whose keys start with `prefix`, and leaves them in the repository.
  void delete_live(const std::string& prefix);

  const std::map<std::string, Json>& specs() const { return specs_; }

 private:
  bool declare(const Words& step);
  void apply(kube::Kind kind, const std::string& name, Json& spec);
  void erase(const Json& resource);

  World& world_;
  std::function<void(const Json&)> on_delete_;
  std::map<std::string, Json> specs_;
  std::vector<std::map<std::string, Json>> earlier_;
};

}  // namespace penstock::histories
