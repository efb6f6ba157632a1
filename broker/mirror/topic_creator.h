// Creates the local topic for a source's topic, or takes over a local one that has never had a record.
//
// Threads: the reactor of the mirrors. Bounds: Each call makes one attempt.
#pragma once

#include <map>
#include <string>

#include "broker/mirror/mirror_context.h"
#include "broker/mirror/source_client.h"
#include "broker/mirror/source_configs.h"

namespace penstock::mirror {

// More replicas than this are not needed to survive the loss of a broker.
inline constexpr std::int64_t kCopiedReplicasMax = 3;

struct NewTopic {
  std::string name;
  const SourceTopic& source;
  const std::string& source_cluster;
  const MirroredConfigs& configs;
};

class TopicCreator {
 public:
  explicit TopicCreator(const MirrorContext& context) : context_(context) {}

  // An earlier release would ignore that a topic is read-only. ERRORS: kUnsupported if a broker runs one.
  aio::Task<base::Result<>> check_brokers();
  // Reads this cluster's defaults, which the calls below need. ERRORS: those of ClusterClient.
  aio::Task<base::Result<>> load_defaults();
  bool has_tiered_storage() const { return has_tiered_storage_; }
  // A copy gets the default replication factor, or that of its source up to three if the brokers allow it.
  std::int64_t replicas_for(const SourceTopic& source) const;

  // Checks what create() needs, and changes nothing. ERRORS of both: those of ClusterClient, and
  // kAlreadyExists.
  aio::Task<base::Result<>> check(NewTopic topic) const;
  aio::Task<base::Result<>> create(NewTopic topic) const;

 private:
  std::map<std::string, std::string> initial_configs(const NewTopic& topic) const;
  aio::Task<base::Result<>> send_creation(const NewTopic& topic, bool is_validation) const;
  aio::Task<base::Result<>> check_claimable(const NewTopic& topic, TopicPtr existing) const;
  aio::Task<base::Result<>> begin_claim(const NewTopic& topic, TopicPtr existing) const;
  aio::Task<base::Result<>> finish_claim(const NewTopic& topic) const;

  const MirrorContext& context_;
  std::map<kafka::NodeId, kafka::BrokerEpoch> checked_brokers_;
  std::int64_t default_replicas_ = 0;  // It is zero until the defaults are loaded.
  bool has_tiered_storage_ = false;
};

}  // namespace penstock::mirror
