// BackupSession: one run of `penstock backup`. It selects the target that the options name, and shows
// progress.
//
// Threads: one reactor. Lifetime: the options outlive it; await stop() before destroying it.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "cli/backup/target.h"
#include "cli/framework/options.h"
#include "cli/framework/progress.h"
#include "cli/kube/kube_command.h"

namespace penstock::cli {

// ERRORS: kInvalidArgument if the options name several targets, or one that a given option does not apply to.
base::Result<> check_backup_target_options(const Options& options);

class BackupSession {
 public:
  BackupSession(backups::Runtime runtime, const Options& options, std::optional<base::Duration> timeout);
  aio::Task<> stop();

  bool uses_kubernetes() const { return !options_.has("admin-url") && !options_.has("store"); }
  // ERRORS: those of reading the kubeconfig.
  base::Result<InKube> kubernetes();
  // Returns the KafkaCluster that --kafka names, or the only one in the namespace.
  aio::Task<base::Result<kube::Json>> cluster();
  // Makes cluster() return this KafkaCluster.
  void use_cluster(kube::Json cluster) { cluster_ = std::move(cluster); }
  // The session owns the target until the next call. open_pod_target() explains `skipped_pods`.
  aio::Task<base::Result<backups::BackupTarget*>> target(std::size_t skipped_pods = 0);

  const Options& options() const { return options_; }
  const backups::Following& following() const { return following_; }
  // Removes the progress line, so that other text can be written.
  void clear_progress() { progress_.reset(); }

 private:
  void report(const backups::JobProgress& progress);
  base::Result<std::string> run_kubectl(std::vector<std::string> arguments);

  const backups::Runtime runtime_;
  const Options& options_;
  const backups::Following following_;
  std::optional<Progress> progress_;
  std::string printed_step_;
  base::MonoTime printed_at_{};
  std::unique_ptr<kube::HttpKubeClient> client_;
  kube::Json cluster_;
  std::unique_ptr<backups::BackupTarget> target_;
};

}  // namespace penstock::cli
