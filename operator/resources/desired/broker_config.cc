#include "operator/resources/desired/broker_config.h"

#include <nlohmann/json.hpp>

#include "operator/resources/desired/build_json.h"

namespace penstock::resources {
namespace {

constexpr const char* kPropertiesFile = "server.properties";
constexpr const char* kLiveFile = "live.json";

std::map<std::string, std::string> read_live(const std::string& text) {
  const auto live = kube::parse_json(text);
  return live && live->is_object() ? kube::text_map(*live) : std::map<std::string, std::string>();
}

}  // namespace

Json build_config_map(const KafkaCluster& cluster, const BrokerConfig& config) {
  Json data = {{kPropertiesFile, config.properties}};
  std::string content = config.properties;
  if (const std::string live = live_config_text(config); !live.empty()) {
    data[kLiveFile] = live;
    content += live;
  }
  Json object = object_of(cluster, "v1", "ConfigMap",
                          cluster.meta.name + "-config-" + content_hash(content).substr(0, 10), "config");
  object["data"] = std::move(data);
  object["immutable"] = true;
  return sealed(std::move(object));
}

BrokerConfig read_broker_config(const Json& config_map) {
  const Json& data = kube::value_at(config_map, "/data");
  return {kube::member_text(data, kPropertiesFile), read_live(kube::member_text(data, kLiveFile))};
}

std::string live_config_text(const BrokerConfig& config) {
  return config.live.empty() ? std::string() : Json(config.live).dump();
}

std::map<std::string, std::string> live_config_of(const Json& claim) {
  return read_live(kube::annotation_of(claim, kLiveConfigAnnotation));
}

}  // namespace penstock::resources
