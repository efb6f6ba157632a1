#include "tests/histories/repository.h"

#include <utility>

#include "operator/api/kinds.h"
#include "operator/resources/schema/validation.h"

namespace penstock::histories {

std::string key_of(const Json& resource) {
  return kube::text_at(resource, "/kind") + "/" + kube::name_of(resource);
}

std::vector<Json> live_resources(const World& world) {
  std::vector<Json> resources;
  for (const api::ResourceKind& row : api::resource_kinds()) {
    for (const Json& resource : world.kube.view(row.kind)) {
      // The operator labels the KafkaBackups that it creates.
      if (kube::label_of(resource, resources::kClusterLabel).empty()) resources.push_back(resource);
    }
  }
  return resources;
}

Repository::Repository(World& world, std::function<void(const Json&)> on_delete)
    : world_(world), on_delete_(std::move(on_delete)) {}

bool Repository::declare(const Words& step) {
  const std::string& verb = step.front();
  const auto add = [&](const std::string& kind, Json spec) {
    spec["clusterRef"]["name"] = "demo";
    specs_[kind + "/" + step.at(1)] = std::move(spec);
  };
  if (verb == "cluster") {
    specs_[kClusterKey] = Json::parse(R"({"replicas":1,"storage":{"size":"1Gi"},"objectStorage":
        {"bucket":"bucket","region":"eu-west-1","credentialsSecretRef":{"name":"s3"}}})");
    specs_[kClusterKey]["undeleteWindow"] = step.at(1);
  } else if (verb == "topic") {
    add("KafkaTopic", {{"topicName", step.at(1)},
                       {"partitions", std::stoi(step.at(2))},
                       {"deletionPolicy", step.at(3)},
                       {"minInSyncReplicas", 1}});
  } else if (verb == "user") {
    add("KafkaUser", {{"userName", step.at(1)},
                      {"authentication", {{"type", "External"}}},
                      {"quotas", {{"requestPercentage", std::stoi(step.at(2))}}}});
  } else if (verb == "backup") {
    add("KafkaBackup", {{"deletionPolicy", step.at(2)}});
  } else if (verb == "restore") {
    const Json topic = {{"name", step.at(3)}, {"as", step.at(4)}};
    add("KafkaRestore", {{"backup", step.at(2)},
                         {"topics", Json::array({topic})},
                         {"suspendRetention", step.at(5) == "Hold"}});
  } else if (verb == "mirror") {
    add("KafkaMirror", {{"source", {{"bootstrapServers", "source:9092"}}}});
  } else if (verb == "connect") {
    Json spec = {{"image", "connect:1"}};
    if (step.at(2) == "shared") spec["groupId"] = "shared";
    add("KafkaConnect", std::move(spec));
  } else if (verb == "connector") {
    specs_["KafkaConnector/" + step.at(1)] = {{"connectRef", {{"name", step.at(2)}}},
                                              {"connectorName", step.at(1)},
                                              {"class", "Source"},
                                              {"state", step.at(3)},
                                              {"autoRestart", {{"enabled", false}}}};
  } else {
    return false;
  }
  return true;
}

bool Repository::commit(const Words& step) {
  const std::string& verb = step.front();
  auto before = specs_;
  if (verb == "revert") {
    specs_ = earlier_.at(earlier_.size() - std::min(earlier_.size(), std::stoul(step.at(1))));
  } else if (verb == "prune") {
    std::erase_if(specs_,
                  [&](const auto& entry) { return step.at(1) == "all" || entry.first == step.at(1); });
  } else if (verb == "rename") {
    specs_[step.at(2)] = before.at(step.at(1));
    specs_.erase(step.at(1));
  } else if (verb == "edit") {
    Json& spec = specs_.at(step.at(1));
    spec.merge_patch(Json::parse(step.at(2)));
    // The API server cannot reject these while the resource is being recreated, so a review does.
    const bool is_recreated =
        step[1].starts_with("KafkaTopic/") &&
        kube::is_being_deleted(world_.topic(step[1].substr(step[1].find('/') + 1).c_str()));
    if (is_recreated && (spec["topicName"] != before.at(step[1])["topicName"] ||
                         spec.value("minInSyncReplicas", 0) > spec.value("replicationFactor", INT32_MAX)))
      specs_ = before;
  } else if (!declare(step)) {
    return false;
  }
  earlier_.push_back(std::move(before));
  return true;
}

void Repository::apply(kube::Kind kind, const std::string& name, Json& spec) {
  const Json live = world_.kube.find(kind, "kafka", name);
  if (kube::is_being_deleted(live) || kube::value_at(live, "/spec") == spec) return;
  Json resource = live;
  if (live.is_null())
    resource = {{"apiVersion", kind.api_version()},
                {"kind", kind.kind},
                {"metadata", {{"name", name}, {"namespace", "kafka"}}}};
  resource["spec"] = spec;
  // An API server cannot look into spec.config.
  Json admitted = resource;
  admitted["spec"].erase("config");
  if (resources::validate(admitted, live.is_null() ? nullptr : &live).empty()) {
    world_.kube.put(kind, std::move(resource));
  } else {
    spec = live.at("spec");
  }
}

void Repository::erase(const Json& resource) {
  if (kube::is_being_deleted(resource)) return;
  on_delete_(resource);
  world_.kube.erase(api::find_kind(kube::text_at(resource, "/kind"))->kind, "kafka", kube::name_of(resource));
}

void Repository::sync() {
  for (auto& [key, spec] : specs_) {
    const std::size_t slash = key.find('/');
    apply(api::find_kind(key.substr(0, slash))->kind, key.substr(slash + 1), spec);
  }
  for (const Json& resource : live_resources(world_)) {
    if (!specs_.contains(key_of(resource))) erase(resource);
  }
}

void Repository::delete_live(const std::string& prefix) {
  for (const Json& resource : live_resources(world_)) {
    if (key_of(resource).starts_with(prefix)) erase(resource);
  }
}

}  // namespace penstock::histories
