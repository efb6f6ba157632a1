#include "base/aio/turn_watch.h"

#include <chrono>
#include <future>
#include <thread>

#include <gtest/gtest.h>

#include "base/aio/asio_reactor.h"
#include "base/clock.h"
#include "base/metrics.h"

namespace penstock::aio {

namespace {

std::string value_of(const std::string& metric) {
  const std::string text = "\n" + base::metrics_text();
  const std::size_t at = text.find("\n" + metric + " ");
  return at == std::string::npos ? "" : text.substr(at + 1, text.find('\n', at + 1) - at - 1);
}

}  // namespace
}  // namespace penstock::aio

namespace penstock::slow {

// A turn that takes so long, and is at the processor or asleep all the while.
[[gnu::noinline]] void hold(std::chrono::milliseconds time) {
  const auto end = std::chrono::steady_clock::now() + time;
  while (std::chrono::steady_clock::now() < end) std::this_thread::sleep_for(std::chrono::milliseconds(1));
}

}  // namespace penstock::slow

namespace penstock::aio {

namespace {

TEST(TurnWatchTest, ATurnThatHoldsItsThreadIsCountedAndItsPlaceTold) {
  ::testing::internal::CaptureStderr();
  {
    base::SystemClock clock;
    BlockingPool pool(1);
    TurnWatch watch;
    ReactorThread held(clock, pool, "held", &watch);
    // On a busy machine one of them may have waited for the processor most of the time.
    const std::string counted = "penstock_reactor_long_turns_total";
    for (const std::string before = value_of(counted); value_of(counted) == before;) {
      std::promise<void> done;
      held.reactor().post([&] {
        slow::hold(std::chrono::milliseconds(100));
        done.set_value();
      });
      done.get_future().wait();
    }
  }
  const std::string told = ::testing::internal::GetCapturedStderr();
  EXPECT_NE(told.find("slow::hold()"), std::string::npos) << told;
  EXPECT_NE(told.find("Reactor \"held\" stalled for"), std::string::npos) << told;
}

}  // namespace
}  // namespace penstock::aio
