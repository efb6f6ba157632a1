#include "broker/metadata/image_builder.h"

#include <algorithm>
#include <limits>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/work.h"
#include "broker/metadata/registration_fields.h"
#include "kafka/mirror_configs.h"

namespace penstock::metadata {
namespace {

// This is a key of the opaque records. No delegation token ID has spaces.
constexpr const char* kZkMigrationKey = "ZooKeeper migration state";

base::Result<> misfit(std::string what) { return base::fail(base::Errc::kCorrupt, std::move(what)); }

// What whoever works with a partition counts on.
base::Result<> check_partition(std::string_view topic, std::int32_t index, const Partition& partition) {
  const auto refuse = [&](std::string_view why) {
    return misfit(fmt::format("partition {}-{} {}", topic, index, why));
  };
  if (partition.replicas.empty()) return refuse("has no replicas");
  if (partition.directories.size() != partition.replicas.size()) {
    return refuse(fmt::format("has {} directories for {} replicas", partition.directories.size(),
                              partition.replicas.size()));
  }
  return {};
}

bool is_last_epoch(std::int32_t epoch) { return epoch == std::numeric_limits<std::int32_t>::max(); }

}  // namespace

ImageBuilder::ImageBuilder(const MetadataImage& from)
    : image_(from), published_(std::make_shared<const MetadataImage>(from)) {}

base::Result<> ImageBuilder::replay(const Record& record) {
  base::count_records();
  const bool is_bracket = std::holds_alternative<kafka::EndTransactionRecord>(record) ||
                          std::holds_alternative<kafka::AbortTransactionRecord>(record) ||
                          std::holds_alternative<kafka::BeginTransactionRecord>(record);
  if (transaction_ && !is_bracket) {
    transaction_->push_back(record);
    return {};
  }
  auto applied = std::visit([this](const auto& r) { return apply(r); }, record);
  if (!applied) return base::fail(applied.error().context(record_name(record)));
  return {};
}

void ImageBuilder::set_position(kafka::Offset offset, kafka::LeaderEpoch epoch) {
  image_.last_offset_ = offset;
  image_.last_epoch_ = epoch;
}

ImageUpdate ImageBuilder::publish() {
  ImageUpdate update;
  update.before = published_;
  update.after = std::make_shared<const MetadataImage>(image_);
  update.changed_topics.assign(changed_topics_.begin(), changed_topics_.end());
  update.changed_configs.assign(changed_configs_.begin(), changed_configs_.end());
  update.is_brokers_changed = std::exchange(is_brokers_changed_, false);
  update.deleted_topics = std::exchange(deleted_topics_, {});
  update.taken_replicas.assign(taken_replicas_.begin(), taken_replicas_.end());
  taken_replicas_.clear();
  changed_topics_.clear();
  changed_configs_.clear();
  published_ = update.after;
  return update;
}

base::Result<> ImageBuilder::apply(const kafka::RegisterBrokerRecord& record) {
  auto broker = std::make_shared<BrokerRegistration>();
  broker->id = kafka::NodeId(record.broker_id);
  broker->epoch = kafka::BrokerEpoch(record.broker_epoch);
  broker->incarnation_id = record.incarnation_id;
  broker->listeners = copy_endpoints<Endpoint>(record.end_points);
  broker->features = copy_features<FeatureRange>(record.features);
  broker->rack = record.rack;
  broker->is_fenced = record.fenced;
  broker->in_controlled_shutdown = record.in_controlled_shutdown;
  broker->directories = record.log_dirs;
  broker->cordoned_directories = record.cordoned_log_dirs;
  image_.brokers_.for_change()[broker->id] = std::move(broker);
  is_brokers_changed_ = true;
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::UnregisterBrokerRecord& record) {
  if (image_.brokers_.for_change().erase(kafka::NodeId(record.broker_id)) == 0) {
    return misfit(fmt::format("broker {} is not registered", record.broker_id));
  }
  is_brokers_changed_ = true;
  return {};
}

base::Result<BrokerRegistration*> ImageBuilder::broker_for_change(std::int32_t id, std::int64_t epoch) {
  const BrokerRegistration* found = image_.broker(kafka::NodeId(id));
  if (found == nullptr || found->epoch != kafka::BrokerEpoch(epoch)) {
    return base::fail(base::Errc::kCorrupt,
                      fmt::format("broker {} is not registered with broker epoch {}", id, epoch));
  }
  auto copy = std::make_shared<BrokerRegistration>(*found);
  BrokerRegistration* changed = copy.get();
  image_.brokers_.for_change()[changed->id] = std::move(copy);
  is_brokers_changed_ = true;
  return changed;
}

base::Result<> ImageBuilder::apply(const kafka::FenceBrokerRecord& record) {
  TRY_ASSIGN(auto* broker, broker_for_change(record.id, record.epoch));
  broker->is_fenced = true;
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::UnfenceBrokerRecord& record) {
  TRY_ASSIGN(auto* broker, broker_for_change(record.id, record.epoch));
  broker->is_fenced = false;
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::BrokerRegistrationChangeRecord& record) {
  TRY_ASSIGN(auto* broker, broker_for_change(record.broker_id, record.broker_epoch));
  if (record.fenced != 0) broker->is_fenced = record.fenced > 0;
  if (record.in_controlled_shutdown != 0) broker->in_controlled_shutdown = record.in_controlled_shutdown > 0;
  if (!record.log_dirs.empty()) broker->directories = record.log_dirs;
  if (record.cordoned_log_dirs) broker->cordoned_directories = record.cordoned_log_dirs;
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::RegisterControllerRecord& record) {
  auto controller = std::make_shared<ControllerRegistration>();
  controller->id = kafka::NodeId(record.controller_id);
  controller->incarnation_id = record.incarnation_id;
  controller->listeners = copy_endpoints<Endpoint>(record.end_points);
  controller->features = copy_features<FeatureRange>(record.features);
  image_.controllers_.for_change()[controller->id] = std::move(controller);
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::UnregisterControllerRecord& record) {
  if (image_.controllers_.for_change().erase(kafka::NodeId(record.controller_id)) == 0) {
    return misfit(fmt::format("controller {} is not registered", record.controller_id));
  }
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::TopicRecord& record) {
  if (image_.topic_ids_.find(record.name) != nullptr ||
      image_.topics_by_id_.find(record.topic_id) != nullptr) {
    return misfit(fmt::format("a topic with name '{}' or ID {} already exists", record.name,
                              record.topic_id.to_string()));
  }
  auto topic = std::make_shared<Topic>();
  topic->name = record.name;
  topic->id = record.topic_id;
  image_.topic_ids_.set(record.name, record.topic_id);
  image_.topics_by_id_.set(record.topic_id, std::move(topic));
  changed_topics_.insert(record.topic_id);
  return {};
}

base::Result<Topic*> ImageBuilder::topic_for_change(const base::Uuid& id) {
  auto* slot = image_.topics_by_id_.find_for_change(id);
  if (slot == nullptr) {
    return base::fail(base::Errc::kCorrupt, fmt::format("unknown topic ID {}", id.to_string()));
  }
  changed_topics_.insert(id);
  return &base::make_unique_for_change(*slot);
}

base::Result<> ImageBuilder::apply(const kafka::PartitionRecord& record) {
  TRY_ASSIGN(auto* topic, topic_for_change(record.topic_id));
  // Kafka writes the partitions of a large topic nearly in order. What lies between takes memory.
  constexpr std::int32_t kAheadMax = 1024;
  if (record.partition_id < 0 || record.partition_id > topic->partition_count() + kAheadMax) {
    return misfit(fmt::format("partition index {} is out of range for topic '{}', which has {} partitions",
                              record.partition_id, topic->name, topic->partition_count()));
  }
  auto partition = std::make_shared<Partition>();
  partition->replicas = record.replicas;
  partition->isr = record.isr;
  partition->removing_replicas = record.removing_replicas;
  partition->adding_replicas = record.adding_replicas;
  partition->leader = record.leader;
  partition->leader_recovery_state = record.leader_recovery_state;
  partition->leader_epoch = record.leader_epoch;
  partition->partition_epoch = record.partition_epoch;
  partition->directories = record.directories;
  if (partition->directories.empty()) partition->directories.resize(partition->replicas.size());
  partition->elr = record.eligible_leader_replicas.value_or(std::vector<std::int32_t>());
  partition->last_known_elr = record.last_known_elr.value_or(std::vector<std::int32_t>());
  TRY(check_partition(topic->name, record.partition_id, *partition));
  const auto index = static_cast<std::size_t>(record.partition_id);
  if (topic->partitions.size() <= index) topic->partitions.resize(index + 1);
  topic->partitions[index] = std::move(partition);
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::PartitionChangeRecord& record) {
  TRY_ASSIGN(auto* topic, topic_for_change(record.topic_id));
  if (topic->partition(kafka::PartitionId(record.partition_id)) == nullptr) {
    return misfit(fmt::format("topic '{}' has no partition {}", topic->name, record.partition_id));
  }
  constexpr std::int32_t kNoLeaderChange = -2;
  auto& slot = topic->partitions[static_cast<std::size_t>(record.partition_id)];
  Partition partition = *slot;
  if (record.isr) partition.isr = *record.isr;
  if (record.replicas) {
    for (const std::int32_t id : partition.replicas) {
      if (std::ranges::find(*record.replicas, id) != record.replicas->end()) continue;
      taken_replicas_.insert({record.topic_id, kafka::PartitionId(record.partition_id), kafka::NodeId(id)});
    }
    // A directory stays with its replica wherever that moves in the list.
    std::vector<base::Uuid> directories;
    for (const auto id : *record.replicas) directories.push_back(partition.directory_of(kafka::NodeId(id)));
    partition.replicas = *record.replicas;
    partition.directories = std::move(directories);
  }
  if (record.directories) partition.directories = *record.directories;
  if (record.removing_replicas) partition.removing_replicas = *record.removing_replicas;
  if (record.adding_replicas) partition.adding_replicas = *record.adding_replicas;
  if (record.eligible_leader_replicas) partition.elr = *record.eligible_leader_replicas;
  if (record.last_known_elr) partition.last_known_elr = *record.last_known_elr;
  if (record.leader_recovery_state >= 0) partition.leader_recovery_state = record.leader_recovery_state;
  const bool is_leader_changed = record.leader != kNoLeaderChange;
  if (is_last_epoch(partition.partition_epoch) ||
      (is_leader_changed && is_last_epoch(partition.leader_epoch)))
    return misfit(fmt::format("the leader epoch or partition epoch of {}-{} would overflow", topic->name,
                              record.partition_id));
  if (is_leader_changed) {
    partition.leader = record.leader;
    ++partition.leader_epoch;
  }
  ++partition.partition_epoch;
  TRY(check_partition(topic->name, record.partition_id, partition));
  slot = std::make_shared<Partition>(std::move(partition));
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::RemoveTopicRecord& record) {
  const auto* topic = image_.topics_by_id_.find(record.topic_id);
  if (topic == nullptr) return misfit(fmt::format("unknown topic ID {}", record.topic_id.to_string()));
  const Resource resource{ResourceType::kTopic, (*topic)->name};
  if (image_.configs_.find(resource) != nullptr) changed_configs_.insert(resource);
  image_.configs_.erase(resource);
  image_.topic_ids_.erase((*topic)->name);
  image_.topics_by_id_.erase(record.topic_id);
  deleted_topics_.push_back(record.topic_id);
  changed_topics_.insert(record.topic_id);
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::ConfigRecord& record) {
  const Resource resource{static_cast<ResourceType>(record.resource_type), record.resource_name};
  changed_configs_.insert(resource);
  auto* slot = image_.configs_.find_for_change(resource);
  if (slot == nullptr) {
    image_.configs_.set(resource, nullptr);
    slot = image_.configs_.find_for_change(resource);
  }
  Configs& configs = base::make_unique_for_change(*slot);
  const bool is_group = resource.type == ResourceType::kGroup;
  if (is_group) image_.group_config_bytes_ -= config_bytes(resource, configs);
  if (record.name.starts_with(kafka::kMirrorSourcePrefix)) {
    const auto old = configs.find(record.name);
    if (old != configs.end() && old->second != record.value) ++image_.replaced_credentials_;
  }
  if (record.value) {
    configs[record.name] = *record.value;
  } else {
    configs.erase(record.name);
  }
  if (is_group) image_.group_config_bytes_ += config_bytes(resource, configs);
  if (configs.empty()) image_.configs_.erase(resource);
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::FeatureLevelRecord& record) {
  if (record.feature_level < 0) {
    return misfit(fmt::format("feature '{}' has negative level {}", record.name, record.feature_level));
  }
  if (record.feature_level == 0) {
    image_.features_.for_change().erase(record.name);
  } else {
    image_.features_.for_change()[record.name] = record.feature_level;
  }
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::ProducerIdsRecord& record) {
  if (record.next_producer_id < image_.next_producer_id_) {
    return misfit(fmt::format("the next producer ID would decrease to {}", record.next_producer_id));
  }
  image_.next_producer_id_ = record.next_producer_id;
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::ClearElrRecord& record) {
  std::vector<base::Uuid> ids;
  const auto has_elr = [](const std::shared_ptr<Partition>& partition) {
    return partition && !(partition->elr.empty() && partition->last_known_elr.empty());
  };
  const auto add = [&](const Topic& topic) {
    if (std::ranges::any_of(topic.partitions, has_elr)) ids.push_back(topic.id);
  };
  if (record.topic_name.empty()) {
    image_.for_each_topic(add);
  } else if (const auto topic = image_.topic(record.topic_name)) {
    add(*topic);
  }
  for (const auto& id : ids) {
    TRY_ASSIGN(auto* topic, topic_for_change(id));
    for (auto& slot : topic->partitions) {
      if (!has_elr(slot)) continue;
      if (is_last_epoch(slot->partition_epoch))
        return misfit(topic->name + " has a partition whose partition epoch would overflow");
      Partition& partition = base::make_unique_for_change(slot);
      partition.elr.clear();
      partition.last_known_elr.clear();
      ++partition.partition_epoch;
    }
  }
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::NoOpRecord& /*record*/) { return {}; }

// Snapshots keep the state, because a controller of Kafka 3 reads it when it becomes active.
base::Result<> ImageBuilder::apply(const kafka::ZkMigrationStateRecord& record) {
  TRY_ASSIGN(base::Bytes bytes, encode_record(record));
  return apply(OpaqueRecord{kZkMigrationKey, record.zk_migration_state == 0, std::move(bytes)});
}

std::int8_t ImageBuilder::zk_migration_state(const MetadataImage& image) {
  const auto* bytes = image.opaque_.find(std::string(kZkMigrationKey));
  if (bytes == nullptr) return 0;
  const auto record = decode_record(**bytes);
  const auto* state = record ? std::get_if<kafka::ZkMigrationStateRecord>(&*record) : nullptr;
  return state == nullptr ? std::int8_t{0} : state->zk_migration_state;
}

base::Result<> ImageBuilder::apply(const kafka::BeginTransactionRecord& /*record*/) {
  if (transaction_) return misfit("cannot begin a metadata transaction while another is in progress");
  transaction_.emplace();
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::EndTransactionRecord& /*record*/) {
  if (!transaction_) return misfit("there is no metadata transaction in progress to end");
  const Records records = std::move(*transaction_);
  transaction_.reset();
  for (const Record& record : records) TRY(replay(record));
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::AbortTransactionRecord& /*record*/) {
  if (!transaction_) return misfit("there is no metadata transaction in progress to abort");
  transaction_.reset();
  return {};
}

base::Result<> ImageBuilder::apply(const OpaqueRecord& record) {
  if (record.is_removal) {
    image_.opaque_.erase(record.replaces);
  } else {
    image_.opaque_.set(record.replaces, std::make_shared<const base::Bytes>(record.bytes));
  }
  return {};
}

}  // namespace penstock::metadata
