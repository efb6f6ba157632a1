// The production reactor: one Boost.Asio io_context run by one thread.
//
// Threads: run() is called by the one thread that becomes the reactor's.
// Lifetime: stop() from any thread makes run() return; destroyed after run() has returned.
#pragma once

#include <atomic>
#include <memory>
#include <thread>
#include <utility>

#include "base/aio/reactor.h"
#include "base/aio/time_slice.h"

namespace boost::asio {
class io_context;
}

namespace penstock::aio {

class TurnWatch;

// The threads on which run_blocking() work runs, in the order in which it came. Shared by reactors.
class BlockingPool {
 public:
  explicit BlockingPool(std::size_t threads, Priority priority = Priority::kNormal);
  ~BlockingPool();  // Finishes what is queued, then joins.
  BlockingPool(const BlockingPool&) = delete;
  BlockingPool& operator=(const BlockingPool&) = delete;
  void submit(Reactor::Work work);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

class AsioReactor final : public Reactor {
 public:
  AsioReactor(const base::Clock& clock, BlockingPool& pool);
  ~AsioReactor() override;

  // Runs until stop(). Blocks.
  void run();
  void stop();

  void post(Work work) override;
  TimerId call_at(base::MonoTime when, Work work) override;
  void cancel(TimerId timer) override;
  void run_blocking(Work work, Work done) override;
  base::MonoTime now() const override;
  std::int64_t wall_ms() const override;
  bool is_current() const override;

  // For broker/net, the only other module that speaks Asio.
  boost::asio::io_context& context();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

// A reactor that is another one in all but where its blocking work runs: that waits for nobody else's.
//
// Lifetime: both that it is given outlive it.
class ReactorWithThreads final : public Reactor {
 public:
  ReactorWithThreads(Reactor& reactor, BlockingPool& pool) : reactor_(reactor), pool_(pool) {}

  void post(Work work) override { reactor_.post(std::move(work)); }
  TimerId call_at(base::MonoTime when, Work work) override { return reactor_.call_at(when, std::move(work)); }
  void cancel(TimerId timer) override { reactor_.cancel(timer); }
  void run_blocking(Work work, Work done) override;
  base::MonoTime now() const override { return reactor_.now(); }
  std::int64_t wall_ms() const override { return reactor_.wall_ms(); }
  bool is_current() const override { return reactor_.is_current(); }

 private:
  Reactor& reactor_;
  BlockingPool& pool_;
};

// A reactor with its own thread, named for `top -H`.
class ReactorThread {
 public:
  // `watch` outlives the thread; null: nobody looks for long turns.
  ReactorThread(const base::Clock& clock, BlockingPool& pool, std::string name, TurnWatch* watch = nullptr,
                Priority priority = Priority::kNormal);
  ~ReactorThread();  // Stops and joins.
  AsioReactor& reactor() { return reactor_; }
  void stop_and_join();

 private:
  AsioReactor reactor_;
  std::thread thread_;
};

}  // namespace penstock::aio
