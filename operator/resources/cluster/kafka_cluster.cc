#include "operator/resources/cluster/kafka_cluster.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/resources/cluster/restart.h"
#include "operator/resources/schema/validation.h"
#include "operator/resources/values/duration.h"

namespace penstock::resources {

std::int32_t KafkaCluster::brokers() const {
  std::int32_t count = 0;
  for (const Pool& pool : pools) count += pool.has_brokers ? pool.replicas : 0;
  return count;
}

std::int32_t KafkaCluster::default_replication_factor(std::int32_t brokers) const {
  return topic_defaults.replication_factor.value_or(std::min(3, brokers));
}

std::int32_t KafkaCluster::default_min_in_sync_replicas(std::int32_t brokers) const {
  return topic_defaults.min_in_sync_replicas.value_or(default_replication_factor(brokers) < 3 ? 1 : 2);
}

namespace {

// What a pool does not say of its volumes is as in spec.storage.
void read_storage(const Json& storage, Pool& pool) {
  if (storage.contains("size")) pool.volume_size = storage["size"];
  // The metadata log of a dedicated controller does not grow with the topics.
  if (storage.contains("maxSize") && pool.has_brokers) pool.max_volume_size = storage["maxSize"];
  if (storage.contains("storageClassName")) pool.storage_class_name = storage["storageClassName"];
}

Pool read_pool(const Json& spec, const Json& item) {
  Pool pool;
  pool.name = item["name"];
  pool.has_brokers = item["roles"][0] == "Broker";
  pool.replicas = item.value("replicas", spec["replicas"].get<std::int32_t>());
  pool.controllers = pool.has_brokers ? 0 : pool.replicas;
  read_storage(spec["storage"], pool);
  const Json& own = kube::object_at(item, "/storage");
  read_storage(own, pool);
  if (own.contains("size")) pool.storage_field = "spec.pools." + pool.name + ".storage";
  if (own.contains("maxSize")) pool.max_volume_size_field = "spec.pools." + pool.name + ".storage.maxSize";
  if (item.contains("resources")) pool.resources_json = item["resources"].dump();
  if (item.contains("podTemplate")) pool.pod_template_json = item["podTemplate"].dump();
  pool.inherits_pod_template = kube::flag_at(item, "/inheritPodTemplate", true);
  return pool;
}

// The first is the one without a name. spec.replicas are its own, unless one of the others says no number.
// Its lowest brokers are the controllers where no pool is there for that.
void read_pools(const Json& spec, KafkaCluster& cluster) {
  cluster.pools = {Pool{.replicas = spec["replicas"]}};
  read_storage(spec["storage"], cluster.pools.front());
  bool has_controllers = false;
  for (const Json& item : kube::list_at(spec, "/pools")) {
    if (!item.contains("replicas")) cluster.scaled_pool_index = cluster.pools.size();
    cluster.pools.push_back(read_pool(spec, item));
    has_controllers = has_controllers || cluster.pools.back().controllers > 0;
  }
  Pool& unnamed = cluster.pools.front();
  if (cluster.scaled_pool_index > 0) unnamed.replicas = 0;
  const bool is_quorum = !has_controllers && unnamed.replicas > 0;
  unnamed.controllers = is_quorum ? KafkaCluster::voters_of(unnamed.replicas, spec["voters"]) : 0;
}

}  // namespace

base::Result<KafkaCluster> KafkaCluster::parse(const Json& object) {
  if (const auto errors = validate(object); !errors.empty()) {
    return base::fail(base::Errc::kInvalidArgument, join(errors));
  }
  Json normal = object;
  normalize(normal);
  const Json& spec = normal["spec"];
  KafkaCluster cluster;
  cluster.meta = kube::read_meta(object);
  read_pools(spec, cluster);
  cluster.image = kube::text_at(spec, "/image");
  if (spec.contains("topicDefaults")) {
    const Json& defaults = spec["topicDefaults"];
    cluster.topic_defaults.partitions = kube::int_at(defaults, "/partitions");
    cluster.topic_defaults.replication_factor = kube::int_at(defaults, "/replicationFactor");
    cluster.topic_defaults.min_in_sync_replicas = kube::int_at(defaults, "/minInSyncReplicas");
  }
  if (spec.contains("config")) cluster.config = kube::text_map(spec["config"]);
  for (const auto& [name, level] : kube::object_at(spec, "/features").items())
    cluster.features[name] = level.get<std::int16_t>();
  if (spec.contains("resources")) cluster.resources_json = spec["resources"].dump();
  if (const Json& pods = kube::object_at(spec, "/podTemplate"); !pods.empty())
    cluster.pod_template_json = pods.dump();
  cluster.undelete_window_ms = parse_duration_ms(kube::text_at(spec, "/undeleteWindow")).value_or(0);
  cluster.service_account_annotations = kube::text_map(kube::object_at(spec, "/serviceAccountAnnotations"));
  cluster.inherited = InheritedMetadata::of_cluster(object);
  cluster.balancing = read_balancing(spec);
  TRY_ASSIGN(cluster.default_quotas, parse_quotas(kube::object_at(spec, "/defaultQuotas")));
  cluster.client_zones = ClientZones::of_spec(spec);
  cluster.rack_topology_key = kube::text_at(spec, "/rack/topologyKey", kZoneLabel);
  cluster.requires_racks = spec.contains("rack");
  cluster.lost_brokers.is_replaced = kube::text_at(spec, "/lostBrokers/policy") == "Replace";
  cluster.lost_brokers.after_ms = parse_duration_ms(kube::text_at(spec, "/lostBrokers/after")).value_or(0);
  cluster.reverts_rollouts = kube::text_at(spec, "/rollout/onFailure") != "Halt";
  cluster.security = read_security(cluster.meta.name, spec);
  cluster.object_storage = read_object_storage(cluster.meta, spec);
  cluster.backup_storage = read_backup_storage(cluster.meta, spec);
  cluster.backups = read_backup_schedule(spec);
  cluster.restore_from = read_restore_source(spec);
  cluster.is_suspended = spec.value("suspend", false);
  cluster.is_hibernated = kube::text_at(spec, "/state") == "Hibernated";
  if (spec.contains("networkPolicy")) cluster.has_network_policy = spec["networkPolicy"] == "Managed";
  cluster.restarted_at = kube::annotation_of(object, kRestartedAtAnnotation);
  return cluster;
}

base::Result<KafkaCluster> KafkaCluster::parse_valid_fields(const Json& object) {
  if (auto whole = parse(object); whole || !kube::value_at(object, "/spec").is_object()) return whole;
  const auto strip = [](Json& owner) {
    if (!owner.is_object()) return;
    for (const char* field : {"config", "image", "podTemplate", "resources"}) owner.erase(field);
  };
  Json rest = object;
  Json& spec = rest["spec"];
  strip(spec);
  if (spec.contains("console")) strip(spec["console"]);
  if (spec.contains("pools")) std::ranges::for_each(spec["pools"], strip);
  return parse(rest);
}

}  // namespace penstock::resources
