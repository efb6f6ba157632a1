#include "operator/resources/user/namespace_limits.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/config_text.h"
#include "operator/resources/values/quantity.h"

namespace penstock::resources {
namespace {

const Json& find_namespace_limits(const Json& cluster, const std::string& ns) {
  static const Json kNone = Json::object();
  for (const Json& entry : kube::list_at(cluster, "/spec/allowedNamespaces")) {
    if (kube::text_at(entry, "/name") == ns) return kube::object_at(entry, "/limits");
  }
  return kNone;
}

}  // namespace

NamespaceLimits::NamespaceLimits(const Json& cluster, std::string ns)
    : cluster_(cluster), ns_(std::move(ns)), limits_(find_namespace_limits(cluster, ns_)) {}

bool NamespaceLimits::is_empty() const { return limits_.empty(); }

std::optional<std::int32_t> NamespaceLimits::partitions_max() const {
  return kube::int_at(limits_, "/partitions");
}

base::Result<> NamespaceLimits::exceeded(std::string_view request, std::string_view limit,
                                         const Json& value) const {
  return base::fail(
      base::Errc::kLimitExceeded,
      fmt::format("{}, but limits.{} of namespace {} is {} (see spec.allowedNamespaces of KafkaCluster {})",
                  request, limit, ns_, value.dump(), kube::read_meta(cluster_).key()));
}

base::Result<> NamespaceLimits::check_partitions(std::int64_t used, std::int32_t wanted) const {
  const std::optional<std::int32_t> most = partitions_max();
  if (!most || used + wanted <= *most) return {};
  return exceeded(fmt::format("The namespace would have {} partitions", used + wanted), "partitions", *most);
}

base::Result<> NamespaceLimits::check_config(const std::string& name, const std::string& value,
                                             const Json& limit) const {
  const auto refusal = [&](const char* part) {
    return exceeded(fmt::format("The topic sets {}={}", name, value),
                    fmt::format("configs[{}].{}", name, part), limit[part]);
  };
  const auto is_value = [&](const Json& allowed) {
    return base::is_same_config_value(kube::text_at(allowed, ""), value);
  };
  if (limit.contains("values") && std::ranges::none_of(limit["values"], is_value)) return refusal("values");
  double number = base::parse_config_double(value).value_or(std::numeric_limits<double>::quiet_NaN());
  if (number < 0) number = std::numeric_limits<double>::infinity();
  const auto bound = [&limit](const char* path) {
    return static_cast<double>(kube::number_at(limit, path, 0));
  };
  if (limit.contains("min") && (std::isnan(number) || number < bound("/min"))) return refusal("min");
  if (limit.contains("max") && (std::isnan(number) || number > bound("/max"))) return refusal("max");
  return {};
}

base::Result<> NamespaceLimits::check_topic(const KafkaTopic& topic, std::int32_t replication_factor) const {
  if (const std::int64_t least = kube::number_at(limits_, "/minReplicationFactor", 0);
      replication_factor < least)
    return exceeded(fmt::format("The replication factor is {}", replication_factor), "minReplicationFactor",
                    least);
  const Json& configs = kube::object_at(limits_, "/configs");
  for (const auto& [name, value] : topic.config) {
    if (configs.contains(name)) TRY(check_config(name, value, configs[name]));
  }
  return {};
}

base::Result<> NamespaceLimits::check_acl(const kafka::AclBinding& acl) const {
  if (acl.permission == kafka::AclPermission::kDeny || !limits_.contains("operations")) return {};
  const auto allows = [&acl](const Json& name) {
    return name == "All" || kafka::acl_value<kafka::AclOperation>(kube::text_at(name, "")) == acl.operation;
  };
  if (std::ranges::any_of(limits_["operations"], allows)) return {};
  return exceeded(
      fmt::format("An ACL allows {} on {}", kafka::acl_name(acl.operation), acl.name.value_or("")),
      "operations", limits_["operations"]);
}

base::Result<> NamespaceLimits::limit_quotas(kafka::QuotaRates& quotas) const {
  base::Result<> result;
  const auto limits = kube::text_map(kube::object_at(limits_, "/quotas"));
  for (const auto& [field, key] : kQuotaFields) {
    if (!limits.contains(field)) continue;
    TRY_ASSIGN(const double exact, parse_quantity(limits.at(field)));
    const double most = std::round(exact);
    double& rate = quotas.try_emplace(key, most).first->second;
    if (rate <= most) continue;
    result = exceeded(fmt::format("The quota is {:.0f}", rate), fmt::format("quotas.{}", field),
                      limits_["quotas"][field]);
    rate = most;
  }
  return result;
}

}  // namespace penstock::resources
