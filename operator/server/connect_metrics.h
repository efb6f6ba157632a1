// The operator's metrics of KafkaConnects and KafkaConnectors, which it reads from their status.
#pragma once

#include "operator/controller/store.h"
#include "operator/server/metrics.h"

namespace penstock::server {

void add_connect_metrics(const reconcile::Store& store, MetricsText& text);

}  // namespace penstock::server
