// Holds the downloads that consumers are expected to need next, within a transfer::Window. One that is not
// taken within 3 seconds leaves the window, so that slow consumers do not hold up the others.
//
// Threads:  One reactor.
// Lifetime: The token is cancelled, and the gate is closed, before destruction.
#pragma once

#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/aio/completion.h"
#include "base/aio/gate.h"
#include "base/aio/sleep.h"
#include "base/transfer/queue.h"

namespace penstock::remote {

template <typename Key, typename Value>
class ReadAhead {
 public:
  using Download = std::function<aio::Task<base::Result<Value>>()>;

  // `on_unread` may take() the key, which is dropped otherwise.
  ReadAhead(aio::Reactor& reactor, aio::Gate& gate, aio::CancelToken stopping, transfer::Window& window,
            std::function<void(const Key&)> on_unread)
      : reactor_(reactor),
        gate_(gate),
        stopping_(std::move(stopping)),
        on_unread_(std::move(on_unread)),
        queue_(reactor, window) {}

  // Returns false if the window has no space for it. REQUIRES: the key is not here.
  bool start(const Key& key, std::int64_t bytes, const Download& download) {
    auto permit = gate_.is_closed() ? std::nullopt : queue_.try_acquire(bytes);
    if (!permit) return false;
    const auto entry = std::make_shared<Entry>(std::move(*permit), reactor_.now() + kUnreadTimeMax);
    entries_.emplace(key, entry);
    aio::spawn(gate_, "remote read-ahead", run(key, entry, download));
    if (!std::exchange(is_expiring_, true)) aio::spawn(gate_, "remote read-ahead expiry", expire());
    return true;
  }

  bool contains(const Key& key) const { return entries_.contains(key); }
  // Returns the result of the key's download. REQUIRES: the key is here when the task starts.
  aio::Task<base::Result<Value>> take(Key key) {
    const auto found = entries_.find(key);
    const std::shared_ptr<Entry> entry = std::move(found->second);
    entries_.erase(found);
    co_return co_await entry->result.wait();
  }

  // Returns the greatest key up to `key`.
  std::optional<Key> last_up_to(const Key& key) const {
    const auto after = entries_.upper_bound(key);
    return after == entries_.begin() ? std::nullopt : std::optional(std::prev(after)->first);
  }

  // Discards the keys in [first, last].
  void forget(const Key& first, const Key& last) {
    entries_.erase(entries_.lower_bound(first), entries_.upper_bound(last));
  }

 private:
  static constexpr base::Duration kUnreadTimeMax = base::seconds(2);
  static constexpr base::Duration kExpiryInterval = base::seconds(1);

  struct Entry {
    transfer::Queue::Permit permit;
    base::MonoTime expires_at;
    aio::Completion<base::Result<Value>> result{};
  };

  // A failure that no consumer waits for is dropped, so that the next read tries again.
  aio::Task<> run(Key key, std::shared_ptr<Entry> entry, Download download) {
    base::Result<Value> result = co_await download();
    if (const auto found = entries_.find(key); !result && found != entries_.end() && found->second == entry)
      entries_.erase(found);
    entry->result.set(std::move(result));
  }

  aio::Task<> expire() {
    while (!entries_.empty() && co_await aio::sleep_for(reactor_, kExpiryInterval, stopping_)) {
      std::vector<Key> unread;
      for (const auto& [key, entry] : entries_) {
        if (entry->expires_at <= reactor_.now() && entry->result.is_set()) unread.push_back(key);
      }
      for (const Key& key : unread) {
        on_unread_(key);
        entries_.erase(key);
      }
    }
    is_expiring_ = false;
  }

  aio::Reactor& reactor_;
  aio::Gate& gate_;
  const aio::CancelToken stopping_;
  const std::function<void(const Key&)> on_unread_;
  transfer::Queue queue_;
  std::map<Key, std::shared_ptr<Entry>> entries_;
  bool is_expiring_ = false;
};

}  // namespace penstock::remote
