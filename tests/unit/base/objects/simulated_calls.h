// Runs calls on a simulated reactor, on which time passes without waiting.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"

namespace penstock::objects::test {

class SimulatedCalls {
 public:
  // The result is set when the task has ended.
  template <typename T>
  std::shared_ptr<std::optional<T>> start(aio::Task<T> task) {
    auto result = std::make_shared<std::optional<T>>();
    reactor.post(
        [done = store_result(std::move(task), result)]() mutable { aio::start_detached(std::move(done)); });
    return result;
  }
  template <typename T>
  T wait(aio::Task<T> task) {
    const auto result = start(std::move(task));
    while (!*result && scheduler.step()) continue;
    return std::move(result->value());
  }

  aio::SimScheduler scheduler{1};
  aio::SimReactor reactor{scheduler};

 private:
  template <typename T>
  static aio::Task<> store_result(aio::Task<T> task, std::shared_ptr<std::optional<T>> result) {
    result->emplace(co_await task);
  }
};

}  // namespace penstock::objects::test
