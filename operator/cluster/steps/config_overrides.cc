// Reports dynamic configs that take precedence over spec.config. The operator does not delete them, because
// they may keep records that the spec would not.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/config_text.h"
#include "operator/cluster/cluster_context.h"
#include "operator/controller/logger.h"

namespace penstock::reconcile {
namespace {

// For example, log.retention.ms takes precedence over log.retention.hours.
std::string millisecond_synonym(const std::string& name) {
  return name.ends_with(".hours") || name.ends_with(".minutes") ? name.substr(0, name.rfind('.')) + ".ms"
                                                                : name;
}

// The operator itself is still changing the configs in `ignored`.
std::string list_overrides(const Configs& spec, const Configs& dynamic, const Configs& ignored) {
  std::set<std::string> entries;
  for (const auto& [name, value] : spec) {
    const auto found = dynamic.find(dynamic.contains(name) ? name : millisecond_synonym(name));
    if (found == dynamic.end() || ignored.contains(found->first)) continue;
    const auto wanted = spec.find(found->first);
    if (wanted == spec.end() || !base::is_same_config_value(wanted->second, found->second))
      entries.insert(found->first + "=" + found->second);
  }
  return fmt::to_string(fmt::join(entries, ", "));
}

}  // namespace

aio::Task<std::vector<Finding>> find_config_overrides(const ClusterContext& context, TopicAdmin& admin,
                                                      const Configs& defaults) {
  const Configs& spec = context.cluster.config;
  std::vector<Finding> findings;
  if (const std::string text = list_overrides(spec, defaults, context.config.live); !text.empty()) {
    findings.push_back({Severity::kDegraded, "ConfigOverridden",
                        "Dynamic cluster-wide defaults override spec.config: " + text +
                            ". Delete them with kafka-configs.sh --entity-type brokers --entity-default "
                            "--alter --delete-config NAME, or set the same values in spec.config"});
  }
  if (spec.empty() || !context.view) co_return findings;
  std::set<std::string> names;
  for (const auto& [name, value] : spec) names.insert({name, millisecond_synonym(name)});
  std::vector<std::int32_t> brokers;
  for (const Json* pod : context.pods()) {
    const std::int32_t id = context.node_id_of(*pod);
    if (is_pod_ready(*pod) && context.view->is_serving(id)) brokers.push_back(id);
  }
  const auto configs =
      co_await admin.describe_broker_configs(std::move(brokers), {names.begin(), names.end()});
  if (!configs) {
    log.warn("Failed to check the per-broker configs of KafkaCluster {}: {}", context.cluster.meta.key(),
             configs.error().what());
    co_return findings;
  }
  std::map<std::string, std::vector<std::int32_t>> brokers_by_overrides;
  for (const auto& [id, dynamic] : *configs)
    brokers_by_overrides[list_overrides(spec, dynamic, {})].push_back(id);
  brokers_by_overrides.erase("");
  for (const auto& [text, ids] : brokers_by_overrides) {
    findings.push_back(
        {Severity::kDegraded, "ConfigOverridden",
         fmt::format("Dynamic configs of broker {} override spec.config: {}. Delete them with "
                     "kafka-configs.sh --entity-type brokers --entity-name ID --alter --delete-config NAME",
                     fmt::join(ids, ", "), text)});
  }
  co_return findings;
}

}  // namespace penstock::reconcile
