// BackupSource: provides the backups and restores of the console's cluster as a resources::BackupSummary.
//
// The console's pod has neither Kubernetes credentials nor access to the bucket, so the operator mounts the
// summary as a file. A console that runs elsewhere reads the resources through a kubeconfig, or lists the
// bucket through a broker's admin port. The summary is the same for all users, so the caller filters it.
//
// Lifetime: the runtime outlives it. Call stop() before destruction.
// Threads: one reactor, and one read() at a time.
// Bounds: it caches one summary, for 2 seconds or ten times as long as it took to read, up to 5 minutes. A
// listing of the bucket costs a request for each backup, so it is cached for at least 30 seconds.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "cli/backup/broker_target.h"
#include "cli/console/balancing_source.h"
#include "cli/view/json.h"

namespace penstock::console {

class BackupSource {
 public:
  // `status` names the kubeconfig or the mounted file, next to which the summary is.
  BackupSource(cli::backups::Runtime runtime, const BalancingOrigin& status);
  ~BackupSource();

  // Makes the admin port the source. Errors: those of open_broker_target().
  base::Result<> use_admin_port(cli::backups::BrokerSettings settings);

  // Returns the summary, with `source`: Operator, Resources or Broker. Without a source, it returns only the
  // `source` None. Errors: those of the source.
  aio::Task<base::Result<view::Json>> read(std::string cluster_id);
  aio::Task<> stop();

 private:
  aio::Task<base::Result<view::Json>> read_file();
  aio::Task<base::Result<view::Json>> read_resources(std::string cluster_id);
  aio::Task<base::Result<view::Json>> read_broker(std::string cluster_id);

  const cli::backups::Runtime runtime_;
  const cli::backups::Following following_;
  const std::string ns_;
  std::string file_;
  std::unique_ptr<kube::HttpKubeClient> kube_;
  std::unique_ptr<cli::backups::AdminPortTarget> broker_;
  base::Result<std::string> summary_json_;
  std::string cluster_id_;
  base::MonoTime refreshes_at_{};
};

}  // namespace penstock::console
