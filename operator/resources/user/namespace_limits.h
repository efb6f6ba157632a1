// The limits that a KafkaCluster's spec.allowedNamespaces sets for one namespace.
//
// Errors: Each check fails with kLimitExceeded, and names the limit.
// Threads: It is a value. Lifetime: It refers to the cluster's JSON, so do not keep it across a suspension.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "operator/resources/topic/kafka_topic.h"
#include "operator/resources/user/kafka_user.h"

namespace penstock::resources {

class NamespaceLimits {
 public:
  NamespaceLimits(const Json& cluster, std::string ns);

  bool is_empty() const;
  std::optional<std::int32_t> partitions_max() const;
  // `used` is the number of partitions of the namespace's other topics.
  base::Result<> check_partitions(std::int64_t used, std::int32_t wanted) const;
  base::Result<> check_topic(const KafkaTopic& topic, std::int32_t replication_factor) const;

  base::Result<> check_acl(const kafka::AclBinding& acl) const;
  // Sets each quota that is missing or too high to its limit, and fails if one was too high.
  base::Result<> limit_quotas(kafka::QuotaRates& quotas) const;

 private:
  base::Result<> check_config(const std::string& name, const std::string& value, const Json& limit) const;
  base::Result<> exceeded(std::string_view request, std::string_view limit, const Json& value) const;

  const Json& cluster_;
  const std::string ns_;
  const Json& limits_;
};

}  // namespace penstock::resources
