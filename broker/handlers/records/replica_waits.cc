#include "broker/handlers/records/replica_waits.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/assert.h"
#include "broker/handlers/logger.h"

namespace penstock::handlers {

namespace {

// Returns null unless `self` has a replica of the partition.
const metadata::Partition* find_local_partition(const metadata::MetadataImage& image,
                                                const replication::PartitionKey& key, kafka::NodeId self) {
  const auto topic = image.topic(key.topic_id);
  const metadata::Partition* partition = topic == nullptr ? nullptr : topic->partition(key.partition);
  return partition != nullptr && partition->has_replica(self) ? partition : nullptr;
}

}  // namespace

ReplicaWaits::ReplicaWaits(kafka::NodeId self, const std::vector<aio::Reactor*>& lanes)
    : self_(self), lanes_(lanes.size()) {
  for (std::size_t i = 0; i < lanes.size(); ++i) lanes_[i].reactor = lanes[i];
}

void ReplicaWaits::set_applied(const metadata::ImagePtr& image) {
  metadata::ImagePtr previous;  // It is freed after the lock is released.
  const std::lock_guard lock(mutex_);
  previous = std::exchange(applied_, image);
  applied_offset_.store(image->last_offset().value(), std::memory_order_release);
  for (Lane& lane : lanes_) {
    if (!std::exchange(lane.is_watching, false)) continue;
    lane.reactor->post([this, &lane] {
      lane.has_timed_out = false;
      release(lane);
    });
  }
}

void ReplicaWaits::stop() {
  for (Lane& lane : lanes_) {
    lane.reactor->post([this, &lane] {
      lane.is_stopped = true;
      release(lane);
    });
  }
}

ReplicaWaits::Lane& ReplicaWaits::lane_of(const aio::Reactor& reactor) {
  const auto found = std::ranges::find(lanes_, &reactor, &Lane::reactor);
  BASE_ASSERT(found != lanes_.end(), "partition requests must run on a data reactor");
  return *found;
}

metadata::ImagePtr ReplicaWaits::watch_applied(Lane& lane) {
  const std::lock_guard lock(mutex_);
  lane.is_watching = true;
  return applied_;
}

bool ReplicaWaits::is_pending(const Lane& lane, const metadata::MetadataImage& applied_image,
                              const metadata::MetadataImage& image,
                              const replication::PartitionKey& key) const {
  if (lane.has_timed_out || lane.is_stopped) return false;
  if (applied_image.last_offset() >= image.last_offset()) return false;
  const metadata::Partition* wanted = find_local_partition(image, key, self_);
  if (wanted == nullptr) return false;
  const metadata::Partition* applied = find_local_partition(applied_image, key, self_);
  if (applied == nullptr) return true;
  return wanted->leader == self_.value() && wanted->leader_epoch != applied->leader_epoch;
}

bool ReplicaWaits::is_held(const Lane& lane, std::uint64_t client) {
  return std::ranges::any_of(lane.waiters,
                             [client](const Waiter& waiter) { return waiter.client == client; });
}

aio::Task<> ReplicaWaits::hold(Lane& lane, Waiter waiter) {
  const aio::Completion<bool> done = waiter.done;
  lane.waiters.push_back(std::move(waiter));
  const aio::TimerId timer = lane.reactor->call_after(kWaitMax, [this, &lane] {
    log.warn("Replicas are not ready {} s after a metadata update; no longer holding {} requests for them",
             kWaitMax / base::seconds(1), lane.waiters.size());
    lane.has_timed_out = true;
    release(lane);
  });
  co_await done.wait();
  lane.reactor->cancel(timer);
}

// A large change takes many images, and a request waits only for those that have its partitions. A resumed
// request runs inside set(), and may start another one that joins the end of the queue.
void ReplicaWaits::release(Lane& lane) {
  std::set<std::uint64_t> held_clients;
  for (auto waiter = lane.waiters.begin(); waiter != lane.waiters.end();) {
    const metadata::ImagePtr applied = watch_applied(lane);
    std::vector<replication::PartitionKey>& pending = waiter->pending;
    while (!pending.empty() && !is_pending(lane, *applied, *waiter->image, pending.back()))
      pending.pop_back();
    if (!pending.empty() || (waiter->client && held_clients.contains(*waiter->client))) {
      if (waiter->client) held_clients.insert(*waiter->client);
      ++waiter;
      continue;
    }
    const aio::Completion<bool> done = waiter->done;
    waiter = lane.waiters.erase(waiter);
    done.set(true);
  }
}

}  // namespace penstock::handlers
