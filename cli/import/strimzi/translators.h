// The translators that strimzi.cc combines. Only this folder includes this header.
//
// Errors: each translator adds findings through the Fields that it reads, and returns what it could
// translate. Threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cli/import/configs.h"
#include "cli/import/listeners.h"
#include "cli/import/pod_template.h"
#include "cli/import/results.h"
#include "cli/import/strimzi/strimzi.h"

namespace penstock::importer::strimzi {

inline constexpr const char* kStrimziClusterLabel = "strimzi.io/cluster";
inline constexpr const char* kPausedAnnotation = "strimzi.io/pause-reconciliation";
inline constexpr const char* kUseConnectorsAnnotation = "strimzi.io/use-connector-resources";
inline constexpr const char* kOAuthPrincipalBuilder =
    "io.strimzi.kafka.oauth.server.OAuthKafkaPrincipalBuilder";
inline constexpr std::string_view kImportedKinds[] = {"Kafka", "KafkaNodePool", "KafkaTopic", "KafkaUser"};

// A Strimzi cluster, and the KafkaCluster that replaces it.
struct Migration : Target {
  Source* kafka = nullptr;  // This is null if the input has only the cluster's topics or users.
  std::vector<Source*> pools{};
  std::vector<Source*> topics{};
  std::vector<Source*> users{};
  bool assumes_node_ids = false;                 // This is true if no pool lists its node IDs in its status.
  std::set<std::string> authentication_types{};  // translate_cluster() adds those that a listener accepts.

  // Returns whether a topic or user is in another namespace than its Kafka resource. It then stays there.
  bool is_watched(const Source& source) const;
};

// cluster.cc
Json translate_cluster(Migration& migration);

// nodes.cc sets replicas, voters, pools, storage, resources and podTemplate.
void translate_nodes(Migration& migration, Json& spec);

// storage.cc
struct Volume {
  Json storage = Json::object();        // It has size and storageClassName.
  std::vector<Field> deleted_claims{};  // These are the deleteClaim fields that are true.
  bool has_retained_claim = false;
};
Volume translate_storage(const Field& storage);

// node_ids.cc sets the old IDs of the groups.
void find_node_ids(Migration& migration);

// authentication.cc returns false if the listener must be omitted, because it would accept more clients than
// before.
bool translate_authentication(const Migration& migration, const Field& authentication, Json& result);

// oauth.cc and claim_check.cc return null if the broker cannot enforce what the listener required.
Json translate_oauth(const Migration& migration, const Field& options, bool is_jaas);
Json translate_claim_check(std::string_view filter);

// listeners.cc
Json translate_listeners(const Migration& migration, const Field& kafka);

// exposure.cc sets the type of a listener and the fields that depend on it.
void translate_exposure(const Migration& migration, const Field& listener, Json& result);

// balancing.cc
void translate_balancing(const Field& cruise_control, Json& spec);

// topic.cc and user.cc return null for a resource that they omit.
Json translate_topic(const Migration& migration, Source& topic);
Json translate_user(const Migration& migration, Source& user);
// Returns null if no quota is set.
Json translate_quotas(const Field& quotas);

// mirror.cc returns a KafkaMirror of the Strimzi cluster, or null after an error.
Json translate_mirror(const Migration& migration);

// connect.cc
// Returns the name and namespace of the Strimzi cluster whose Service the workers use, or empty strings.
std::pair<std::string, std::string> cluster_of_connect(const Source& connect);
Json translate_connect(const Migration& migration, Source& connect);

// worker_image.cc returns whether the workers keep their image. Otherwise they run Apache Kafka's.
bool translate_worker_image(const Migration& migration, const Field& old, Json& spec);

// In config_providers.cc, `spec` is that of the new KafkaConnect.
void translate_config_providers(const Field& config, bool keeps_image, Json& spec);
// Declares those of Strimzi's implicit providers that the config of a KafkaConnect or KafkaConnector uses.
void add_builtin_providers(const Source& user, Json& spec);
void check_provider_variables(const Field& config, const Json& spec);

// connector.cc takes the translated KafkaConnect.
Json translate_connector(const Json& connect, Source& connector);

// metadata.cc
// Returns a resource with the labels and annotations of `source`. Consume the annotations that you
// translate first.
Json new_resource(Source& source, const char* kind, const std::string& name, const std::string& ns);
// Returns a KafkaTopic or KafkaUser with its clusterRef.
Json new_member(const Migration& migration, Source& source);
// Consumes the metadata of a KafkaNodePool, which has no resource of its own in the result.
void consume_pool_metadata(Source& pool);

// unconsumed.cc
void report_unconsumed(Source& source);
// Reports a resource of a kind that has no translator.
void report_other_kind(Source& source);

}  // namespace penstock::importer::strimzi
