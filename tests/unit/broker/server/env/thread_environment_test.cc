#include "broker/server/env/thread_environment.h"

#include <gtest/gtest.h>

#include <latch>

namespace penstock::server::thread_environment_test {
namespace {

TEST(ThreadEnvironment, RaftsFlushesAndVotesWaitForNoReadOfClients) {
  ThreadEnvironment environment(1, 1);
  std::latch flushed(1);
  std::latch read(1);
  // The only thread that there is for clients and logs is taken until the quorum has had its turn.
  environment.lanes().front()->run_blocking([&] { flushed.wait(); }, [&] { read.count_down(); });
  bool is_on_control = false;
  environment.quorum().run_blocking([] {},
                                    [&] {
                                      is_on_control = environment.control().is_current();
                                      flushed.count_down();
                                    });
  read.wait();
  EXPECT_TRUE(is_on_control);
}

}  // namespace
}  // namespace penstock::server::thread_environment_test
