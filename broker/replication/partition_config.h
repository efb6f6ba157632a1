// The configs of a topic that apply to a partition, apart from those of its log.
//
// Threads: It is a plain value.
#pragma once

#include <cstdint>
#include <string>

#include "base/clock.h"
#include "broker/remote/tiering_config.h"
#include "broker/replication/replication_throttle.h"
#include "kafka/record_validation.h"

namespace penstock::replication {

struct PartitionConfig {
  kafka::RecordRules rules;
  std::int32_t min_insync_replicas = 1;
  bool is_deletion_allowed = true;           // cleanup.policy has delete, so DeleteRecords may be used.
  bool is_unclean_election_enabled = false;  // unclean.leader.election.enable
  base::Duration replica_lag_max = base::seconds(30);
  ThrottledReplicas leader_throttled;
  ThrottledReplicas follower_throttled;
  remote::TieringConfig tiering{};
  std::string read_only_owner{};    // If this is set, only the job that it names may append.
  bool is_acks_all_forced = false;  // penstock.force.acks.all

  std::int16_t effective_acks(std::int16_t acks) const {
    return acks == 1 && is_acks_all_forced ? std::int16_t{-1} : acks;
  }
};

}  // namespace penstock::replication
