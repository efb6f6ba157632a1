// What kafka-reassign-partitions asks of a cluster, in the terms of assignment.h.
//
// ERRORS of all: those of the admin client, and what the cluster refuses, in its words.
// Threads: one; calls block.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "cli/client/blocking_admin.h"
#include "cli/reassign/assignment.h"

namespace penstock::reassign {

using cli::BlockingAdmin;

base::Result<Moves> read_moves(BlockingAdmin& admin);
// Topics that are not there are left out.
base::Result<Replicas> read_replicas(BlockingAdmin& admin, const std::set<std::string>& topics);

// Where a broker has a replica, and where it is moving it; each is empty when there is none.
struct Place {
  std::string directory;
  std::string future;
};
base::Result<std::map<TopicPartition, Place>> read_places(BlockingAdmin& admin, std::int32_t broker,
                                                          const std::set<TopicPartition>& partitions);

// Without brokers a partition's move is cancelled. Returns "\ntopic-0: why" for each that was refused.
base::Result<std::string> ask_to_move(BlockingAdmin& admin, const Replicas& wanted, bool may_change_factor);
// Returns the replicas that are in their directories, or on their way: the broker has not got the others yet.
base::Result<std::set<TopicPartition>> ask_for_directories(
    BlockingAdmin& admin, std::int32_t broker, const std::map<TopicPartition, std::string>& wanted);

// Without a value the config is deleted.
using Settings = std::vector<std::pair<std::string, std::optional<std::string>>>;
// `type` is kafka::kResourceTopic or kafka::kResourceBroker.
base::Result<> change_configs(BlockingAdmin& admin, std::int8_t type,
                              const std::map<std::string, Settings>& resources);

}  // namespace penstock::reassign
