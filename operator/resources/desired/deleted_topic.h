// A topic whose KafkaTopic was deleted with deletionPolicy Delete: a ConfigMap marks it, and the topic is
// deleted when the cluster's undeleteWindow has passed. Until then a KafkaTopic takes it back as it was.
//
// Both ends go through `state`, which only one of them can change: the topic is either taken back or deleted.
// Threads: values.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/error.h"
#include "operator/resources/cluster/kafka_cluster.h"

namespace penstock::resources {

inline constexpr const char* kDeletedTopicComponent = "deleted-topic";

struct DeletedTopic {
  // In the ConfigMap's words.
  static constexpr const char* kMarked = "Marked";
  static constexpr const char* kRefused = "Refused";  // A broker would not delete it at `deleted_ms`.
  static constexpr const char* kDeleting = "Deleting";
  static constexpr const char* kTakenBack = "TakenBack";
  // Deleted before its time, at `deleted_ms`: its room is on its way.
  static constexpr const char* kGone = "Gone";

  std::string topic_name;
  std::string topic_id;         // Another topic that has the name by then is not the one that was marked.
  std::string resource_ns;      // Of its KafkaTopic.
  std::string resource;         // The name of that.
  std::string resource_uid;     // Another one of that name that is deleted marks it anew.
  std::int64_t deleted_ms = 0;  // When it was marked.
  std::map<std::string, std::string> config;  // What the operator had set on it.
  std::string state = kMarked;
  bool gives_way = false;  // Its room is needed: it does not wait for the end of the window.
  // This is the KafkaTopic's last status.contentsRevision. The marks of 0.3.0 and earlier lack it, so they
  // apply only to topics that were never restored or mirrored.
  std::string contents_revision{};

  // Neither of its ends has begun.
  bool is_waiting() const { return state == kMarked || state == kRefused; }
};

std::string deleted_topic_name(const std::string& cluster_name, const std::string& topic_name);
Json build_deleted_topic(const KafkaCluster& cluster, const DeletedTopic& topic);
// ERRORS: kCorrupt naming what is missing.
base::Result<DeletedTopic> read_deleted_topic(const Json& config_map);

}  // namespace penstock::resources
