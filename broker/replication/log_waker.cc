#include "broker/replication/log_waker.h"

#include <utility>

#include "base/aio/sleep.h"
#include "broker/replication/disk_reads.h"
#include "broker/replication/partition_set.h"

namespace penstock::replication {

namespace {
constexpr std::size_t kWorkersMax = 4;
// Another may take the place that was made, and logs may be busy for a moment.
constexpr int kWakeTriesMax = 20;
constexpr base::Duration kPause = base::milliseconds(50);
// Longer than a follower backs off.
constexpr base::Duration kKeptFor = base::seconds(2);
constexpr std::size_t kLooksPerTurn = 256;
}  // namespace

bool LogWaker::is_needed(Partition& partition) const {
  const bool is_awaited = !waiting_.empty() && waiting_.contains(partition.key());
  return is_awaited || partition.log().is_cold(set_.reactor().wall_ms());
}

void LogWaker::wake(const PartitionKey& key, Then then) {
  if (gate_.is_closed()) {
    if (then) then();
    return;
  }
  const auto [waiting, is_new] = waiting_.try_emplace(key);
  if (then) waiting->second.push_back(std::move(then));
  if (!is_new) return;
  queue_.push_back(key);
  if (workers_ == kWorkersMax) return;
  ++workers_;
  aio::spawn(gate_, "wake logs", run());
}

aio::Task<> LogWaker::run() {
  while (!queue_.empty()) {
    const PartitionKey key = queue_.front();
    queue_.pop_front();
    co_await wake_one(key);
    // Who comes meanwhile is behind those who wait, and finds the log awake after them.
    std::vector<Then>& waiting = waiting_.at(key);
    for (std::size_t i = 0; i < waiting.size(); ++i) std::exchange(waiting[i], {})();
    // A follower's log gets its records with the next answer of the leader.
    if (waiting.empty()) kept_until_[key] = set_.reactor().now() + kKeptFor;
    waiting_.erase(key);
  }
  --workers_;
  // Here, for with enough files nobody looks for one to close.
  std::erase_if(kept_until_, [now = set_.reactor().now()](const auto& kept) { return kept.second <= now; });
}

aio::Task<> LogWaker::wake_one(PartitionKey key) {
  for (int i = 0; i < kWakeTriesMax; ++i) {
    Partition* partition = set_.find(key);
    if (partition == nullptr || partition->log().is_truncating()) co_return;
    storage::BackgroundJob wake = partition->log().wake();
    std::ignore = co_await run_read(set_.disk_reads(), &DiskReads::wakes, set_.reactor(),
                                    [&wake] { return wake.run(); });
    partition = set_.find(key);
    if (partition == nullptr) co_return;
    partition->log().finish_wake(set_.reactor().wall_ms());
    if (!partition->log().is_resting()) co_return;
    if (!co_await rest_another()) std::ignore = co_await aio::sleep_for(set_.reactor(), kPause);
  }
}

bool LogWaker::is_kept(const PartitionKey& key) const {
  const auto found = kept_until_.find(key);
  return waiting_.contains(key) || (found != kept_until_.end() && found->second > set_.reactor().now());
}

// Goes round: who was appended to since the last time stays. False when all are in use.
aio::Task<bool> LogWaker::rest_another() {
  for (std::size_t looks = 0; looks <= 2 * set_.size(); ++looks) {
    if (looks % kLooksPerTurn == kLooksPerTurn - 1) co_await aio::yield(set_.reactor());
    if (to_look_at_.empty()) to_look_at_ = set_.keys();
    if (to_look_at_.empty()) break;
    const PartitionKey key = to_look_at_.back();
    to_look_at_.pop_back();
    Partition* partition = set_.find(key);
    const bool may_rest = partition != nullptr && !partition->log().is_resting() && !is_kept(key) &&
                          partition->look_after_idle(true);
    if (!may_rest) continue;
    co_await set_.run_flushes(key);
    partition = set_.find(key);
    if (partition != nullptr && !is_kept(key) && partition->log().rest()) co_return true;
  }
  co_return false;
}

}  // namespace penstock::replication
