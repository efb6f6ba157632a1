// BackupService: runs this broker's backup jobs, one at a time, and serves their part of the admin API.
// docs/reference/admin-api.md describes the routes.
//
// Threads: one reactor, except last_restore(). Lifetime: cancel() and stop() before destruction.
// Bounds: it keeps the last 16 jobs that have ended.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/aio/gate.h"
#include "base/net/http_server.h"
#include "base/transfer/budget.h"
#include "broker/backup/access_recorder.h"
#include "broker/backup/cut_order.h"
#include "broker/backup/job.h"
#include "broker/backup/store_monitor.h"
#include "broker/metadata/config_view.h"
#include "broker/peers/broker_links.h"

namespace penstock::backup {

class BackupService {
 public:
  struct Parts {
    aio::Reactor& reactor;
    const metadata::BrokerConfigView& configs;
    base::Random& random;
    transfer::Budget& budget;
    peers::BrokerLinks& backup_links;
    peers::BrokerLinks& restore_links;
    std::unique_ptr<objects::ObjectStore> own_store;   // It has this cluster's prefix.
    std::unique_ptr<objects::ObjectStore> root_store;  // It has no prefix.
    std::string own_prefix;
    std::string cluster_id;
    bool is_restore_required = false;
    std::function<std::uint64_t()> count_store_errors;  // See StoreMonitor.
    std::function<bool()> is_compaction_paused;         // See CompactionHold.
    CutOrder cut_order;
  };

  explicit BackupService(Parts parts);

  void start();
  void cancel() { stopping_.cancel(); }
  aio::Task<> stop() { return gate_.close(); }

  net::HttpReply describe_store() const;
  net::HttpReply describe_jobs() const;
  net::HttpReply start_job(const std::map<std::string, std::string>& members);
  // With an empty name, it lists all backups.
  aio::Task<net::HttpReply> describe_backups(std::string name, std::optional<std::string> prefix);
  aio::Task<net::HttpReply> set_pinned(std::string name, bool is_pinned);

  struct RestoreSummary {
    std::string backup{};
    std::int64_t end_ms = 0;
    std::vector<account::Entry> gaps{};
  };
  // Describes the last restore that has completed on this broker. Any thread may call it.
  RestoreSummary last_restore() const;

 private:
  net::HttpReply cancel_job(const std::map<std::string, std::string>& members);
  aio::Task<> run(Job& job);
  aio::Task<base::Result<>> perform(Job& job);

  const Parts parts_;
  StoreMonitor monitor_;
  AccessRecorder access_recorder_;
  std::deque<Job> jobs_;      // Only the last one may be running.
  mutable std::mutex mutex_;  // This guards `last_restore_`.
  RestoreSummary last_restore_;
  aio::CancelSource stopping_;
  aio::Gate gate_;
};

}  // namespace penstock::backup
