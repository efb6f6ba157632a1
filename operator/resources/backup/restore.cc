#include "operator/resources/backup/restore.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/text.h"

namespace penstock::resources {

bool is_awaiting_restore(const Json& resource) {
  const Json& restore = kube::value_at(resource, "/status/restore");
  if (restore.is_object()) return kube::text_at(restore, "/state") != "Completed";
  return kube::value_at(resource, "/spec/restoreFrom").is_object();
}

bool needs_backup(const Json& resource, std::string_view prefix, std::string_view name) {
  const auto names_backup = [&](const char* path) {
    const Json& source = kube::object_at(resource, path);
    return kube::text_at(source, "/backup") == name &&
           base::trim_end(kube::text_at(source, "/prefix"), "/") == base::trim_end(prefix, "/");
  };
  return is_awaiting_restore(resource) && !kube::is_being_deleted(resource) &&
         (names_backup("/spec/restoreFrom") || names_backup("/status/restore"));
}

void ignore_completed_restore(const Json& resource, std::vector<std::string>& outdated_configs) {
  if (kube::text_at(resource, "/status/restore/state") == "Completed")
    std::erase(outdated_configs, kRestoreRequiredConfig);
}

std::string find_prefix_overlap(const KafkaCluster& cluster) {
  if (!cluster.restore_from || !cluster.object_storage) return {};
  const std::string& source = cluster.restore_from->prefix;
  const std::string& own = cluster.object_storage->prefix;
  if (!source.starts_with(own) && !own.starts_with(source)) return {};
  return fmt::format(
      "spec.objectStorage.prefix: this cluster's prefix {} overlaps spec.restoreFrom.prefix {}, and a "
      "restored "
      "cluster never writes under the prefix of its source. Keep spec.restoreFrom as it is, and set "
      "spec.objectStorage.prefix to an unused prefix, such as {}-restored/",
      own, source, source.substr(0, source.size() - 1));
}

}  // namespace penstock::resources
