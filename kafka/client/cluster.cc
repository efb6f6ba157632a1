#include "kafka/client/cluster.h"

#include <algorithm>

#include "kafka/client/endpoint.h"

namespace penstock::view {

namespace {

using Number = std::optional<std::int64_t>;

Number sum_of(const std::vector<Partition>& partitions, Number (Partition::*part)() const) {
  std::int64_t sum = 0;
  for (const Partition& partition : partitions) {
    const Number number = (partition.*part)();
    if (!number) return std::nullopt;
    sum += *number;
  }
  return sum;
}

}  // namespace

std::string Broker::address() const {
  return host.empty() ? "" : kafka::Endpoint{host, static_cast<std::uint16_t>(port)}.to_string();
}

Number Broker::bytes() const {
  if (log_dirs.empty()) return std::nullopt;
  std::int64_t sum = 0;
  for (const LogDir& dir : log_dirs) sum += dir.bytes;
  return sum;
}

Number Partition::records() const {
  if (!start_offset || !end_offset) return std::nullopt;
  return std::max<std::int64_t>(*end_offset - *start_offset, 0);
}

Number Partition::bytes() const {
  Number largest;
  for (const auto& [broker, size] : replica_bytes) {
    if (broker == leader) return size;
    largest = std::max(largest.value_or(0), size);
  }
  return largest;
}

std::string_view health_name(Health health) {
  constexpr std::string_view kNames[] = {"healthy",          "moving",        "unknown",
                                         "under-replicated", "under-min-isr", "offline"};
  return kNames[static_cast<std::size_t>(health)];
}

const Partition* Topic::partition(std::int32_t index) const {
  const auto found = std::ranges::lower_bound(partitions, index, {}, &Partition::index);
  return found != partitions.end() && found->index == index ? &*found : nullptr;
}

std::set<TopicPartition> Topic::online() const {
  std::set<TopicPartition> led;
  for (const Partition& one : partitions) {
    if (one.leader) led.insert({name, one.index});
  }
  return led;
}

std::size_t Topic::replication_factor() const {
  return partitions.empty() ? 0 : partitions.front().replication_factor();
}

Health Topic::health_of(const Partition& partition) const {
  if (!partition.leader) return Health::kOffline;
  // Brokers ask for no more replicas than there are.
  const auto needed = std::min(static_cast<std::size_t>(min_isr.value_or(1)), partition.replication_factor());
  if (partition.in_sync.size() < needed) return Health::kUnderMinIsr;
  if (partition.is_under_replicated()) return Health::kUnderReplicated;
  if (partition.is_stale) return Health::kUnknown;
  return partition.is_moving() ? Health::kMoving : Health::kHealthy;
}

Health Topic::health() const {
  Health worst = Health::kHealthy;
  for (const Partition& one : partitions) worst = std::max(worst, health_of(one));
  return worst;
}

Number Topic::records() const { return sum_of(partitions, &Partition::records); }
Number Topic::bytes() const { return sum_of(partitions, &Partition::bytes); }

Number Quorum::lag_of(const QuorumNode& node) const {
  if (node.end_offset < 0) return std::nullopt;
  return std::max<std::int64_t>(high_watermark - node.end_offset, 0);
}

Number Quorum::silence_ms_of(const QuorumNode& node) const {
  if (node.id == leader) return 0;
  if (!node.last_fetch_ms) return std::nullopt;
  // The leader's own row has the time of the response.
  return *std::ranges::max(nodes, {}, &QuorumNode::last_fetch_ms).last_fetch_ms - *node.last_fetch_ms;
}

const Broker* Cluster::broker(std::int32_t broker_id) const {
  const auto found = std::ranges::lower_bound(brokers, broker_id, {}, &Broker::id);
  return found != brokers.end() && found->id == broker_id ? &*found : nullptr;
}

const Topic* Cluster::topic(std::string_view name) const {
  const auto found = std::ranges::lower_bound(topics, name, {}, &Topic::name);
  return found != topics.end() && found->name == name ? &*found : nullptr;
}

std::expected<kafka::NodeId, kafka::ErrorCode> Cluster::leader_of(const TopicPartition& where) const {
  if (const auto found = refused.find(where.topic); found != refused.end())
    return std::unexpected(found->second);
  const Topic* known = topic(where.topic);
  const Partition* partition = known == nullptr ? nullptr : known->partition(where.partition);
  if (partition == nullptr) return std::unexpected(kafka::ErrorCode::kUnknownTopicOrPartition);
  if (!partition->leader) return std::unexpected(kafka::ErrorCode::kLeaderNotAvailable);
  return kafka::NodeId(*partition->leader);
}

base::Result<> Cluster::check_topics() const {
  for (const auto& [name, code] : refused) {
    if (code != kafka::ErrorCode::kUnknownTopicOrPartition)
      return base::fail(kafka::response_error(code).context("topic " + name));
  }
  return {};
}

}  // namespace penstock::view
