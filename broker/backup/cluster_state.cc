#include "broker/backup/cluster_state.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "broker/backup/config.h"
#include "kafka/system_topics.h"

namespace penstock::backup {

namespace {

std::string owner_prefix(const metadata::BrokerRegistration& owner) {
  return fmt::format("{}:{}:", owner.id, owner.epoch);
}

}  // namespace

std::string make_hold_token(const metadata::BrokerRegistration& owner, std::uint64_t nonce) {
  return fmt::format("{}{:016x}", owner_prefix(owner), nonce);
}

kafka::NodeId hold_owner(std::string_view token) {
  std::int32_t id = -1;
  std::from_chars(token.data(), token.data() + token.size(), id);
  return kafka::NodeId(id);
}

std::string live_hold(const metadata::MetadataImage& image, std::string_view name) {
  const std::string token = cluster_config(image, name);
  const metadata::BrokerRegistration* owner = image.broker(hold_owner(token));
  return owner != nullptr && token.starts_with(owner_prefix(*owner)) ? token : std::string();
}

std::string topic_config(const metadata::MetadataImage& image, const std::string& topic,
                         std::string_view name) {
  const metadata::Configs& configs = image.configs({metadata::ResourceType::kTopic, topic});
  const auto found = configs.find(name);
  return found == configs.end() ? std::string() : found->second;
}

std::vector<TopicPtr> user_topics(const metadata::MetadataImage& image) {
  std::vector<TopicPtr> topics = image.topics();
  std::erase_if(topics, [](const TopicPtr& topic) { return kafka::is_system_topic(topic->name); });
  return topics;
}

RestoreStatus restore_status(const metadata::MetadataImage& image, bool is_required) {
  using State = RestoreStatus::State;
  if (std::string marker = cluster_config(image, kRestoreRunning); !marker.empty())
    return {State::kRunning, std::move(marker)};
  if (std::string marker = cluster_config(image, kRestoreCompleted); !marker.empty())
    return {State::kCompleted, std::move(marker)};
  const auto is_internal = [](const metadata::Topic& topic) { return kafka::is_system_topic(topic.name); };
  return {is_required && image.for_each_topic_from({}, is_internal) ? State::kRequired : State::kNone};
}

}  // namespace penstock::backup
