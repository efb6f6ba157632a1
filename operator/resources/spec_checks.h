// Finds what passes the validation of the CRDs, but keeps a resource from becoming Ready.
//
// `penstock import` and `penstock apply` call check_spec(). The operator and the brokers apply the same
// checks when they reconcile the resource. Threads: pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operator/resources/cluster/kafka_cluster.h"
#include "operator/resources/schema/schema.h"

namespace penstock::resources {

struct SpecProblems {
  std::vector<FieldError> errors;
  std::vector<FieldError> warnings;  // These settings have no effect, or work only on some clusters.
};

// Checks a resource without its cluster. The errors include those of validate().
SpecProblems check_spec(const Json& object);

// Returns a fault of a KafkaCluster's spec that no release of the broker could run with.
std::optional<FieldError> find_cluster_fault(const KafkaCluster& cluster);

// Returns a limit of a namespace that would have no effect, because its config is misspelled.
std::optional<FieldError> find_unknown_limited_config(const Json& cluster);

// These return why a broker of this release would refuse an entry of a KafkaCluster's spec.config.
std::optional<FieldError> check_broker_config_name(const std::string& name);
std::optional<FieldError> check_broker_config_value(const std::string& name, std::string_view value);

// Returns why Kafka never checks this operation on this resource type. Both are spelled as in a KafkaUser.
std::optional<std::string> explain_unused_operation(std::string_view resource_type,
                                                    std::string_view operation);

}  // namespace penstock::resources
