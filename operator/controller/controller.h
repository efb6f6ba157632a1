// Reconciles one kind of resource: it queues keys, waits for current caches, and counts the results.
//
// Threads: It belongs to one reactor. Lifetime: Cancel `stopping`, and call stop() before it is destroyed.
// Bounds: It has those of its WorkQueue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "operator/controller/deps.h"
#include "operator/controller/watches.h"
#include "operator/controller/work_queue.h"

namespace penstock::reconcile {

struct ControllerSpec {
  std::function<aio::Task<base::Result<PassOutcome>>(Deps& deps, std::string ns, std::string name,
                                                     std::int64_t wall_ms)>
      reconcile{};
  QueueLimits limits{.passes = 64, .passes_of_group = 64};
  std::string (*group_of)(const Store& store, const std::string& key) = nullptr;
  // This returns an outcome to use instead of reconciling, while an optional cache is not ready.
  std::optional<PassOutcome> (*postpone)(const Watches& watches, const Store& store) = nullptr;
};

class Controller {
 public:
  struct Counts {
    std::uint64_t successes = 0;
    std::uint64_t requeues = 0;  // These succeeded, and asked to run again after a delay.
    std::uint64_t errors = 0;
    std::int64_t last_success_ms = 0;
  };

  Controller(aio::Reactor& reactor, Deps& deps, const Watches& watches, aio::CancelToken stopping,
             ControllerSpec spec);

  // `key` is "NAMESPACE/NAME".
  void add(const std::string& key) { queue_.add(key); }
  aio::Task<> stop() { return queue_.stop(); }

  const Counts& counts() const { return counts_; }
  std::size_t depth() const { return queue_.depth(); }

 private:
  // Returns false if the operator stops first. A long wait counts as a series of failed reconciles, so that
  // an outage of the API server raises an alert.
  aio::Task<bool> wait_for_current_caches();
  aio::Task<base::Result<PassOutcome>> run(std::string key);

  aio::Reactor& reactor_;
  Deps& deps_;
  const Watches& watches_;
  const aio::CancelToken stopping_;
  const ControllerSpec spec_;
  Counts counts_;
  WorkQueue queue_;
};

}  // namespace penstock::reconcile
