#include "operator/backup/restoring_cluster.h"

#include "base/text.h"
#include "operator/resources/restore.h"

namespace penstock::reconcile {
namespace {

constexpr auto kRestoreCheckInterval = base::seconds(30);

}  // namespace

// The buckets are not compared, because one bucket can have several endpoints.
std::string find_restoring_cluster(BackupContext& context, const std::string& name) {
  const std::string prefix = kube::text_at(context.cluster, "/status/objectStorage/prefix");
  const auto names_backup = [&](const Json& source) {
    return kube::text_at(source, "/backup") == name &&
           base::trim_end(kube::text_at(source, "/prefix"), "/") == base::trim_end(prefix, "/");
  };
  for (const Json* cluster : context.deps.store.clusters.all()) {
    if (!resources::is_awaiting_restore(*cluster) || kube::is_being_deleted(*cluster)) continue;
    if (names_backup(kube::object_at(*cluster, "/spec/restoreFrom")) ||
        names_backup(kube::object_at(*cluster, "/status/restore"))) {
      context.requeue_in(kRestoreCheckInterval);
      return kube::read_meta(*cluster).key();
    }
  }
  return {};
}

}  // namespace penstock::reconcile
