// What one voter knows of the partitions that each broker has marked, because they take writes with acks=1 or
// acks=0. docs/adr/0051-marked-partitions.md has the rules.
//
// Threads: It belongs to the control reactor. Bounds: It has one list for each registered broker.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "base/uuid.h"
#include "broker/health/report.h"
#include "broker/metadata/image.h"
#include "kafka/ids.h"

namespace penstock::health {

class MarkTable {
 public:
  // REQUIRES: the report comes from the registered incarnation of its node.
  void record(const Report& report, const metadata::MetadataImage& image);

  struct Versions {
    std::int64_t held = -1;    // This voter has this version of the list.
    std::int64_t newest = -1;  // The broker or another voter has mentioned this version.
  };
  // Returns the versions of the broker's current incarnation.
  Versions versions_of(const metadata::BrokerRegistration& broker) const;
  // Returns false only if it is certain that `leader` has not marked the partition, and no earlier leader is
  // known to have. The list of a broker that has restarted applies until that broker is unfenced.
  bool may_be_marked(const metadata::BrokerRegistration& leader, const base::Uuid& topic_id,
                     std::int32_t index, const metadata::Partition& partition) const;
  // Returns whether the marks of an unfenced replica are unknown, as those of Apache Kafka always are.
  bool lacks_marks_of_replica(const metadata::Partition& partition,
                              const metadata::MetadataImage& image) const;
  // Returns false only if it is certain that the broker leads no partition that it has marked.
  bool may_lead_marked(const metadata::BrokerRegistration& broker,
                       const metadata::MetadataImage& image) const;

 private:
  struct Marks {
    base::Uuid incarnation_id{};
    Versions versions{};
    std::vector<std::pair<base::Uuid, std::int32_t>> partitions;  // They are in ascending order.
  };

  // Returns null unless this voter has the broker's newest list.
  const Marks* complete_marks(const metadata::BrokerRegistration& broker) const;

  std::map<kafka::NodeId, Marks> marks_;
};

}  // namespace penstock::health
