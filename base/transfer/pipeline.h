// Runs tasks at the same time, and returns their results in the order in which they were started.
//
// Threads: one reactor.
// Lifetime: it must be empty when it is destroyed, so await clear() on every path.
#pragma once

#include <deque>
#include <utility>

#include "base/aio/completion.h"
#include "base/aio/gate.h"
#include "base/aio/task.h"
#include "base/assert.h"

namespace penstock::transfer {

template <typename T>
class Pipeline {
 public:
  Pipeline() = default;
  Pipeline(const Pipeline&) = delete;
  Pipeline& operator=(const Pipeline&) = delete;
  ~Pipeline() { BASE_ASSERT(is_empty(), "a pipeline is destroyed with tasks inside"); }

  bool is_empty() const { return results_.empty(); }
  // Returns whether pop() would not wait.
  bool has_result() const { return !is_empty() && results_.front().is_set(); }

  void push(aio::Task<T> task) { aio::start_detached(run(std::move(task), results_.emplace_back())); }
  // REQUIRES: it is not empty.
  aio::Task<T> pop() {
    const aio::Completion<T> result = results_.front();
    results_.pop_front();
    co_return co_await result.wait();
  }
  // Waits for all tasks, and discards their results.
  aio::Task<> clear() {
    while (!is_empty()) [[maybe_unused]]
      const T result = co_await pop();
  }

 private:
  // The waiter may destroy what the task's arguments refer to, so those are destroyed before it resumes.
  static aio::Task<> run(aio::Task<T> task, aio::Completion<T> result) {
    T value = co_await aio::Task<T>(std::move(task));
    result.set(std::move(value));
  }

  std::deque<aio::Completion<T>> results_;
};

}  // namespace penstock::transfer
