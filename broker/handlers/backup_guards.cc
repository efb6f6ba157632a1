#include "broker/handlers/backup_guards.h"

#include <utility>

#include "base/aio/sleep.h"

namespace penstock::handlers {

namespace {

constexpr base::Duration kHeldCommitPause = base::milliseconds(2);

}  // namespace

void BackupGuards::hold_commits(const std::string& token, base::MonoTime now, base::Duration lease) {
  const std::scoped_lock lock(mutex_);
  if (std::exchange(commit_token_, token) != token)
    commits_until_ = token.empty() ? base::MonoTime::min() : now + lease;
}

void BackupGuards::hold_compaction(const std::string& token, base::MonoTime now, base::Duration lease) {
  if (std::exchange(compaction_token_, token) != token)
    compaction_until_ = token.empty() ? base::MonoTime::min() : now + lease;
}

// A commit counts itself before it checks the hold, and has_drained_commits() reads them in the other order,
// so one of the two sees the other.
aio::Task<> BackupGuards::begin_commit(aio::Reactor& reactor) {
  while (true) {
    ++commits_;
    if (reactor.now() >= commits_until_.load()) co_return;
    --commits_;
    while (reactor.now() < commits_until_.load())
      std::ignore = co_await aio::sleep_for(reactor, kHeldCommitPause);
  }
}

bool BackupGuards::has_drained_commits(std::string_view token, base::MonoTime now) const {
  const std::scoped_lock lock(mutex_);
  return token == commit_token_ && now < commits_until_.load() && commits_ == 0;
}

bool waits_for_restore(kafka::ApiKey key, const std::optional<std::string>& client_id) {
  constexpr std::string_view kBroker = "broker-";
  if (client_id && client_id->starts_with(kBroker) &&
      client_id->find_first_of("0123456789") == kBroker.size())
    return false;
  switch (key) {
    using enum kafka::ApiKey;
    case kProduce:
    case kFetch:
    case kListOffsets:
    case kOffsetForLeaderEpoch:
    case kFindCoordinator:
    case kInitProducerId:
    case kJoinGroup:
    case kConsumerGroupHeartbeat:
    case kShareGroupHeartbeat:
    case kStreamsGroupHeartbeat:
    case kShareFetch:
    case kOffsetFetch:
    case kOffsetCommit:
    case kOffsetDelete:
    case kDeleteGroups:
    case kAlterShareGroupOffsets:
    case kDeleteShareGroupOffsets:
    case kCreateTopics:
    case kCreatePartitions:
    case kDeleteTopics:
    case kDeleteRecords:
      return true;
    default:
      return false;
  }
}

}  // namespace penstock::handlers
