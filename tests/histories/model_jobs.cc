#include "tests/histories/model_jobs.h"

#include <fmt/format.h>

#include "kafka/own_topic_configs.h"

namespace penstock::histories {

std::optional<std::string> ModelJobs::work(const Json& job) {
  const std::string action = job["action"];
  const std::string backup = job["backup"];
  if (action == "RestoreTopics") return restore(job);
  if (action == "ReleaseRetention") release(job.at("topics"));
  if (action == "Delete" && backups.erase(backup) > 0) deleted_backups.push_back(backup);
  if (action == "Create" && backups.try_emplace(backup).second) {
    backup_ids_[backup] = job["id"];
    for (const auto& [name, topic] : world_.admin.topics)
      backups[backup][name] = {topic.partitions, model_.records[topic.id]};
  }
  return "";
}

void ModelJobs::release(const std::string& name) {
  TopicState* topic = model_.find(name);
  if (topic == nullptr || config_of(*topic, kafka::kRetentionHoldConfig).empty()) return;
  set_config(*topic, kafka::kRetentionHoldConfig, "");
  released.emplace_back(backup_of_topic_[topic->id], name);
}

std::optional<std::string> ModelJobs::restore(const Json& job) {
  const std::string backup = job["backup"];
  const std::string topics = job["topics"];
  const std::string source = topics.substr(0, topics.find(':'));
  const std::string target = topics.substr(topics.find(':') + 1);
  if (!backups.contains(backup)) return "BackupNotFound";
  if (!backups[backup].contains(source)) return "TopicNotInBackup";
  const StoredTopic& stored = backups[backup][source];
  const std::string owner = fmt::format("restore/{}/{}/{}/all", backup, backup_ids_[backup], source);
  const bool holds = job.contains("suspendRetention");
  const std::string completed = owner + (holds ? "/completed/held" : "/completed");
  TopicState& topic = model_.create(target, stored.partitions);
  if (const std::string earlier = config_of(topic, kafka::kRestoreSourceConfig);
      earlier.starts_with(owner + "/")) {
    const bool is_released = !holds && config_of(topic, kafka::kRetentionHoldConfig).empty();
    if (earlier != completed && !is_released) return "TopicExists";
  } else if (config_of(topic, kafka::kReadOnlyConfig) == owner) {
    model_.records[topic.id] = stored.records;
    set_config(topic, kafka::kReadOnlyConfig, "");
    set_config(topic, kafka::kRestoreSourceConfig, completed);
    set_config(topic, kafka::kRetentionHoldConfig, holds ? "true" : "");
    backup_of_topic_[topic.id] = backup;
    model_.rescued.insert(topic.id);
  } else {
    if (!config_of(topic, kafka::kReadOnlyConfig).empty() || !model_.records[topic.id].empty())
      return "TopicExists";
    if (topic.partitions > stored.partitions) {
      if (kafka::is_deletion_protected(topic.configs)) return "TopicExists";
      topic.id += "-replaced";
      topic.layout.clear();
    }
    topic.partitions = stored.partitions;
    set_config(topic, kafka::kReadOnlyConfig, owner);
    set_config(topic, kafka::kRestoreSourceConfig, owner);
    return std::nullopt;
  }
  restored.emplace_back(backup, target);
  return "";
}

}  // namespace penstock::histories
