#include "cli/consumer/topic_metadata.h"

#include <fmt/format.h>
#include <re2/re2.h>

namespace penstock::consumer {

view::TopicQuery TopicMetadata::query() const {
  if (settings_.is_pattern) return {};
  return {.names = std::vector{settings_.topic}, .creates_topics = settings_.creates_topic};
}

base::Result<> TopicMetadata::apply(const view::Cluster& cluster) {
  const RE2 pattern(settings_.is_pattern ? settings_.topic : ".*", RE2::Quiet);
  if (!pattern.ok()) {
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("Invalid regular expression '{}': {}", settings_.topic, pattern.error()));
  }
  topics_.clear();
  for (const auto& [name, code] : cluster.refused) {
    if (RE2::FullMatch(name, pattern) && !kafka::is_retriable(code))
      return base::fail(kafka::response_error(code).context("Failed to describe topic " + name));
  }
  for (const view::Topic& topic : cluster.topics) {
    if (!RE2::FullMatch(topic.name, pattern)) continue;
    if (settings_.is_pattern && settings_.excludes_internal_topics && topic.is_internal) continue;
    Topic& known = topics_[topic.id] = {topic.name};
    for (const view::Partition& one : topic.partitions)
      known.leaders[one.index] = {one.leader.value_or(-1), one.leader_epoch};
  }
  brokers_.clear();
  for (const view::Broker& broker : cluster.brokers) {
    if (!broker.is_fenced) brokers_[broker.id] = {broker.host, static_cast<std::uint16_t>(broker.port)};
  }
  is_loaded_ = true;
  return {};
}

std::vector<std::string> TopicMetadata::subscription() const {
  if (!settings_.is_pattern) return {settings_.topic};
  std::vector<std::string> names;
  names.reserve(topics_.size());
  for (const auto& [id, topic] : topics_) names.push_back(topic.name);
  return names;
}

std::optional<std::string> TopicMetadata::topic_name(const base::Uuid& topic_id) const {
  const auto topic = topics_.find(topic_id);
  return topic == topics_.end() ? std::nullopt : std::optional(topic->second.name);
}

std::optional<TopicMetadata::Leader> TopicMetadata::leader(const PartitionKey& key) const {
  const auto topic = topics_.find(key.topic_id);
  if (topic == topics_.end()) return std::nullopt;
  const auto found = topic->second.leaders.find(key.partition);
  if (found == topic->second.leaders.end() || !brokers_.contains(found->second.node)) return std::nullopt;
  return found->second;
}

std::optional<kafka::Endpoint> TopicMetadata::endpoint(std::int32_t node) const {
  const auto broker = brokers_.find(node);
  return broker == brokers_.end() ? std::nullopt : std::optional(broker->second);
}

std::string TopicMetadata::describe(const PartitionKey& key) const {
  return fmt::format("{}-{}", topic_name(key.topic_id).value_or(key.topic_id.to_string()), key.partition);
}

}  // namespace penstock::consumer
