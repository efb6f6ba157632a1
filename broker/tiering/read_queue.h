// Starts remote reads in the order of their arrival, as read slots and the fetch quota allow.
//
// Threads:  One reactor.
// Lifetime: The gate is closed before destruction.
// Bounds:   A read leaves the queue if no fetch has requested it for two seconds.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <tuple>
#include <utility>

#include "base/aio/gate.h"
#include "base/aio/sleep.h"
#include "base/limit_delay.h"
#include "broker/replication/quota_turn.h"
#include "broker/replication/replication_quota.h"

namespace penstock::remote {

template <typename Id>
class ReadQueue {
 public:
  struct Hooks {
    std::function<bool()> has_free_slot;
    // This makes the parked fetches of a read call request() again, in a later turn of the reactor.
    std::function<void(const Id&)> wake_fetches;
  };
  // It takes a slot and spends the quota.
  using Start = std::function<void(bool has_waited)>;

  ReadQueue(aio::Reactor& reactor, aio::Gate& gate, const replication::ReplicationQuota& quota, Hooks hooks)
      : reactor_(reactor), gate_(gate), quota_(quota), hooks_(std::move(hooks)) {}

  // A read that is already waiting keeps its place. REQUIRES: the gate is open.
  void request(const Id& id, Start start) {
    if (order_.empty() && take_turn()) return start(false);
    if (waiting_.insert_or_assign(id, Waiting{std::move(start), reactor_.now()}).second) order_.push_back(id);
    if (!std::exchange(is_watching_, true)) aio::spawn(gate_, "remote read queue", watch());
  }

  // Call it when a slot has become free.
  void start_due() {
    while (!order_.empty() && !gate_.is_closed() && take_turn()) {
      const auto next = waiting_.extract(order_.front());
      order_.pop_front();
      next.mapped().start(true);
    }
  }

 private:
  // Time also refills the quota and frees the slots of unclaimed results. This interval wastes no quota.
  static constexpr base::Duration kCheckInterval = replication::ReplicationQuota::kCreditMax / 2;
  static constexpr base::Duration kSweepInterval = base::milliseconds(500);
  static constexpr base::Duration kAbandonedAfter = base::seconds(2);

  struct Waiting {
    Start start;
    base::MonoTime requested_at;
  };

  bool is_throttled() { return turn_.due(quota_.ready_at()) > reactor_.now(); }

  bool take_turn() {
    if (is_throttled() || !hooks_.has_free_slot()) return false;
    turn_.end();
    return true;
  }

  void sweep() {
    const base::MonoTime oldest = reactor_.now() - kAbandonedAfter;
    std::erase_if(waiting_, [oldest](const auto& entry) { return entry.second.requested_at < oldest; });
    std::erase_if(order_, [this](const Id& id) { return !waiting_.contains(id); });
    for (const Id& id : order_) hooks_.wake_fetches(id);
  }

  aio::Task<> watch() {
    base::MonoTime swept_at = reactor_.now();
    while (!order_.empty() && !gate_.is_closed()) {
      const base::Limit limit = is_throttled() ? base::Limit::kRemoteFetchQuota : base::Limit::kRemoteReads;
      std::ignore = co_await aio::sleep_for(reactor_, kCheckInterval);
      base::count_delay(limit, kCheckInterval * std::ssize(order_));
      if (reactor_.now() >= swept_at + kSweepInterval) {
        swept_at = reactor_.now();
        sweep();
      }
      start_due();
    }
    is_watching_ = false;
  }

  aio::Reactor& reactor_;
  aio::Gate& gate_;
  const replication::ReplicationQuota& quota_;
  const Hooks hooks_;
  replication::QuotaTurn turn_;
  std::map<Id, Waiting> waiting_;
  std::list<Id> order_;
  bool is_watching_ = false;
};

}  // namespace penstock::remote
