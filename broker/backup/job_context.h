// What a backup or a restore works with. All of it outlives the job.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/random.h"
#include "broker/backup/cluster_state.h"
#include "broker/backup/cut_order.h"
#include "broker/backup/partition_turns.h"
#include "broker/metadata/config_view.h"
#include "kafka/backup/repository.h"

namespace penstock::backup {

struct JobContext {
  ClusterClient& cluster;
  Bucket& bucket;
  const metadata::BrokerConfigView& configs;
  base::Random& random;
  Progress& progress;
  std::string cluster_id;
  std::string own_prefix;
  std::function<bool()> is_compaction_paused;
  const CutOrder& cut_order;
  std::string_view reason{};  // See Job::reason.
  PartitionTurns turns{cluster.reactor()};

  // `why` is a literal that docs/reference/admin-api.md lists.
  std::unexpected<base::Error> fail(std::string_view why, base::Errc code, std::string message) {
    reason = why;
    return base::fail(code, std::move(message));
  }
};

}  // namespace penstock::backup
