// Coordinates one mirror. One loop follows the source. The other uses only this cluster, so that a failover
// and the status do not wait for a source that is silent.
//
// Threads: the reactor of the mirrors. Lifetime: stop() before destruction. The log outlives it.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "broker/mirror/definition.h"
#include "broker/mirror/source_sync.h"

namespace penstock::mirror {

class MirrorCoordinator {
 public:
  MirrorCoordinator(const BrokerContext& broker, Definition definition, StateLog& log);

  void start();
  aio::Task<> stop();

  std::optional<SendBufferLimit> send_buffer_limit() const {
    return sync_ ? sync_->send_buffer().limit() : std::nullopt;
  }

 private:
  aio::Task<> follow_source();
  aio::Task<> follow_cluster();
  aio::Task<> expire_dry_run();
  aio::Task<> apply_rules();
  // Brings the phases and the problems of the state up to date.
  void update_state();
  void update_topic(const LocalTopic& local, TopicState& state) const;

  const Definition definition_;
  const Spec spec_;
  aio::CancelSource stopping_;
  const ClusterClient cluster_;
  const MirrorContext context_;
  std::unique_ptr<SourceClient> source_;  // These two are null if the definition has no source.
  std::unique_ptr<SourceSync> sync_;
  std::optional<std::vector<Problem>> source_problems_;  // It is set after the first pass.
  aio::Gate gate_;
};

}  // namespace penstock::mirror
