// The records that take leaderships and ISR membership from demoted brokers.
#include <algorithm>
#include <utility>

#include "broker/controller/decide/decide.h"
#include "broker/health/config.h"

namespace penstock::metadata {

namespace {

bool is_demoted_as(const ControllerView& view, std::int32_t broker, health::Cause cause) {
  const auto found = view.demoted.find(kafka::NodeId(broker));
  return found != view.demoted.end() && found->second == cause;
}

std::optional<kafka::PartitionChangeRecord> relieve(const ControllerView& view, const Topic& topic,
                                                    const TopicRules& rules, std::int32_t index,
                                                    const Partition& partition) {
  PartitionChange change = view.start_change(topic, rules, index, partition, {.is_clean = true});
  const bool is_leader_slow = is_demoted_as(view, partition.leader, health::Cause::kDiskSlow);
  const auto is_healthy = [&view, is_leader_slow, may_lead = change.may_lead](std::int32_t id) {
    // A slow leader is better than one that its followers may not reach.
    if (is_leader_slow && is_demoted_as(view, id, health::Cause::kUnreachable)) return false;
    return !view.is_faulty(id) && may_lead(id);
  };
  if (std::ranges::none_of(partition.isr, is_healthy)) return std::nullopt;
  change.may_lead = is_healthy;
  for (const std::int32_t id : partition.isr) {
    if (view.is_faulty(id) && std::ssize(change.isr) > rules.isr_size_to_keep()) std::erase(change.isr, id);
  }
  auto record = build_change(std::move(change));
  // The change would complete a reassignment to faulty brokers, which it does not allow to lead.
  if (record && record->leader == kNoLeader) return std::nullopt;
  return record;
}

}  // namespace

std::optional<Record> record_demotions(const ControllerView& view) {
  std::string text = health::encode_demotions(view.demoted, view.on_probation, view.image);
  if (text == health::stored_demotions(view.image)) return std::nullopt;
  kafka::ConfigRecord record;
  record.resource_type = std::to_underlying(ResourceType::kBroker);
  record.name = health::kDemotedBrokers;
  record.value = text.empty() ? std::nullopt : std::optional(std::move(text));
  return record;
}

bool relieve_demoted(const ControllerView& view, Records& records) {
  const TopicRules defaults = view.rules_of("");
  return view.for_each_topic_busy_first({}, [&](const Topic& topic) {
    std::optional<TopicRules> rules;
    for (std::int32_t i = 0; i < topic.partition_count(); ++i) {
      const Partition* partition = topic.partition(kafka::PartitionId(i));
      const auto is_demoted = [&view](std::int32_t id) { return view.is_demoted(id); };
      if (partition == nullptr || std::ranges::none_of(partition->isr, is_demoted)) continue;
      if (!rules) rules = view.rules_of(topic, defaults);
      auto record = relieve(view, topic, *rules, i, *partition);
      if (!record) continue;
      if (records.size() >= view.options.moves_per_turn) return false;
      records.emplace_back(std::move(*record));
    }
    return true;
  });
}

bool is_in_any_isr(const MetadataImage& image, kafka::NodeId broker) {
  return !image.for_each_topic_from({}, [broker](const Topic& topic) {
    return std::ranges::none_of(topic.partitions, [broker](const auto& partition) {
      return partition && partition->is_in_isr(broker);
    });
  });
}

}  // namespace penstock::metadata
