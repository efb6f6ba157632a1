// A KafkaCluster as the operator reads it. The schema in crds/kafkacluster.yaml is the source of every field.
//
// Threads: values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "operator/kube/object/object.h"
#include "operator/resources/cluster/balancing.h"
#include "operator/resources/cluster/client_zones.h"
#include "operator/resources/cluster/object_storage.h"
#include "operator/resources/cluster/pool.h"
#include "operator/resources/cluster/security.h"
#include "operator/resources/schema/inherited_metadata.h"
#include "operator/resources/schema/schema.h"
#include "operator/resources/values/quotas.h"

namespace penstock::resources {

inline constexpr const char* kZoneLabel = "topology.kubernetes.io/zone";

struct KafkaCluster {
  struct TopicDefaults {
    std::optional<std::int32_t> partitions;
    std::optional<std::int32_t> replication_factor;
    std::optional<std::int32_t> min_in_sync_replicas;
  };

  struct LostBrokers {
    bool is_replaced = false;  // Else it is only told.
    std::int64_t after_ms = 0;
  };

  kube::ObjectMeta meta;
  // The one without a name first, also when it has no replicas, then those of spec.pools.
  std::vector<Pool> pools{Pool{}};
  std::string image;
  TopicDefaults topic_defaults;
  std::map<std::string, std::string> config;
  std::map<std::string, std::int16_t> features;  // The levels that spec.features names.
  std::string resources_json;                    // Of the broker's container, or empty.
  std::string pod_template_json;                 // What is to be different in the pods, or empty.
  std::int64_t undelete_window_ms = 0;           // How long a deleted topic can be taken back.
  std::string rack_topology_key = kZoneLabel;    // This label of a broker's node is its rack.
  bool requires_racks = false;                   // spec.rack is set, so a node without the label is a fault.
  std::map<std::string, std::string> service_account_annotations;
  InheritedMetadata inherited;
  LostBrokers lost_brokers;
  bool reverts_rollouts = true;  // This is spec.rollout.onFailure.
  Balancing balancing;
  kafka::QuotaRates default_quotas;
  std::optional<ClientZones> client_zones;
  Security security;
  std::optional<ObjectStorage> object_storage;
  std::optional<ObjectStorage> backup_storage;  // It is empty if backups use `object_storage`.
  std::optional<BackupSchedule> backups;
  std::optional<RestoreSource> restore_from;
  bool is_suspended = false;
  bool is_hibernated = false;  // No broker is to run.
  std::optional<bool> has_network_policy;
  std::string restarted_at;  // The annotation that asks for a restart of the brokers (restart.h), or empty.
  // The end of the Service names that clients use: ".svc", or ".svc.DOMAIN" with the operator's
  // --cluster-domain.
  std::string service_suffix = ".svc";

  // That are asked for, over all pools.
  std::int32_t brokers() const;
  // The pool whose replicas are spec.replicas.
  const Pool& scaled_pool() const { return pools[scaled_pool_index]; }
  std::size_t scaled_pool_index = 0;

  // Of so many brokers, when `asked` voters are asked for: an odd number, as far as there are brokers.
  static std::int32_t voters_of(std::int32_t replicas, std::int32_t asked) {
    return replicas < 3 ? 1 : replicas < 5 ? 3 : asked;
  }
  // What a topic gets that does not say it itself: as many replicas as there are brokers, up to three, and
  // one of three may fail without stopping those who write with acks=all.
  std::int32_t default_replication_factor(std::int32_t brokers) const;
  std::int32_t default_min_in_sync_replicas(std::int32_t brokers) const;

  // ERRORS: kInvalidArgument listing every field that is wrong.
  static base::Result<KafkaCluster> parse(const Json& object);
  // If the spec is invalid, this leaves out the fields that an API server cannot validate: the config, the
  // image, and the resources and templates of the pods.
  static base::Result<KafkaCluster> parse_valid_fields(const Json& object);
};

}  // namespace penstock::resources
