#include "operator/resources/desired/deleted_topic.h"

#include <nlohmann/json.hpp>

#include "operator/kube/object/rfc3339.h"
#include "operator/resources/desired/build_json.h"

namespace penstock::resources {

// Topics may have names that no object can have.
std::string deleted_topic_name(const std::string& cluster_name, const std::string& topic_name) {
  return cluster_name + "-deleted-" + content_hash(topic_name);
}

Json build_deleted_topic(const KafkaCluster& cluster, const DeletedTopic& topic) {
  Json object = object_of(cluster, "v1", "ConfigMap", deleted_topic_name(cluster.meta.name, topic.topic_name),
                          kDeletedTopicComponent);
  object["data"] = {{"topicName", topic.topic_name},          {"topicId", topic.topic_id},
                    {"resourceNamespace", topic.resource_ns}, {"resource", topic.resource},
                    {"resourceUid", topic.resource_uid},      {"deletedAt", kube::rfc3339(topic.deleted_ms)},
                    {"config", Json(topic.config).dump()},    {"state", topic.state}};
  object["data"]["contentsRevision"] = topic.contents_revision;
  return object;
}

base::Result<DeletedTopic> read_deleted_topic(const Json& config_map) {
  const auto missing = [&](const char* field) {
    return base::fail(base::Errc::kCorrupt,
                      "ConfigMap " + kube::read_meta(config_map).key() + " has no valid " + field);
  };
  DeletedTopic topic;
  topic.topic_name = kube::text_at(config_map, "/data/topicName");
  topic.topic_id = kube::text_at(config_map, "/data/topicId");
  // Marks of the last release are all of the cluster's own namespace.
  topic.resource_ns = kube::text_at(config_map, "/data/resourceNamespace", kube::namespace_of(config_map));
  topic.resource = kube::text_at(config_map, "/data/resource");
  topic.resource_uid = kube::text_at(config_map, "/data/resourceUid");
  topic.state = kube::text_at(config_map, "/data/state");
  topic.gives_way = kube::text_at(config_map, "/data/givesWay") == "true";
  topic.contents_revision = kube::text_at(config_map, "/data/contentsRevision");
  if (topic.topic_name.empty()) return missing("topicName");
  if (topic.topic_id.empty()) return missing("topicId");
  const auto deleted = kube::parse_rfc3339(kube::text_at(config_map, "/data/deletedAt"));
  if (!deleted) return missing("deletedAt");
  topic.deleted_ms = *deleted;
  const auto config = kube::parse_json(kube::text_at(config_map, "/data/config"));
  if (config && config->is_object()) topic.config = kube::text_map(*config);
  return topic;
}

}  // namespace penstock::resources
