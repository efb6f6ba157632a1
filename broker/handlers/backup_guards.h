// BackupGuards: what a backup or a restore on any broker requires of this broker. The metadata log carries
// those requirements, and docs/internals/backups.md explains them.
//
// Threads: the setters run on one reactor, and the other functions on any.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "broker/handlers/services.h"
#include "kafka/api_keys.h"

namespace penstock::handlers {

class BackupGuards {
 public:
  // A hold lasts for `lease` from the first call with its token. An empty token ends it.
  void hold_commits(const std::string& token, base::MonoTime now, base::Duration lease);
  void hold_compaction(const std::string& token, base::MonoTime now, base::Duration lease);
  void set_restoring(bool is_restoring) { is_restoring_ = is_restoring; }

  // Waits while commits are held. Call end_commit() when the coordinator has responded.
  aio::Task<> begin_commit(aio::Reactor& reactor);
  void end_commit() { --commits_; }
  // Returns whether commits are held with this token, and all earlier ones have reached their coordinator.
  bool has_drained_commits(std::string_view token, base::MonoTime now) const;

  bool is_compaction_held(base::MonoTime now) const { return now < compaction_until_.load(); }
  bool is_restoring() const { return is_restoring_; }

 private:
  mutable std::mutex mutex_;  // It guards commit_token_, and commits do not take it.
  std::string commit_token_;
  std::atomic<base::MonoTime> commits_until_{base::MonoTime::min()};
  std::atomic<std::int64_t> commits_ = 0;
  std::string compaction_token_;
  std::atomic<base::MonoTime> compaction_until_{base::MonoTime::min()};
  std::atomic<bool> is_restoring_ = false;
};

inline bool is_restoring(const Services& services) {
  return services.backup_guards != nullptr && services.backup_guards->is_restoring();
}

// Returns whether the request would see or change a partly restored cluster. Brokers' own requests never
// wait.
bool waits_for_restore(kafka::ApiKey key, const std::optional<std::string>& client_id);

}  // namespace penstock::handlers
