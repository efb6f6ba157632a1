#include "base/aio/bulk_share.h"

#include <string>

#include <gtest/gtest.h>

#include "base/aio/asio_reactor.h"
#include "base/aio/gate.h"
#include "base/aio/sleep.h"

namespace penstock::aio::bulk_share_test {
namespace {

using base::milliseconds;

class BulkShareTest : public ::testing::Test, public base::Clock {
 protected:
  base::MonoTime now() const override { return now_; }
  std::int64_t wall_ms() const override { return 0; }

  // Each slice takes one millisecond.
  Task<> copy(char name, int slices) {
    ++copies_;
    for (int i = 0; i < slices; ++i) {
      co_await share_.next_slice();
      order_ += name;
      now_ += milliseconds(1);
    }
    --copies_;
  }
  // There is always another request.
  Task<> serve_clients(base::Duration each) {
    while (copies_ > 0) {
      co_await yield(reactor_);
      if (!order_.ends_with('.')) order_ += '.';
      now_ += each;
    }
    reactor_.stop();
  }
  std::string run_beside_requests_of(base::Duration each) {
    start_detached(serve_clients(each));
    reactor_.run();
    return order_;
  }

  base::MonoTime now_;
  BlockingPool pool_{1};
  AsioReactor reactor_{*this, pool_};
  BulkShare share_{reactor_};
  std::string order_;
  int copies_ = 0;
};

TEST_F(BulkShareTest, ARequestWaitsForOneSliceHoweverManyCopiesRun) {
  for (const char name : {'a', 'b', 'c'}) start_detached(copy(name, 2));
  EXPECT_EQ(run_beside_requests_of(base::microseconds(20)), ".a.b.c.a.b.c.");
}

TEST_F(BulkShareTest, ACopyGetsAsMuchTimeAsTheClientsOfAFullyLoadedReactor) {
  start_detached(copy('a', 10));
  EXPECT_EQ(run_beside_requests_of(milliseconds(2)), ".aa.aaaa.aaaa.");
}

TEST_F(BulkShareTest, AStallDoesNotEarnALongTurn) {
  start_detached(copy('a', 12));
  EXPECT_EQ(run_beside_requests_of(base::seconds(1)), ".aaaaaaaaaa.aa.");
}

}  // namespace
}  // namespace penstock::aio::bulk_share_test
