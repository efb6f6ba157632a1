// What the controller's files on brokers share.
//
// Threads: pure functions.
#pragma once

#include <algorithm>
#include <cstdint>

#include "broker/metadata/image.h"
#include "broker/metadata/records.h"
#include "kafka/messages/broker_registration_change_record.h"

namespace penstock::metadata {

// Of BrokerRegistrationChangeRecord.
inline constexpr std::int8_t kFence = 1;
inline constexpr std::int8_t kUnfence = -1;
inline constexpr std::int8_t kInControlledShutdown = 1;

// One that changes nothing yet.
inline kafka::BrokerRegistrationChangeRecord change_of(const BrokerRegistration& broker) {
  kafka::BrokerRegistrationChangeRecord record;
  record.broker_id = broker.id.value();
  record.broker_epoch = broker.epoch.value();
  return record;
}

inline bool moves_leader(const Record& record) {
  const auto* change = std::get_if<kafka::PartitionChangeRecord>(&record);
  return change != nullptr && change->leader >= 0;
}

inline bool is_in_isr_or_elr(const Partition& partition, kafka::NodeId broker) {
  return partition.is_in_isr(broker) ||
         std::ranges::find(partition.elr, broker.value()) != partition.elr.end();
}

}  // namespace penstock::metadata
