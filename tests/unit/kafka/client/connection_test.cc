#include "kafka/client/connection.h"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "kafka/messages/end_txn_request.h"
#include "kafka/messages/end_txn_response.h"
#include "tests/unit/kafka/client/fake_cluster.h"

namespace penstock::kafka::connection_test {
namespace {

class ConnectionTest : public ::testing::Test {
 protected:
  ConnectionTest() {
    fake::Broker& broker = cluster_.brokers[endpoint_];
    broker.versions = {{ApiKey::kEndTxn, {0, 5}}};
    broker.handler = [](const fake::Call& call, fake::Stream& stream) {
      stream.deliver(fake::answer(call, EndTxnResponse{}));
    };
  }

  base::MonoTime deadline() const { return reactor_.now() + base::seconds(10); }
  template <typename T>
  T finish(aio::Task<T> task) {
    std::optional<T> result;
    aio::spawn(gate_, "test", fake::keep_result(std::move(task), result));
    scheduler_.run_for(base::seconds(1));
    EXPECT_TRUE(result.has_value()) << "the task did not end";
    return std::move(*result);
  }

  const Endpoint endpoint_{"host", 1001};
  aio::SimScheduler scheduler_{7};
  aio::SimReactor reactor_{scheduler_};
  fake::Cluster cluster_{reactor_};
  aio::Gate gate_;
};

TEST_F(ConnectionTest, UsesNoLaterVersionThanItIsTold) {
  const std::shared_ptr<Connection> connection =
      *finish(Connection::open(reactor_, cluster_, gate_, endpoint_, {}, deadline()));
  EXPECT_TRUE(finish(connection->call(EndTxnRequest{}, deadline())).has_value());
  EXPECT_TRUE(finish(connection->call(EndTxnRequest{}, deadline(), 3)).has_value());
  const std::vector<fake::Call>& calls = cluster_.brokers[endpoint_].calls;
  ASSERT_EQ(calls.size(), 2u);
  EXPECT_EQ(calls[0].version, 5);
  EXPECT_EQ(calls[1].version, 3);
  connection->close(base::Error(base::Errc::kShuttingDown, "the test is over"));
  scheduler_.run_for(base::seconds(1));
}

}  // namespace
}  // namespace penstock::kafka::connection_test
