// The operator's metrics for object storage, backups and restores, from the status of each KafkaCluster.
#pragma once

#include "operator/kube/cache.h"
#include "operator/server/metrics.h"

namespace penstock::server {

void add_backup_metrics(const kube::ObjectCache& clusters, MetricsText& text);

}  // namespace penstock::server
