#include "broker/mirror/topic_creator.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/config_text.h"
#include "broker/mirror/definition.h"
#include "broker/peers/read_only_writes.h"
#include "broker/replication/types.h"
#include "kafka/client/admin_client.h"
#include "kafka/client/messages.h"
#include "kafka/messages/create_topics_request.h"
#include "kafka/messages/create_topics_response.h"
#include "kafka/restore_configs.h"
#include "kafka/topic_lifecycle.h"

namespace penstock::mirror {

namespace {

std::unexpected<base::Error> topic_in_use(std::string_view why) {
  return base::fail(base::Errc::kAlreadyExists,
                    fmt::format("this cluster has a topic of that name that {}. Exclude it from the mirror, "
                                "or delete it here if you need none of its records",
                                why));
}

aio::Task<base::Result<view::Configs>> describe_broker(const peers::ClusterClient& cluster, kafka::NodeId id,
                                                       std::vector<std::string> keys) {
  const view::ConfigQuery query{view::ConfigOwner::kBroker, {std::to_string(id.value())}, std::move(keys)};
  CO_TRY_ASSIGN(auto response, co_await cluster.call(id, view::configs_request(query)));
  view::Configs configs = view::to_configs(query, std::move(response)).front();
  CO_TRY(check_response(kafka::to_wire(configs.code)));
  if (configs.error) co_return peers::incomplete_response();
  co_return configs;
}

}  // namespace

aio::Task<base::Result<>> TopicCreator::check_brokers() {
  const metadata::ImagePtr image = context_.cluster.image();
  std::erase_if(checked_brokers_, [&](const auto& entry) { return image->broker(entry.first) == nullptr; });
  for (const auto& [id, broker] : image->brokers()) {
    const auto checked = checked_brokers_.find(id);
    if (broker->is_fenced || (checked != checked_brokers_.end() && checked->second == broker->epoch))
      continue;
    CO_TRY_ASSIGN(const view::Configs found,
                  co_await describe_broker(context_.cluster, id,
                                           {std::string(context_.broker.config.sync_interval_ms.name())}));
    if (found.configs.empty())
      co_return base::fail(base::Errc::kUnsupported,
                           fmt::format("broker {} does not support mirrors. Upgrade it", id));
    checked_brokers_[id] = broker->epoch;
  }
  co_return base::Result<>{};
}

aio::Task<base::Result<>> TopicCreator::load_defaults() {
  if (default_replicas_ > 0) co_return base::Result<>{};
  constexpr const char* kReplicas = "default.replication.factor";
  constexpr const char* kTiering = "remote.log.storage.system.enable";
  CO_TRY_ASSIGN(const view::Configs configs,
                co_await describe_broker(context_.cluster, context_.cluster.self(), {kReplicas, kTiering}));
  default_replicas_ = configs.number(kReplicas).value_or(0);
  has_tiered_storage_ = base::parse_config_boolean(configs.text(kTiering)) == true;
  co_return base::Result<>{};
}

std::int64_t TopicCreator::replicas_for(const SourceTopic& source) const {
  const metadata::ImagePtr image = context_.cluster.image();
  const std::int64_t brokers =
      std::ranges::count_if(image->brokers(), [](const auto& broker) { return !broker.second->is_fenced; });
  return std::max(default_replicas_, std::min({source.replicas, kCopiedReplicasMax, brokers}));
}

std::map<std::string, std::string> TopicCreator::initial_configs(const NewTopic& topic) const {
  std::map<std::string, std::string> configs = topic.configs.values;
  // A topic that existed keeps its own choice.
  const metadata::ImagePtr image = context_.cluster.image();
  if (has_tiered_storage_ &&
      !image->configs({metadata::ResourceType::kTopic, topic.name}).contains("remote.storage.enable"))
    configs.insert(topic.configs.tiering.begin(), topic.configs.tiering.end());
  configs.emplace(kafka::kReadOnlyConfig, owner_of(context_.name, Stage::kFollow));
  configs.emplace(kafka::kMirrorOriginConfig,
                  origin_of(context_.name, topic.source.id, topic.source_cluster));
  configs.emplace(kafka::kMirrorCopyingConfig, "true");
  // An empty copy cannot lack a tombstone for one of its records.
  configs.emplace(kafka::kMirrorSyncedConfig, std::to_string(context_.broker.reactor.wall_ms()));
  return configs;
}

aio::Task<base::Result<>> TopicCreator::create(NewTopic topic) const {
  const ClusterClient& cluster = context_.cluster;
  const metadata::ImagePtr current = cluster.image();
  // The coordinator briefly outlives its spec. A topic that was deleted or created since then is not its own.
  if (!has_revision(*current, context_.name, context_.revision))
    co_return base::fail(base::Errc::kUnavailable, "the mirror was changed or deleted");
  if (TopicPtr existing = current->topic(topic.name)) {
    if (!read_local_topic(cluster.image(), context_.name, topic.name))
      CO_TRY(co_await begin_claim(topic, std::move(existing)));
    co_return co_await finish_claim(topic);
  }
  CO_TRY(co_await send_creation(topic, false));
  co_return co_await cluster.wait_for_image(
      "the topic " + topic.name,
      [&](const metadata::MetadataImage& image) { return image.topic(topic.name) != nullptr; });
}

aio::Task<base::Result<>> TopicCreator::check(NewTopic topic) const {
  TopicPtr existing = context_.cluster.image()->topic(topic.name);
  co_return co_await (existing ? check_claimable(topic, std::move(existing)) : send_creation(topic, true));
}

aio::Task<base::Result<>> TopicCreator::send_creation(const NewTopic& topic, bool is_validation) const {
  const ClusterClient& cluster = context_.cluster;
  kafka::CreateTopicsRequest request;
  request.timeout_ms = cluster.timeout_ms();
  request.validate_only = is_validation;
  auto& wanted = request.topics.emplace_back();
  wanted.name = topic.name;
  wanted.num_partitions = static_cast<std::int32_t>(topic.source.leaders.size());
  const std::int64_t replicas = replicas_for(topic.source);
  wanted.replication_factor = static_cast<std::int16_t>(replicas > default_replicas_ ? replicas : -1);
  for (const auto& [name, value] : initial_configs(topic))
    wanted.configs.push_back({.name = name, .value = value});
  CO_TRY_ASSIGN(const auto response, co_await cluster.call(cluster.self(), std::move(request)));
  if (response.topics.empty()) co_return peers::incomplete_response();
  const auto& row = response.topics.front();
  if (row.error_code == kafka::to_wire(kafka::ErrorCode::kTopicAlreadyExists)) co_return base::Result<>{};
  co_return check_response(row.error_code, row.error_message);
}

aio::Task<base::Result<>> TopicCreator::check_claimable(const NewTopic& topic, TopicPtr existing) const {
  const ClusterClient& cluster = context_.cluster;
  const metadata::Resource resource{metadata::ResourceType::kTopic, topic.name};
  metadata::Configs configs = cluster.image()->configs(resource);
  const std::string& owner = configs[std::string(kafka::kReadOnlyConfig)];
  const auto state = kafka::lifecycle::state_of(owner);
  if (!kafka::lifecycle::next(state, kafka::lifecycle::Event::kMirror)) {
    if (state != kafka::lifecycle::State::kMirrored) co_return topic_in_use("is read-only for " + owner);
    co_return base::fail(
        base::Errc::kAlreadyExists,
        fmt::format(
            "it belongs to the mirror {}. If you have renamed that mirror, use its earlier name again. "
            "Otherwise exclude the topic",
            kafka::mirror_of_owner(owner)));
  }
  // This spares a topic that is in use from becoming read-only for a moment.
  CO_TRY_ASSIGN(const auto ends,
                co_await cluster.list_offsets(cluster.image(), peers::partitions_of({existing}),
                                              replication::kLatestTimestamp));
  if (std::ranges::any_of(ends, [](std::int64_t end) { return end > 0; }))
    co_return topic_in_use("has had records");
  if (ends.size() > topic.source.leaders.size()) co_return topic_in_use("has more partitions");
  co_return base::Result<>{};
}

aio::Task<base::Result<>> TopicCreator::begin_claim(const NewTopic& topic, TopicPtr existing) const {
  const ClusterClient& cluster = context_.cluster;
  const metadata::Resource resource{metadata::ResourceType::kTopic, topic.name};
  CO_TRY(co_await check_claimable(topic, std::move(existing)));
  CO_TRY(co_await cluster.alter_configs_once(
      resource, {{std::string(kafka::kReadOnlyConfig), owner_of(context_.name, Stage::kClaim)}}));
  co_return co_await cluster.wait_for_image("the configs of " + topic.name,
                                            [&](const metadata::MetadataImage& image) {
                                              return image.configs(resource).contains(kafka::kReadOnlyConfig);
                                            });
}

aio::Task<base::Result<>> TopicCreator::finish_claim(const NewTopic& topic) const {
  const ClusterClient& cluster = context_.cluster;
  const auto local = read_local_topic(cluster.image(), context_.name, topic.name);
  if (!local || local->stage != Stage::kClaim)
    co_return base::fail(base::Errc::kUnavailable, "the topic has changed");
  bool is_empty = true;
  for (const TopicPartition& partition : peers::partitions_of({local->topic})) {
    CO_TRY_ASSIGN(
        const std::int64_t end,
        co_await peers::append_read_only(cluster, partition, owner_of(context_.name, Stage::kClaim), 0, {}));
    is_empty &= end == 0;
  }
  base::Result<> claimed = topic_in_use("has had records");
  if (is_empty) {
    const auto configs = initial_configs(topic);
    claimed = co_await alter_local_topic(cluster, context_.name, *local, {configs.begin(), configs.end()});
    if (claimed || claimed.error().code() != base::Errc::kInvalidArgument) co_return claimed;
  }
  CO_TRY(co_await alter_local_topic(cluster, context_.name, *local,
                                    {{std::string(kafka::kReadOnlyConfig), std::nullopt}}));
  co_return claimed;
}

}  // namespace penstock::mirror
