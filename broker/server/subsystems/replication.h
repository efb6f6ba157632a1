// This broker's replicas, and its connections to the other brokers.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "broker/handlers/records/fetch_session.h"
#include "broker/handlers/records/replica_waits.h"
#include "broker/peers/broker_links.h"
#include "broker/replication/config.h"
#include "broker/replication/replica_manager.h"
#include "broker/server/subsystems/security.h"
#include "broker/server/subsystems/storage.h"

namespace penstock::server {

class ReplicationSubsystem final : public Subsystem {
 public:
  ReplicationSubsystem(NodeContext& context, SecuritySubsystem& security, StorageSubsystem& storage)
      : Subsystem(context, Role::kBroker, {&config_}), security_(security), storage_(storage) {}

  base::Result<> open() override;
  void fit_to_memory() override;
  void describe(nlohmann::ordered_json& broker) const override;
  void write_metrics(base::Exposition& out) const override;
  aio::Task<base::Result<>> start() { return replicas_->start(node().control()); }
  // Ends the requests that wait for a disk read or for a replica to open.
  void begin_stop();
  aio::Task<base::Result<>> stop(kafka::BrokerEpoch epoch) {
    return replicas_->stop(node().control(), epoch);
  }

  const replication::ReplicationConfig& config() const { return config_; }
  // `purpose` becomes part of the client ID.
  std::unique_ptr<peers::BrokerLinks> make_links(std::string_view purpose);
  // These connections are on the bulk reactor.
  std::unique_ptr<peers::BrokerLinks> make_bulk_links(std::string_view purpose);
  // Returns the transport to other brokers for use on `lane`.
  aio::Transport& transport(const aio::Reactor& lane) const;

 private:
  std::unique_ptr<peers::BrokerLinks> make_links_on(std::vector<peers::BrokerLinks::Lane> lanes,
                                                    std::string_view purpose);

  SecuritySubsystem& security_;
  StorageSubsystem& storage_;
  replication::ReplicationConfig config_;
  std::vector<std::unique_ptr<aio::Transport>> transports_;  // Each lane has one.
  std::unique_ptr<aio::Transport> bulk_transport_;
  std::size_t links_made_ = 0;
  std::unique_ptr<replication::ReplicaManager> replicas_;
  std::unique_ptr<handlers::FetchSessions> fetch_sessions_;
  std::unique_ptr<handlers::ReplicaWaits> replica_waits_;
};

}  // namespace penstock::server
