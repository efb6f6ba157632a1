// Collects the changes of one session's idle partitions, and wakes its waiting fetch.
//
// A partition's reactor records a change here before the producer gets its response, so a later fetch cannot
// miss it. A message is sent only if a fetch is waiting and enough bytes have arrived.
//
// Lifetime: shared by the session, its watches and its own posts.
// Threads:  `home`, except for add(), add_deferred() and fetched_at().
// Bounds:   two keys for each watch that was started.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "base/aio/reactor.h"
#include "broker/replication/types.h"

namespace penstock::replication {

// This is more than any fetch waits for, and far from overflow when several reactors report it.
inline constexpr std::int64_t kMustAnswerBytes = std::int64_t{1} << 50;

class IdleChanges : public std::enable_shared_from_this<IdleChanges> {
 public:
  // It is called from the reactor's loop, with the bytes that have arrived since the last call or take().
  using Listener = std::function<void(std::int64_t bytes)>;

  static constexpr std::size_t kDeferredPerTake = 256;

  explicit IdleChanges(aio::Reactor& home) : home_(home) {}
  aio::Reactor& home() const { return home_; }

  // Records a change on `here`. `round` belongs to the watch, and is empty before its first change. Returns
  // whether the watch should keep counting, because a fetch waits that has not taken the partition yet.
  bool add(aio::Reactor& here, const PartitionKey& key, std::int64_t bytes,
           std::optional<std::uint64_t>& round);
  // Records on `here` that the partition has no news, but has to be read again.
  void add_deferred(aio::Reactor& here, const PartitionKey& key);
  // Returns the partitions that have changed since the last call, and up to kDeferredPerTake others. A broker
  // that is unfenced makes all of its partitions due at once, and one fetch of them all would stall the
  // reactor.
  std::vector<PartitionKey> take();
  // Returns whether take() has left some, for which the next fetch should come at once.
  bool has_deferred() const { return has_deferred_.load(std::memory_order_relaxed); }

  // Replaces the listener; call take() next. The ticket keeps an overtaken fetch from affecting its
  // successor.
  std::uint64_t listen(Listener listener);
  // Fewer bytes than these do not call the listener, until the next take().
  void want(std::uint64_t ticket, std::int64_t bytes);
  void stop_listening(std::uint64_t ticket);
  // Calls the listener soon, even without a change.
  void interrupt();

  void note_fetch(base::MonoTime now) { fetched_at_.store(now, std::memory_order_relaxed); }
  base::MonoTime fetched_at() const { return fetched_at_.load(std::memory_order_relaxed); }

 private:
  // Releases the lock.
  void wake_if_enough(aio::Reactor& here, std::unique_lock<std::mutex>& lock);
  void call_listener();

  aio::Reactor& home_;
  Listener listener_;
  std::uint64_t ticket_ = 0;
  std::atomic<base::MonoTime> fetched_at_ = base::MonoTime::min();
  std::atomic<bool> has_deferred_ = false;

  std::mutex mutex_;  // It guards the members below, and is never held during a post or a callback.
  std::vector<PartitionKey> changed_;
  std::deque<PartitionKey> deferred_;
  std::uint64_t round_ = 0;  // It counts the calls of take().
  std::int64_t bytes_ = 0;
  std::int64_t wanted_bytes_ = 1;
  bool is_listening_ = false;
  bool is_call_posted_ = false;
};

}  // namespace penstock::replication
