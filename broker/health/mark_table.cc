#include "broker/health/mark_table.h"

#include <algorithm>

namespace penstock::health {

void MarkTable::record(const Report& report, const metadata::MetadataImage& image) {
  // A majority that calls a broker silent includes a voter that has its newest confirmed list.
  for (const BrokerWait& silent : report.silent_brokers) {
    if (const auto found = marks_.find(kafka::NodeId(silent.broker_id)); found != marks_.end())
      found->second.versions.newest = std::max(found->second.versions.newest, silent.marks_version);
  }
  const metadata::BrokerRegistration* broker = image.broker(kafka::NodeId(report.node_id));
  if (broker == nullptr || broker->incarnation_id != report.incarnation_id) return;
  const auto known = marks_.find(broker->id);
  if (known == marks_.end() || known->second.incarnation_id != broker->incarnation_id) {
    // Until it has been unfenced, the new process has led nothing, and its log is that of the previous one.
    if (broker->is_fenced) return;
    std::erase_if(marks_, [&image](const auto& entry) { return image.broker(entry.first) == nullptr; });
    marks_[broker->id] = {.incarnation_id = broker->incarnation_id};
  }
  Marks& marks = marks_.at(broker->id);
  marks.versions.newest = std::max(marks.versions.newest, report.marks_version);
  if (!report.has_marks || report.marks_version <= marks.versions.held) return;
  marks.versions.held = report.marks_version;
  marks.partitions.clear();
  for (const auto& topic : report.marks) {
    for (const std::int32_t index : topic.partitions) marks.partitions.emplace_back(topic.topic_id, index);
  }
  std::ranges::sort(marks.partitions);
}

MarkTable::Versions MarkTable::versions_of(const metadata::BrokerRegistration& broker) const {
  const auto found = marks_.find(broker.id);
  const bool is_current = found != marks_.end() && found->second.incarnation_id == broker.incarnation_id;
  return is_current ? found->second.versions : Versions();
}

const MarkTable::Marks* MarkTable::complete_marks(const metadata::BrokerRegistration& broker) const {
  const auto found = marks_.find(broker.id);
  if (found == marks_.end()) return nullptr;
  const Marks& marks = found->second;
  if (!broker.is_fenced && marks.incarnation_id != broker.incarnation_id) return nullptr;
  return marks.versions.held >= 0 && marks.versions.held >= marks.versions.newest ? &marks : nullptr;
}

bool MarkTable::may_be_marked(const metadata::BrokerRegistration& leader, const base::Uuid& topic_id,
                              std::int32_t index, const metadata::Partition& partition) const {
  if (complete_marks(leader) == nullptr) return true;
  // A new leader may have records of its predecessor that the other replicas lack.
  return std::ranges::any_of(partition.replicas, [&](std::int32_t id) {
    const auto found = marks_.find(kafka::NodeId(id));
    return found != marks_.end() &&
           std::ranges::binary_search(found->second.partitions, std::pair(topic_id, index));
  });
}

bool MarkTable::lacks_marks_of_replica(const metadata::Partition& partition,
                                       const metadata::MetadataImage& image) const {
  return std::ranges::any_of(partition.replicas, [&](std::int32_t id) {
    const metadata::BrokerRegistration* broker = image.broker(kafka::NodeId(id));
    return broker != nullptr && !broker->is_fenced && complete_marks(*broker) == nullptr;
  });
}

bool MarkTable::may_lead_marked(const metadata::BrokerRegistration& broker,
                                const metadata::MetadataImage& image) const {
  const Marks* marks = complete_marks(broker);
  return marks == nullptr || std::ranges::any_of(marks->partitions, [&](const auto& key) {
           const metadata::Partition* partition = image.partition(key.first, kafka::PartitionId(key.second));
           return partition != nullptr && partition->leader == broker.id.value();
         });
}

}  // namespace penstock::health
