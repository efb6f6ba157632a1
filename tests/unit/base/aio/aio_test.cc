#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <latch>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/aio/asio_reactor.h"
#include "base/aio/asio_transport.h"
#include "base/aio/completion.h"
#include "base/aio/cross_reactor.h"
#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"
#include "base/aio/sleep.h"
#include "base/work.h"

namespace penstock::aio::aio_test {
namespace {

using base::milliseconds;

Task<int> add(Reactor& reactor, int a, int b) {
  co_await yield(reactor);
  co_return a + b;
}

Task<> record_sum(Reactor& reactor, int& out) { out = co_await add(reactor, 2, 3); }

Task<> record_sleep(Reactor& reactor, CancelToken token, std::string& out) {
  const auto result = co_await sleep_for(reactor, milliseconds(10), token);
  out = result ? "slept" : "cancelled";
}

Task<> close_gate(Gate& gate, bool& closed) {
  co_await gate.close();
  closed = true;
}

TEST(SimScheduler, RunsCoroutinesAndGatesWaitForThem) {
  SimScheduler scheduler(1);
  SimReactor reactor(scheduler);
  Gate work;
  Gate closers;
  int sum = 0;
  bool closed = false;
  reactor.post([&] {
    spawn(work, "sum", record_sum(reactor, sum));
    spawn(closers, "close", close_gate(work, closed));
    EXPECT_FALSE(closed);
  });
  scheduler.run_for(milliseconds(1));
  EXPECT_EQ(sum, 5);
  EXPECT_TRUE(closed);
  EXPECT_FALSE(work.enter());
}

TEST(SimScheduler, CancelWakesASleeper) {
  SimScheduler scheduler(2);
  SimReactor reactor(scheduler);
  Gate gate;
  CancelSource cancel;
  std::string first;
  std::string second;
  reactor.post([&] {
    spawn(gate, "first", record_sleep(reactor, cancel.token(), first));
    spawn(gate, "second", record_sleep(reactor, {}, second));
    cancel.cancel();
  });
  scheduler.run_for(milliseconds(9));
  EXPECT_EQ(first, "cancelled");
  EXPECT_EQ(second, "");
  scheduler.run_for(milliseconds(1));
  EXPECT_EQ(second, "slept");
}

TEST(SimScheduler, KeepsTheOrderOfOneSenderAndReplaysASeed) {
  const auto run = [](std::uint64_t seed_value) {
    SimScheduler scheduler(seed_value);
    SimReactor a(scheduler);
    SimReactor b(scheduler);
    SimReactor target(scheduler);
    std::vector<int> order;
    for (auto [sender, first] : {std::pair{&a, 0}, std::pair{&b, 100}}) {
      sender->post([&target, &order, start = first] {
        for (int i = 0; i < 20; ++i) target.post([&order, start, i] { order.push_back(start + i); });
      });
    }
    while (scheduler.step()) {
    }
    return order;
  };
  const std::vector<int> order = run(42);
  int last_a = -1;
  int last_b = 99;
  for (const int n : order) {
    int& last = n < 100 ? last_a : last_b;
    EXPECT_EQ(n, last + 1);
    last = n;
  }
  EXPECT_EQ(order, run(42));
  EXPECT_NE(order, run(43));
}

Task<> hop(Reactor& home, Reactor& target, int& out, AsioReactor& stop) {
  auto on_target = [&target] { return target.is_current() ? 1 : 0; };
  const int there = co_await run_on(home, target, std::move(on_target));
  auto blocking = [&home] { return home.is_current() ? 0 : 1; };
  const int elsewhere = co_await run_blocking(home, std::move(blocking));
  out = there + elsewhere + (home.is_current() ? 1 : 0);
  stop.stop();
}

Task<int> answer_from(Reactor& reactor) {
  co_await yield(reactor);
  co_return reactor.is_current() ? 42 : 0;
}

Task<> ask(Reactor& home, Reactor& target, int& out) {
  out = co_await call_on(home, target, [&target] { return answer_from(target); });
  if (!home.is_current()) out = -1;
}

TEST(SimScheduler, AReactorMayHaveWrongClocks) {
  SimScheduler scheduler(4);
  SimReactor right(scheduler);
  SimReactor fast(scheduler);
  fast.set_fast_permille(100);
  fast.set_wall_ahead_ms(5000);
  EXPECT_EQ(fast.wall_ms(), right.wall_ms() + 5000);
  std::optional<base::MonoTime> fired;
  fast.call_after(base::seconds(11), [&] { fired = right.now(); });
  scheduler.run_for(base::seconds(20));
  ASSERT_TRUE(fired);
  EXPECT_EQ(*fired, base::MonoTime(base::seconds(10)));
  EXPECT_EQ(fast.now(), base::MonoTime(base::seconds(22)));
}

TEST(SimScheduler, MonthsMayPassOnTheWallInAMinute) {
  SimScheduler scheduler(4, {.wall_rate = 100'000});
  SimReactor reactor(scheduler);
  const std::int64_t begun_ms = reactor.wall_ms();
  std::optional<std::int64_t> fired_ms;
  reactor.call_after(base::seconds(1), [&] { fired_ms = reactor.wall_ms(); });
  scheduler.run_for(base::seconds(60));
  ASSERT_TRUE(fired_ms);
  EXPECT_EQ(*fired_ms, begun_ms + 100'000'000);
  EXPECT_EQ(reactor.wall_ms(), begun_ms + 6'000'000'000);
  EXPECT_EQ(reactor.now(), base::MonoTime(base::seconds(60)));
}

TEST(SimScheduler, TellsWhoseTurnItIs) {
  SimScheduler scheduler(4);
  SimReactor one(scheduler);
  SimReactor two(scheduler);
  one.set_owner(1);
  two.set_owner(2);
  std::size_t owner = 0;
  std::vector<std::size_t> turns;
  scheduler.set_turn_listener([&](std::size_t now) { owner = now; });
  one.post([&] { turns.push_back(owner); });
  one.call_after(base::seconds(2), [&] { turns.push_back(owner); });
  two.call_after(base::seconds(1), [&] { turns.push_back(owner); });
  scheduler.run_for(base::seconds(3));
  EXPECT_EQ(turns, (std::vector<std::size_t>{1, 2, 1}));
  EXPECT_EQ(owner, 0U);
}

TEST(SimScheduler, WorkThatHasAPriceHoldsItsReactorAndNoOther) {
  SimScheduler scheduler(5, {.blocking_min = {}, .blocking_max = {}, .per_topic = base::milliseconds(10)});
  SimReactor busy(scheduler);
  SimReactor other(scheduler);
  std::map<std::string, base::MonoTime> at;
  const auto note = [&](const char* what) { at[what] = scheduler.now(); };
  busy.post([&] { base::count_topics(100); });
  busy.post([&] { note("behind it"); });
  busy.call_after(base::milliseconds(1), [&] { note("its timer"); });
  other.call_after(base::milliseconds(1), [&] { note("elsewhere"); });
  other.run_blocking([] { base::count_topics(50); }, [&] { note("on the pool"); });
  other.call_after(base::milliseconds(2), [&] { note("beside the pool"); });
  scheduler.run_for(base::seconds(2));
  const auto ms = [](int count) { return base::MonoTime(base::milliseconds(count)); };
  EXPECT_EQ(at["behind it"], ms(1000));
  EXPECT_EQ(at["its timer"], ms(1000));
  EXPECT_EQ(at["elsewhere"], ms(1));
  EXPECT_EQ(at["on the pool"], ms(500));
  EXPECT_EQ(at["beside the pool"], ms(2));
}

TEST(SimScheduler, BytesTakeTimeToo) {
  SimScheduler scheduler(6, {.per_kib = base::milliseconds(1)});
  SimReactor reactor(scheduler);
  std::optional<base::MonoTime> next;
  reactor.post([] { base::count_bytes(2560); });
  reactor.post([&] { next = reactor.now(); });
  scheduler.run_for(base::seconds(1));
  EXPECT_EQ(next, base::MonoTime(base::microseconds(2500)));
}

TEST(SimScheduler, AReactorSeesTheTimeThatItsWorkTakes) {
  SimScheduler scheduler(6, {.per_topic = base::milliseconds(2), .per_record = base::milliseconds(1)});
  SimReactor busy(scheduler);
  SimReactor other(scheduler);
  int done = 0;
  std::optional<base::MonoTime> seen_elsewhere;
  busy.post([&] {
    const base::MonoTime until = busy.now() + base::milliseconds(10);
    for (; busy.now() < until; ++done) base::count_topics();
    base::count_records();
    seen_elsewhere = other.now();
  });
  std::optional<base::MonoTime> next;
  busy.post([&] { next = busy.now(); });
  scheduler.run_for(base::seconds(1));
  EXPECT_EQ(done, 5);
  EXPECT_EQ(seen_elsewhere, base::MonoTime());
  EXPECT_EQ(next, base::MonoTime(base::milliseconds(11)));
}

TEST(CrossReactor, RunsATaskThereAndComesHome) {
  SimScheduler scheduler(3);
  SimReactor home(scheduler);
  SimReactor target(scheduler);
  Gate gate;
  int there = 0;
  int here = 0;
  home.post([&] {
    spawn(gate, "there", ask(home, target, there));
    spawn(gate, "here", ask(home, home, here));
  });
  while (scheduler.step()) {
  }
  EXPECT_EQ(there, 42);
  EXPECT_EQ(here, 42);
}

TEST(AsioReactor, HopsBetweenThreadsAndBack) {
  base::SystemClock clock;
  BlockingPool pool(1);
  ReactorThread other(clock, pool, "other");
  AsioReactor home(clock, pool);
  Gate gate;
  int score = 0;
  home.post([&] { spawn(gate, "hop", hop(home, other.reactor(), score, home)); });
  home.run();
  EXPECT_EQ(score, 3);
}

// A plain close() would end with what was written; the other side would still get it minutes later.
TEST(AsioTransport, AnAbortedStreamIsResetAtOnce) {
  const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  ASSERT_EQ(::bind(listener, reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(::listen(listener, 1), 0);
  ASSERT_EQ(::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size), 0);
  base::SystemClock clock;
  BlockingPool pool(1);
  AsioReactor reactor(clock, pool);
  AsioTransport transport(reactor);
  const auto connect_and_abort = [&]() -> Task<> {
    auto stream =
        co_await transport.connect("127.0.0.1", ntohs(address.sin_port), reactor.now() + base::seconds(5));
    EXPECT_TRUE(stream);
    if (stream) (*stream)->abort();
    reactor.stop();
  };
  reactor.post([&] { start_detached(connect_and_abort()); });
  reactor.run();
  const int peer = ::accept(listener, nullptr, nullptr);
  ASSERT_GE(peer, 0);
  char byte = 0;
  EXPECT_EQ(::recv(peer, &byte, 1, 0), -1);
  EXPECT_EQ(errno, ECONNRESET);
  ::close(peer);
  ::close(listener);
}

TEST(AsioReactor, FiresTimersInOrderAndNotTheCancelled) {
  base::SystemClock clock;
  BlockingPool pool(1);
  AsioReactor reactor(clock, pool);
  std::vector<int> fired;
  reactor.post([&] {
    const base::MonoTime start = reactor.now();
    reactor.call_at(start + milliseconds(3), [&] {
      fired.push_back(3);
      reactor.stop();
    });
    reactor.call_at(start + milliseconds(1), [&] { fired.push_back(1); });
    reactor.cancel(reactor.call_at(start + milliseconds(2), [&] { fired.push_back(2); }));
  });
  reactor.run();
  EXPECT_EQ(fired, (std::vector<int>{1, 3}));
}

TEST(BlockingPool, AnOverloadDrainsInOrderPastAThreadThatHangs) {
  constexpr int kThreads = 2;
  for (const int factor : {2, 10}) {
    std::latch submitted(1);
    std::latch drained(1);
    std::vector<int> completed;
    {
      BlockingPool pool(kThreads);
      pool.submit([&] { drained.wait(); });
      pool.submit([&] { submitted.wait(); });
      for (int i = 0; i < factor * kThreads; ++i) pool.submit([&, i] { completed.push_back(i); });
      pool.submit([&] { drained.count_down(); });
      submitted.count_down();
      drained.wait();
    }
    EXPECT_EQ(std::ssize(completed), factor * kThreads);
    EXPECT_TRUE(std::ranges::is_sorted(completed));
  }
}

}  // namespace
}  // namespace penstock::aio::aio_test
