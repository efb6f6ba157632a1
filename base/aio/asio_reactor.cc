#include "base/aio/asio_reactor.h"

#include <pthread.h>

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "base/aio/event_scope.h"
#include "base/aio/mailbox.h"
#include "base/aio/time_slice.h"
#include "base/aio/turn_watch.h"

namespace penstock::aio {

namespace asio = boost::asio;

struct BlockingPool::Impl {
  std::mutex mutex;
  std::condition_variable wake;
  std::deque<Reactor::Work> queue;  // Bounded by its callers: each has one call under way at a time.
  bool is_stopping = false;
  std::vector<std::thread> threads;

  void run(Priority priority) {
    pthread_setname_np(pthread_self(), priority == Priority::kBulk ? "bulk-blocking" : "blocking");
    if (priority == Priority::kBulk) set_time_slice(TimeSlice::kLong);
    for (;;) {
      Reactor::Work work;
      {
        std::unique_lock lock(mutex);
        wake.wait(lock, [this] { return is_stopping || !queue.empty(); });
        if (queue.empty()) return;
        work = std::move(queue.front());
        queue.pop_front();
      }
      work();
    }
  }
};

BlockingPool::BlockingPool(std::size_t threads, Priority priority) : impl_(std::make_unique<Impl>()) {
  for (std::size_t i = 0; i < threads; ++i)
    impl_->threads.emplace_back([this, priority] { impl_->run(priority); });
}

BlockingPool::~BlockingPool() {
  {
    std::lock_guard lock(impl_->mutex);
    impl_->is_stopping = true;
  }
  impl_->wake.notify_all();
  for (std::thread& thread : impl_->threads) thread.join();
}

void BlockingPool::submit(Reactor::Work work) {
  {
    std::lock_guard lock(impl_->mutex);
    impl_->queue.push_back(std::move(work));
  }
  impl_->wake.notify_one();
}

struct AsioReactor::Impl {
  Impl(const base::Clock& the_clock, BlockingPool& the_pool)
      : clock(the_clock),
        pool(the_pool),
        context(1),
        timer(context),
        mailbox(asio::use_service<Mailbox>(context)) {}

  const base::Clock& clock;
  BlockingPool& pool;
  asio::io_context context;
  asio::steady_timer timer;
  Mailbox& mailbox;
  struct Timer {
    TimerId id;
    Work work;
  };
  using Timers = std::multimap<base::MonoTime, Timer>;  // Those with equal times stay in order.
  Timers timers;
  std::unordered_map<TimerId, Timers::iterator> timer_by_id;
  std::uint64_t next_id = 1;
  base::MonoTime armed_for = base::MonoTime::max();

  void arm() {
    if (timers.empty()) return;
    const base::MonoTime first = timers.begin()->first;
    if (first >= armed_for) return;  // Already armed for an earlier or equal time.
    armed_for = first;
    timer.expires_at(std::chrono::steady_clock::time_point(
        std::chrono::duration_cast<std::chrono::steady_clock::duration>(first.time_since_epoch())));
    timer.async_wait([this](const boost::system::error_code& code) {
      if (code) return;  // Re-armed for another time.
      const EventScope scope;
      const Turn turn;
      armed_for = base::MonoTime::max();
      fire();
    });
  }

  void fire() {
    const base::MonoTime now = clock.now();
    while (!timers.empty() && timers.begin()->first <= now) {
      auto node = timers.extract(timers.begin());
      timer_by_id.erase(node.mapped().id);
      node.mapped().work();
    }
    arm();
  }
};

AsioReactor::AsioReactor(const base::Clock& clock, BlockingPool& pool)
    : impl_(std::make_unique<Impl>(clock, pool)) {}
AsioReactor::~AsioReactor() = default;

void AsioReactor::run() {
  impl_->mailbox.owner().start();
  Mailbox* const outer = EventScope::own();
  EventScope::set_own(&impl_->mailbox);
  auto keep_running = asio::make_work_guard(impl_->context);
  impl_->context.run();
  EventScope::set_own(outer);
  // Another thread may still be running this reactor's last piece of work.
  const std::lock_guard lock(impl_->mailbox.owner());
}

void AsioReactor::stop() {
  impl_->mailbox.stop();
  impl_->context.stop();
}

void AsioReactor::post(Work work) { impl_->mailbox.post(std::move(work)); }

TimerId AsioReactor::call_at(base::MonoTime when, Work work) {
  const TimerId id{impl_->next_id++};
  impl_->timer_by_id.emplace(id, impl_->timers.emplace(when, Impl::Timer{id, std::move(work)}));
  // The reply to a pending message often cancels the timer, which would then wake the thread for nothing.
  if (when < impl_->armed_for && !EventScope::post_last([this] { impl_->arm(); })) impl_->arm();
  return id;
}

void AsioReactor::cancel(TimerId timer) {
  // The work's destructor may cancel other timers, so it runs after both maps have been updated.
  if (const auto found = impl_->timer_by_id.extract(timer))
    std::ignore = impl_->timers.extract(found.mapped());
}

void AsioReactor::run_blocking(Work work, Work done) {
  impl_->pool.submit([this, work = std::move(work), done = std::move(done)]() mutable {
    work();
    post(std::move(done));
  });
}

base::MonoTime AsioReactor::now() const { return impl_->clock.now(); }
std::int64_t AsioReactor::wall_ms() const { return impl_->clock.wall_ms(); }
bool AsioReactor::is_current() const { return EventScope::current() == &impl_->mailbox; }
boost::asio::io_context& AsioReactor::context() { return impl_->context; }

void ReactorWithThreads::run_blocking(Work work, Work done) {
  pool_.submit([this, work = std::move(work), done = std::move(done)]() mutable {
    work();
    reactor_.post(std::move(done));
  });
}

ReactorThread::ReactorThread(const base::Clock& clock, BlockingPool& pool, std::string name, TurnWatch* watch,
                             Priority priority)
    : reactor_(clock, pool), thread_([this, name = std::move(name), watch, priority] {
        pthread_setname_np(pthread_self(), name.substr(0, 15).c_str());
        if (priority == Priority::kBulk) {
          set_time_slice(TimeSlice::kLong);
        } else {
          adapt_time_slice(reactor_);
        }
        std::optional<TurnWatch::Seat> seat;
        if (watch != nullptr) seat.emplace(*watch, name);
        reactor_.run();
      }) {}

ReactorThread::~ReactorThread() { stop_and_join(); }

void ReactorThread::stop_and_join() {
  reactor_.stop();
  if (thread_.joinable()) thread_.join();
}

}  // namespace penstock::aio
