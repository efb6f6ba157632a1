#include "broker/replication/late_appends.h"

#include <algorithm>
#include <utility>

#include "base/metrics.h"

namespace penstock::replication {

namespace {
base::Counter late("penstock_produce_checked_late_total",
                   "Produced batches that were validated on the blocking pool because validating them would "
                   "stall a reactor.");
}  // namespace

std::size_t LateAppends::quick_bytes() {
  // Half of the reactor's time, about.
  constexpr std::int64_t kBytesPerMs = 512 << 10;
  const base::MonoTime now = reactor_.now();
  const std::int64_t ms = std::min<std::int64_t>((now - earned_at_) / base::milliseconds(1), 1000);
  if (ms == 0) return quick_bytes_;
  quick_bytes_ = std::min(quick_bytes_ + static_cast<std::size_t>(ms * kBytesPerMs), kQuickBytesMax);
  earned_at_ = now;
  return quick_bytes_;
}

bool LateAppends::is_before(std::uint64_t client, const PartitionKey& key) const {
  if (by_client_.empty()) return false;
  const auto found = by_client_.find(client);
  return found != by_client_.end() && found->second.count.contains(key);
}

bool LateAppends::add(std::uint64_t client, Append append) {
  if (gate_.is_closed()) return false;
  late.add();
  Queue& queue = by_client_[client];
  ++queue.count[append.key];
  queue.appends.push_back(std::move(append));
  if (!std::exchange(is_running_, true)) aio::spawn(gate_, "late appends", run());
  return true;
}

aio::Task<> LateAppends::run() {
  std::uint64_t last = 0;
  while (!by_client_.empty()) {
    auto turn = by_client_.upper_bound(last);
    if (turn == by_client_.end()) turn = by_client_.begin();
    last = turn->first;
    Queue& queue = turn->second;
    Append& append = queue.appends.front();
    co_await append.run();
    const aio::Completion<bool> done = append.done;
    if (const auto of_key = queue.count.find(append.key); --of_key->second == 0) queue.count.erase(of_key);
    queue.appends.pop_front();
    if (queue.appends.empty()) by_client_.erase(turn);
    done.set(true);
  }
  is_running_ = false;
}

}  // namespace penstock::replication
