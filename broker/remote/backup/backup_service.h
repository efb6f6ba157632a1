// BackupService: runs this broker's backup jobs, one at a time, and serves their part of the admin API.
// docs/reference/admin-api.md describes the routes.
//
// Threads: one reactor. Lifetime: cancel() and stop() before destruction.
// Bounds: it keeps the last 16 jobs that have ended.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/aio/gate.h"
#include "broker/metadata/config_view.h"
#include "broker/metadata/image_source.h"
#include "broker/remote/backup/job.h"
#include "broker/remote/backup/store_monitor.h"

namespace penstock::backup {

class BrokerCalls;

struct JsonReply {
  int status = 200;
  std::string body;
};

class BackupService {
 public:
  struct Parts {
    aio::Reactor& reactor;
    metadata::ImageSource& images;
    const metadata::BrokerConfigView& configs;
    base::Random& random;
    BrokerCalls* backup_calls = nullptr;
    BrokerCalls* restore_calls = nullptr;
    std::unique_ptr<objects::ObjectStore> own_store;   // It has this cluster's prefix.
    std::unique_ptr<objects::ObjectStore> root_store;  // It has no prefix.
    std::string own_prefix;
    kafka::NodeId self;
    std::string cluster_id;
    bool is_restore_required = false;
    std::function<std::uint64_t()> count_store_errors;  // See StoreMonitor.
    std::function<bool()> is_compaction_paused;         // See CompactionHold.
  };

  explicit BackupService(Parts parts);

  void start();
  void cancel() { stopping_.cancel(); }
  aio::Task<> stop() { return gate_.close(); }

  JsonReply describe_store() const { return {200, monitor_.describe()}; }
  JsonReply describe_jobs() const;
  JsonReply start_job(const std::map<std::string, std::string>& members);
  // With an empty name, it lists all backups.
  aio::Task<JsonReply> describe_backups(std::string name, std::optional<std::string> prefix);

 private:
  aio::Task<> run(Job& job);
  aio::Task<base::Result<>> perform(Job& job);

  const Parts parts_;
  StoreMonitor monitor_;
  std::deque<Job> jobs_;  // Only the last one may be running.
  aio::CancelSource stopping_;
  aio::Gate gate_;
};

JsonReply error_reply(int status, std::string_view why);

}  // namespace penstock::backup
