// Holds requests for a partition whose replica is not ready yet.
//
// Handlers see a new metadata image at once, but opening a log or becoming its leader takes milliseconds.
// A request that arrives in between waits here instead of failing with NOT_LEADER_OR_FOLLOWER, which some
// clients do not retry and which loses a record sent with acks=0. Requests for other partitions do not wait.
//
// Bounds:   a request waits at most kWaitMax. After one has timed out, none waits until the replicas have
//           caught up with another image. Held requests count against the limits of their connections.
// Threads:  each lane holds its own requests; set_applied() and stop() may be called from any thread.
// Lifetime: call stop() while the lanes still run. It must outlive what they have queued.
#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "base/aio/completion.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "broker/metadata/image.h"
#include "broker/replication/types.h"

namespace penstock::handlers {

class ReplicaWaits {
 public:
  static constexpr base::Duration kWaitMax = base::seconds(5);

  ReplicaWaits(kafka::NodeId self, const std::vector<aio::Reactor*>& lanes);

  // The replicas are now what `image` says. Resumes the requests whose replicas are ready.
  void set_applied(const metadata::ImagePtr& image);
  // Resumes all requests, and holds no more.
  void stop();

  // Resumes when the replicas of `items` have the role that `image` gives them, or after kWaitMax. An item is
  // a PartitionKey or has one as `key`. A request with a `client` also stays behind that client's held
  // requests, so that a producer's batches keep their order.
  // REQUIRES: awaited on `here`, which is one of the lanes. `waits` may be null; then nothing waits.
  // The references are the caller's, which awaits.
  template <typename Items>
  static aio::Task<> wait(ReplicaWaits* waits, aio::Reactor& here, const metadata::MetadataImage& image,
                          const Items& items, std::optional<std::uint64_t> client = std::nullopt) {
    if (waits == nullptr) co_return;
    Lane& lane = waits->lane_of(here);
    std::vector<replication::PartitionKey> pending;
    if (image.last_offset().value() > waits->applied_offset_.load(std::memory_order_acquire)) {
      const metadata::ImagePtr applied = waits->watch_applied(lane);
      for (const auto& item : items) {
        if (waits->is_pending(lane, *applied, image, key_of(item))) pending.push_back(key_of(item));
      }
    }
    if (pending.empty() && !(client && is_held(lane, *client))) co_return;
    co_await waits->hold(lane, {.image = &image, .pending = std::move(pending), .client = client});
  }

 private:
  struct Waiter {
    const metadata::MetadataImage* image = nullptr;
    std::vector<replication::PartitionKey> pending;
    std::optional<std::uint64_t> client;
    aio::Completion<bool> done{};
  };
  struct Lane {
    aio::Reactor* reactor = nullptr;
    bool is_watching = false;  // `mutex_` guards it.
    std::list<Waiter> waiters;
    bool has_timed_out = false;
    bool is_stopped = false;
  };

  static replication::PartitionKey key_of(const replication::PartitionKey& key) { return key; }
  static replication::PartitionKey key_of(const auto& item) { return item.key; }
  Lane& lane_of(const aio::Reactor& reactor);
  // Returns the applied image, and makes the next set_applied() wake this lane. Other lanes keep sleeping.
  metadata::ImagePtr watch_applied(Lane& lane);
  bool is_pending(const Lane& lane, const metadata::MetadataImage& applied_image,
                  const metadata::MetadataImage& image, const replication::PartitionKey& key) const;
  static bool is_held(const Lane& lane, std::uint64_t client);
  aio::Task<> hold(Lane& lane, Waiter waiter);
  void release(Lane& lane);

  const kafka::NodeId self_;
  std::vector<Lane> lanes_;
  std::mutex mutex_;  // A request takes it only while an image is being applied.
  metadata::ImagePtr applied_ = std::make_shared<const metadata::MetadataImage>();
  std::atomic<std::int64_t> applied_offset_ = -1;
};

}  // namespace penstock::handlers
