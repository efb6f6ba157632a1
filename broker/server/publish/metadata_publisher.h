// Carries each new metadata image to what depends on it: the replicas of this broker, and the
// coordinators of the internal topics' partitions that it leads or follows.
//
// Images are applied one after the other, in order. Handlers see a new image before its replicas are ready,
// and hold requests for those replicas until then (handlers/replica_waits.h). Until an image has the
// registration of this process, logs are opened but nothing is led or followed.
//
// Threads: the control reactor.
// Lifetime: start(), then stop() before destruction.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "base/aio/completion.h"
#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "broker/coordinator/group/group_coordinators.h"
#include "broker/coordinator/share/share_coordinators.h"
#include "broker/handlers/records/replica_waits.h"
#include "broker/metadata/config_view.h"
#include "broker/metadata/image_source.h"
#include "broker/replication/replica_manager.h"
#include "broker/security/client_quotas.h"
#include "broker/server/publish/image_scan.h"
#include "broker/server/publish/log_end_reporter.h"
#include "broker/server/publish/topic_settings.h"

namespace penstock::server {

// Returns where other brokers connect to `broker`: on `listener`, or else on its first one. It is null if
// there is none.
const metadata::Endpoint* peer_endpoint(const metadata::BrokerRegistration& broker,
                                        const std::string& listener);

class MetadataPublisher {
 public:
  struct Parts {
    kafka::NodeId self;
    aio::Reactor& reactor;
    metadata::ImageSource& images;
    const metadata::BrokerConfigView& config;
    replication::ReplicaManager& replicas;
    coordinator::GroupCoordinators& groups;
    coordinator::ShardTable* transactions = nullptr;               // Null: there are none.
    coordinator::ShareCoordinators* share_coordinators = nullptr;  // It may be null.
    std::atomic<std::int16_t>* transaction_version = nullptr;      // Gets the finalized level of the feature.
    std::int64_t replica_lag_max_ms;
    // Of this process: only its own registration says that it may lead and fetch.
    base::Uuid incarnation_id;
    std::string inter_broker_listener;                // Empty: each broker's first.
    security::ClientQuotas* quotas = nullptr;         // Gets those of each image.
    handlers::ReplicaWaits* replica_waits = nullptr;  // Learns of each image that the replicas follow.
    LogEndReporter* log_ends = nullptr;
    // Receives the broker configs in effect whenever a dynamic one has changed.
    std::function<void(const base::Properties&)> on_broker_configs{};
    // These receive each image before and after the replicas and the coordinators follow it.
    std::function<void(const metadata::MetadataImage&)> before_apply{};
    std::function<void(const metadata::MetadataImage&)> after_apply{};
  };
  explicit MetadataPublisher(Parts parts)
      : parts_(std::move(parts)),
        viewer_{parts_.self, parts_.incarnation_id},
        settings_(parts_.config, parts_.replica_lag_max_ms, parts_.incarnation_id.least_significant) {}

  void start();
  aio::Task<> stop();

  // The newest record that has been applied.
  kafka::Offset applied() const { return applied_; }
  // Resumes once everything up to `offset` has been applied, or when nobody waits any more.
  aio::Task<> wait_applied(kafka::Offset offset);
  void give_up_waiting();
  // Returns how many topics with a replica here have a config that cannot be read.
  std::size_t unreadable_topic_count() const { return unreadable_topics_.size(); }

 private:
  void on_update(const metadata::ImageUpdate& update);
  aio::Task<> apply_all();
  void wake_waiters();
  aio::Task<> apply(metadata::ImageUpdate update);
  void apply_broker_configs(const metadata::ImageUpdate& update) const;
  aio::Task<> update_coordinators(coordinator::ShardTable& shards, const metadata::MetadataImage& before,
                                  const metadata::MetadataImage& after);

  const Parts parts_;
  const Viewer viewer_;
  TopicSettingsReader settings_;
  std::set<base::Uuid> unreadable_topics_;  // At most the topics that are hosted here.
  std::uint64_t subscription_ = 0;
  std::deque<metadata::ImageUpdate> pending_;  // Bounded by the controller's own pace: it waits for commits.
  bool is_applying_ = false;
  kafka::Offset applied_{-1};
  struct Waiter {
    kafka::Offset wanted;
    aio::Completion<bool> done;
  };
  std::deque<Waiter> waiters_;  // A handful: the start of the broker.
  aio::Gate gate_;
};

}  // namespace penstock::server
