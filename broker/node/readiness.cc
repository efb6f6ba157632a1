#include "broker/node/readiness.h"

#include <algorithm>
#include <set>
#include <vector>

#include <fmt/format.h>

#include "broker/metadata/broker_ids.h"

namespace penstock::metadata {
namespace {

// Those of the partition that lack records and can get them.
template <typename Visit>
void for_each_lagging(const Partition& partition, Visit visit) {
  if (partition.leader == kNoLeader || partition.isr.size() >= partition.replicas.size()) return;
  for (const std::int32_t id : partition.replicas) {
    if (!contains(partition.isr, id) && !contains(partition.adding_replicas, id)) visit(id);
  }
}

// After a crash of all brokers each may lag behind another. Clients still need one that is ready to begin
// with, so the first takes that on until another is in sync; all the others keep evictions away.
bool must_stand_in(const MetadataImage& image, kafka::NodeId self) {
  const bool is_first = std::ranges::none_of(
      image.brokers(), [self](const auto& entry) { return entry.first < self && entry.second->is_active(); });
  if (!is_first) return false;
  std::set<std::int32_t> lagging;
  image.for_each_topic([&](const Topic& topic) {
    for (const auto& partition : topic.partitions) {
      if (partition) for_each_lagging(*partition, [&](std::int32_t id) { lagging.insert(id); });
    }
  });
  return std::ranges::all_of(image.brokers(), [&](const auto& entry) {
    return !entry.second->is_active() || lagging.contains(entry.first.value());
  });
}

}  // namespace

std::string Readiness::find_lag(const MetadataImage& image) {
  std::string lag;
  image.for_each_topic_from(look_from_, [&](const Topic& topic) {
    for (std::int32_t index = 0; index < topic.partition_count() && lag.empty(); ++index) {
      const Partition* partition = topic.partition(kafka::PartitionId(index));
      if (partition == nullptr) continue;
      for_each_lagging(*partition, [&](std::int32_t id) {
        if (id == self_.value()) lag = fmt::format("{}-{}", topic.name, index);
      });
    }
    if (!lag.empty()) look_from_ = topic.id;
    return lag.empty();
  });
  return lag;
}

std::string Readiness::why_not(const MetadataImage& image) {
  if (was_in_sync_) return {};
  const BrokerRegistration* own = image.broker(self_);
  if (own == nullptr || own->incarnation_id != incarnation_ || !own->is_active())
    return "the broker is not registered and unfenced yet";
  const std::string lag = find_lag(image);
  was_in_sync_ = lag.empty();
  if (was_in_sync_ || must_stand_in(image, self_)) return {};
  return fmt::format("the replica of {} is not in sync yet", lag);
}

}  // namespace penstock::metadata
