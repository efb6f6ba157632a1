// Limits and predicates that all partition reassignments share.
//
// Threads: pure functions.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "operator/admin/topic_admin.h"

namespace penstock::reconcile {

// These are the default limits: the concurrent moves of a cluster, and what each broker sends and fetches.
inline constexpr std::size_t kMovesMax = 20;
inline constexpr std::int64_t kMoveBytesPerSecond = 50 << 20;

using PartitionKey = std::pair<std::string, std::int32_t>;  // It holds a topic name and a partition index.

// Whether a topic config says which replicas are throttled.
bool is_throttle_mark(std::string_view config);

// Kafka's own topics, whose replicas are the operator's to choose.
bool is_internal_topic(std::string_view topic);

// They get up to this many replicas when brokers are added.
inline constexpr std::size_t kRaisedReplicas = 3;

std::size_t count_moves(const ClusterLayout& layout);

// Whether the partition has that many replicas, or will have when its move is done.
bool has_factor(const PartitionState& partition, std::int32_t factor);

// Returns whether a running reassignment changes the partition's replication factor.
inline bool is_changing_factor(const PartitionState& partition) {
  return partition.adding.size() != partition.removing.size();
}

// Returns the number of replicas without those that a reassignment is adding.
inline std::int32_t count_original_replicas(const PartitionState& partition) {
  return static_cast<std::int32_t>(partition.replicas.size() - partition.adding.size());
}

// Returns min.insync.replicas, or `otherwise` if the configs do not set it.
std::int32_t min_isr_in(const Configs& configs, std::int32_t otherwise);

// Kafka caps min.insync.replicas at the number of replicas, including those that are still being copied.
bool is_writable(const PartitionState& partition, std::int32_t min_isr);

// Returns the highest min ISR up to `wanted` at which every currently writable partition stays writable.
std::int32_t writable_min_isr(const std::vector<PartitionState>& layout, std::int32_t current,
                              std::int32_t wanted);

// Returns whether a cancellation keeps the partition as available as it is.
bool can_cancel_move(const PartitionState& partition);

bool has_id(const std::vector<std::int32_t>& ids, std::int32_t id);
std::vector<std::int32_t> without_ids(std::vector<std::int32_t> ids,
                                      const std::vector<std::int32_t>& removed);

// Returns the IDs of the unfenced brokers.
std::vector<std::int32_t> broker_ids_of(const ClusterLayout& layout);

// Returns null if the layout has no such partition.
const PartitionState* find_partition(const ClusterLayout& layout, const std::string& topic,
                                     std::int32_t index);

// Calls `visit(topic, index, partition)` for each partition.
template <typename Visit>
void for_each_partition(const ClusterLayout& layout, Visit visit) {
  for (const auto& [topic, partitions] : layout.topics) {
    for (std::size_t i = 0; i < partitions.size(); ++i)
      visit(topic, static_cast<std::int32_t>(i), partitions[i]);
  }
}

}  // namespace penstock::reconcile
