// A restore of chosen topics, as a KafkaRestore and the brokers' admin API express it.
//
// Threads: values and pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operator/kube/object/object.h"

namespace penstock::resources {

struct RestoredTopic {
  std::string source;
  std::string target;
};

struct TopicSelection {
  std::vector<RestoredTopic> topics{};
  std::optional<std::int64_t> until_ms{};
  std::vector<std::string> groups{};
};

// Adds the members of the action RestoreTopics that `selection` gives to a job's request.
void add_topic_selection(const TopicSelection& selection, kube::Json& request);

// Returns the job's request for a KafkaRestore. ERRORS: kInvalidArgument.
base::Result<kube::Json> topic_restore_request(kube::Json restore);

// Returns the job's request that ends the suspension of retention. Without topics, it applies to all.
kube::Json release_retention_request(const std::vector<RestoredTopic>& topics);

// Returns spec.topics of a KafkaRestore.
std::vector<RestoredTopic> restored_topics_of(const kube::Json& restore);

// Returns whether a KafkaRestore is Pending or Running, and is not being deleted.
bool is_topic_restore_unfinished(const kube::Json& restore);

// Returns whether a KafkaRestore asks to keep retention suspended, and has not failed.
bool topic_restore_holds_retention(const kube::Json& restore);

// Returns whether an unfinished KafkaRestore reads the backup `name` of the KafkaCluster `cluster_key`, which
// is "NAMESPACE/NAME" and has the prefix `prefix`.
bool topic_restore_needs_backup(const kube::Json& restore, std::string_view cluster_key,
                                std::string_view prefix, std::string_view name);

}  // namespace penstock::resources
