#include "operator/backup/restoring_cluster.h"

#include "operator/resources/restore.h"

namespace penstock::reconcile {
namespace {

constexpr auto kRestoreCheckInterval = base::seconds(30);

}  // namespace

std::string find_restoring_cluster(BackupContext& context, const std::string& name) {
  const std::string prefix = kube::text_at(context.cluster, "/status/objectStorage/prefix");
  for (const Json* cluster : context.deps.store.clusters.all()) {
    if (resources::needs_backup(*cluster, prefix, name)) {
      context.requeue_in(kRestoreCheckInterval);
      return kube::read_meta(*cluster).key();
    }
  }
  return {};
}

}  // namespace penstock::reconcile
