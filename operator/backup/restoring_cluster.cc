#include "operator/backup/restoring_cluster.h"

#include "operator/resources/backup/restore.h"
#include "operator/resources/backup/topic_restore.h"

namespace penstock::reconcile {
namespace {

constexpr auto kRestoreCheckInterval = base::seconds(30);

}  // namespace

std::string find_restoring_cluster(BackupContext& context, const std::string& name) {
  const std::string prefix = kube::text_at(context.cluster, "/status/objectStorage/prefix");
  for (const Json* cluster : context.deps.store.clusters.all()) {
    if (resources::needs_backup(*cluster, prefix, name)) {
      context.requeue_in(kRestoreCheckInterval);
      return "KafkaCluster " + kube::read_meta(*cluster).key();
    }
  }
  const std::string own_key = context.ns + "/" + context.cluster_name;
  for (const Json* restore : context.deps.store.restores.all()) {
    if (resources::topic_restore_needs_backup(*restore, own_key, prefix, name)) {
      context.requeue_in(kRestoreCheckInterval);
      return "KafkaRestore " + kube::read_meta(*restore).key();
    }
  }
  return {};
}

}  // namespace penstock::reconcile
