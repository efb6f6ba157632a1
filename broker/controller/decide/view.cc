#include "broker/controller/decide/view.h"

#include <algorithm>

#include <fmt/format.h>

#include "broker/controller/demotion_planner.h"
#include "broker/metadata/features.h"
#include "broker/metadata/min_isr.h"

namespace penstock::metadata {

using kafka::ErrorCode;

bool fit_one_operation(const Records& records) {
  if (records.size() > kRecordsPerOperationMax) return false;
  std::size_t bytes = 0;
  return std::ranges::all_of(records, [&](const Record& record) {
    const auto encoded = encode_record(record);
    return encoded && (bytes += encoded->size()) <= kBytesPerOperationMax;
  });
}

bool ControllerView::for_each_topic_busy_first(const base::Uuid& first,
                                               const std::function<bool(const Topic&)>& visit) const {
  const auto& busy = demotions.reports().busy_topics();
  for (const auto& [id, brokers] : busy) {
    if (const auto topic = image.topic(id); topic != nullptr && !visit(*topic)) return false;
  }
  return image.for_each_topic_from(
      first, [&](const Topic& topic) { return busy.contains(topic.id) || visit(topic); });
}

bool ControllerView::is_elr_enabled() const { return image.feature_level(kElrVersion) > 0; }

bool ControllerView::is_active(std::int32_t broker) const {
  const auto* registration = image.broker(kafka::NodeId(broker));
  return registration != nullptr && registration->is_active();
}

TopicRules ControllerView::rules_of(const std::string& topic) const {
  TopicRules rules;
  rules.min_isr = min_isr_of(configs, image, topic);
  rules.is_unclean_allowed = configs.topic_value(image, topic, kUncleanElection).text == "true";
  return rules;
}

TopicRules ControllerView::rules_of(const Topic& topic, const TopicRules& defaults) const {
  const Configs& own = image.configs({ResourceType::kTopic, topic.name});
  return own.contains(kMinIsr) || own.contains(kUncleanElection) ? rules_of(topic.name) : defaults;
}

bool ControllerView::may_host_leader(std::int32_t broker, const Partition& partition) const {
  const auto* registration = image.broker(kafka::NodeId(broker));
  if (registration == nullptr) return false;
  const base::Uuid directory = partition.directory_of(kafka::NodeId(broker));
  if (directory == kUnassigned || directory == kMigrating) return true;
  if (directory == kLost) return false;
  const auto& online = registration->directories;
  return online.empty() || std::ranges::find(online, directory) != online.end();
}

base::Uuid ControllerView::default_directory(std::int32_t broker) const {
  const auto* registration = image.broker(kafka::NodeId(broker));
  // With one directory it is clear where the replica goes; with several the broker chooses and tells.
  const bool has_one = registration != nullptr && registration->directories.size() == 1;
  return has_one ? registration->directories.front() : kUnassigned;
}

PartitionChange ControllerView::start_change(const Topic& topic, const TopicRules& rules, std::int32_t index,
                                             const Partition& partition, const Movement& movement) const {
  PartitionChange change(topic.id, index, partition);
  change.is_elr_enabled = is_elr_enabled();
  change.min_isr = rules.min_isr;
  if (rules.is_unclean_allowed && !movement.is_clean) change.election = Election::kUnclean;
  change.defers_unclean_election = options.unclean_recovery_timeout > base::Duration::zero();
  change.lossy_broker = movement.lossy;
  std::erase_if(change.isr, [&](std::int32_t id) { return id == movement.leaving || id == movement.lossy; });
  change.may_lead = [*this, movement, &partition](std::int32_t id) {
    if (id == movement.leaving || id == movement.lossy) return false;
    return (id == movement.arriving || is_active(id)) && may_host_leader(id, partition);
  };
  if (!resting.is_empty() || !demoted.empty()) {
    change.rests = [*this](std::int32_t id) { return resting.contains(kafka::NodeId(id)) || is_demoted(id); };
  }
  bool has_handed_over = false;
  if (partition.leader == movement.leaving) {
    has_handed_over = handovers.prefer_ready(change);
  } else if (partition.leader != movement.lossy && demotions.must_hand_over(image, change)) {
    change.handovers = &handovers;
  }
  if (change.isr.empty() && !rules.is_unclean_allowed && !has_handed_over && !movement.has_crashed) {
    const std::vector<std::int32_t>& known = partition.last_known_elr;
    const std::int32_t last =
        partition.leader == kNoLeader && known.size() == 1 ? known.front() : partition.leader;
    if (demotions.may_be_marked(image, last, change)) change.awaited_leader = last;
  }
  return change;
}

Refused ControllerView::check_broker_epoch(std::int32_t id, std::int64_t epoch) const {
  const auto* broker = image.broker(kafka::NodeId(id));
  if (broker == nullptr) {
    return {ErrorCode::kStaleBrokerEpoch, fmt::format("No broker registration found for broker id {}", id)};
  }
  if (broker->epoch != kafka::BrokerEpoch(epoch)) {
    return {ErrorCode::kStaleBrokerEpoch,
            fmt::format("Expected broker epoch {}, but got broker epoch {}", broker->epoch, epoch)};
  }
  return {};
}

}  // namespace penstock::metadata
