// The fetchers of one reactor, one for each leader and FetchClass of its partitions.
//
// Lifetime: stop() before the gate is closed. Threads: the reactor of the PartitionSet.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "base/aio/gate.h"
#include "base/aio/transport.h"
#include "broker/replication/config.h"
#include "broker/replication/replica_fetcher.h"

namespace penstock::replication {

class ReplicaFetchers {
 public:
  using OpenChannel = std::function<std::unique_ptr<FetchChannel>(kafka::NodeId leader, FetchClass)>;

  ReplicaFetchers(kafka::NodeId self, const ReplicationConfig& config, PartitionSet& set,
                  aio::Transport& transport, aio::Gate& gate, std::function<bool()> has_disk_space,
                  OpenChannel open_channel);

  // The partition's role, leader or epoch may have changed: it is fetched from whom it follows now.
  void update(const Partition& partition, const std::string& topic);
  void remove(const PartitionKey& key);
  // Epochs or addresses have changed, or a flush has ended.
  void wake();
  void stop();
  // Returns one entry for each leader.
  std::vector<LeaderContact> contacts() const;
  void reconnect_if_overdue(kafka::NodeId leader);
  std::size_t size() const { return fetchers_.size(); }

 private:
  using FetcherId = std::pair<kafka::NodeId, FetchClass>;

  std::shared_ptr<ReplicaFetcher> fetcher_of(FetcherId id);
  void move_to_other_class(FetcherId from, FetcherState::Released partitions);
  void stop_if_empty(FetcherId id);

  const kafka::NodeId self_;
  const ReplicationConfig& config_;
  PartitionSet& set_;
  aio::Transport& transport_;
  aio::Gate& gate_;
  const std::function<bool()> has_disk_space_;  // See LogRefetch::Hooks.
  const OpenChannel open_channel_;
  std::map<FetcherId, std::shared_ptr<ReplicaFetcher>> fetchers_;
  std::map<PartitionKey, FetcherId> fetched_by_;
  bool is_stopped_ = false;
};

}  // namespace penstock::replication
