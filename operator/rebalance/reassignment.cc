#include "operator/rebalance/reassignment.h"

#include <algorithm>
#include <cstdlib>

#include "kafka/system_topics.h"
#include "operator/resources/topic/config_changes.h"

namespace penstock::reconcile {

std::vector<std::int32_t> PartitionState::target() const { return without_ids(replicas, removing); }

bool is_throttle_mark(std::string_view config) {
  return config == resources::kLeaderMarks || config == resources::kFollowerMarks;
}

bool is_internal_topic(std::string_view topic) { return kafka::is_system_topic(topic); }

std::size_t count_moves(const ClusterLayout& layout) {
  std::size_t count = 0;
  for (const auto& [name, partitions] : layout.topics) {
    count += static_cast<std::size_t>(std::count_if(
        partitions.begin(), partitions.end(), [](const PartitionState& one) { return one.is_moving(); }));
  }
  return count;
}

bool has_factor(const PartitionState& partition, std::int32_t factor) {
  return static_cast<std::int32_t>(partition.target().size()) == factor;
}

std::int32_t min_isr_in(const Configs& configs, std::int32_t otherwise) {
  const auto found = configs.find(resources::kMinIsr);
  return found == configs.end() ? otherwise : std::atoi(found->second.c_str());
}

bool is_writable(const PartitionState& partition, std::int32_t min_isr) {
  return std::ssize(partition.isr) >= std::min<std::ptrdiff_t>(min_isr, std::ssize(partition.replicas));
}

std::int32_t writable_min_isr(const std::vector<PartitionState>& layout, std::int32_t current,
                              std::int32_t wanted) {
  for (const PartitionState& one : layout) {
    if (is_writable(one, current) && !is_writable(one, wanted))
      wanted = static_cast<std::int32_t>(one.isr.size());
  }
  return wanted;
}

bool can_cancel_move(const PartitionState& partition) {
  const auto remaining = std::ssize(without_ids(partition.isr, partition.adding));
  return remaining > 0 &&
         (remaining == std::ssize(partition.isr) || remaining == count_original_replicas(partition));
}

bool has_id(const std::vector<std::int32_t>& ids, std::int32_t id) {
  return std::find(ids.begin(), ids.end(), id) != ids.end();
}

std::vector<std::int32_t> without_ids(std::vector<std::int32_t> ids,
                                      const std::vector<std::int32_t>& removed) {
  std::erase_if(ids, [&removed](std::int32_t id) { return has_id(removed, id); });
  return ids;
}

std::vector<std::int32_t> broker_ids_of(const ClusterLayout& layout) {
  std::vector<std::int32_t> ids;
  for (const BrokerState& broker : layout.brokers) ids.push_back(broker.id);
  return ids;
}

const PartitionState* find_partition(const ClusterLayout& layout, const std::string& topic,
                                     std::int32_t index) {
  const auto found = layout.topics.find(topic);
  if (found == layout.topics.end() || index < 0 || index >= std::ssize(found->second)) return nullptr;
  return &found->second[static_cast<std::size_t>(index)];
}

}  // namespace penstock::reconcile
