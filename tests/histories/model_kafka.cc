#include "tests/histories/model_kafka.h"

#include "kafka/own_topic_configs.h"

namespace penstock::histories {

std::string config_of(const TopicState& topic, std::string_view name) {
  const auto found = topic.configs.find(std::string(name));
  return found == topic.configs.end() ? "" : found->second;
}

void set_config(TopicState& topic, std::string_view name, const std::string& value) {
  topic.configs.erase(std::string(name));
  if (!value.empty()) topic.configs.emplace(name, value);
}

TopicState* ModelKafka::find(const std::string& name) {
  const auto found = world_.admin.topics.find(name);
  return found == world_.admin.topics.end() ? nullptr : &found->second;
}

TopicState& ModelKafka::create(const std::string& name, int partitions) {
  const TopicState topic{.id = name + "-" + std::to_string(++last_topic_),
                         .partitions = partitions,
                         .replication_factor = 1,
                         .configs = {}};
  return world_.admin.topics.emplace(name, topic).first->second;
}

void ModelKafka::produce() {
  ++last_record_;
  for (auto& [name, log] : source) log.push_back(-last_record_);
  for (const auto& [name, topic] : world_.admin.topics) {
    if (config_of(topic, kafka::kReadOnlyConfig).empty()) records[topic.id].push_back(last_record_);
  }
}

void ModelKafka::remove(const std::string& name) {
  const TopicState* topic = find(name);
  if (topic == nullptr || kafka::is_deletion_protected(topic->configs)) return;
  const std::string mirror(kafka::mirror_of_owner(config_of(*topic, kafka::kReadOnlyConfig)));
  if (world_.admin.defaults.contains(std::string(kafka::kMirrorSpecPrefix) + mirror) &&
      config_of(*topic, kafka::kMirrorStoppedConfig).empty())
    return;
  records.erase(topic->id);
  world_.admin.topics.erase(name);
}

void ModelKafka::wipe() {
  records.clear();
  world_.admin.topics.clear();
  world_.admin.defaults.clear();
  world_.admin.mirrors = {};
  world_.admin.users.quotas.clear();
}

}  // namespace penstock::histories
