// Keeps the reconcile of a KafkaCluster from removing a throttle, and the min.insync.replicas that goes with
// it, just before a KafkaTopic's move starts, and the other way around. KafkaTopics share the lock, because
// each changes only its own topic.
//
// Threads: one reactor. Lifetime: It outlives its guards. Bounds: Only the cluster's one reconcile ever
// waits.
#pragma once

#include <memory>
#include <utility>

#include "base/aio/completion.h"
#include "base/aio/task.h"

namespace penstock::reconcile {

class MoveLock {
 public:
  using Guard = std::unique_ptr<MoveLock, void (*)(MoveLock*)>;

  // Returns a null guard while the cluster holds the lock or waits for it.
  Guard try_lock_for_topic() {
    if (!is_for_cluster_) ++topics_;
    return {is_for_cluster_ ? nullptr : this, [](MoveLock* lock) {
              if (--lock->topics_ == 0) std::exchange(lock->released_, {}).set(true);
            }};
  }

  aio::Task<Guard> lock_for_cluster() {
    is_for_cluster_ = true;
    if (topics_ > 0) co_await released_.wait();
    co_return Guard(this, [](MoveLock* lock) { lock->is_for_cluster_ = false; });
  }

 private:
  int topics_ = 0;
  bool is_for_cluster_ = false;
  aio::Completion<bool> released_;
};

}  // namespace penstock::reconcile
