#include "broker/net/lane_affinity.h"

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/aio/completion.h"
#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"
#include "broker/net/listener.h"
#include "tests/unit/broker/net/fake_channel.h"

namespace penstock::net::lane_affinity_test {
namespace {

constexpr std::size_t kStreak = LaneAffinity::kStreakMin;

class QueuedAcceptor final : public Acceptor {
 public:
  base::Result<> listen() override { return {}; }
  void accept(std::size_t, Accepted accepted) override { next = std::move(accepted); }
  void close() override { next = nullptr; }
  void disconnect_all(bool keeps_spared) override {
    ADD_FAILURE() << "The test does not expect a disconnect.";
  }
  std::uint16_t port() const override { return 9092; }
  Accepted next;
};

// A request's first byte is the lane of its partitions, or '-'. A second byte changes what happens: 'p' pins
// the connection, 'q' starts a request quota, and 'w' waits for `released`. The response is the serving lane.
class LaneSink final : public RequestSink {
 public:
  base::Result<> greet(Session& session, const std::string&) override {
    ++greetings;
    session.principal = "User:alice";
    return {};
  }
  bool is_pipelined(base::ByteSpan) const override { return true; }
  aio::Task<Response> handle(Session& session, aio::Reactor& reactor, aio::CancelToken,
                             Frame frame) override {
    EXPECT_TRUE(reactor.is_current());
    EXPECT_EQ(session.principal, "User:alice");
    const std::string request(base::as_text(frame.bytes));
    if (request[1] == 'p') session.is_pinned = true;
    if (request[1] == 'q') session.busy.emplace();
    if (request[1] == 'w') co_await released.wait();
    Response response{.parts = {{.bytes = {static_cast<std::uint8_t>('0' + session.lane)}}}};
    if (request[0] != '-') response.partition_lane = request[0] - '0';
    co_return response;
  }
  int greetings = 0;
  aio::Completion<bool> released;
};

class ConnectionMoveTest : public ::testing::Test {
 protected:
  ConnectionMoveTest() {
    auto acceptor = std::make_unique<QueuedAcceptor>();
    acceptor_ = acceptor.get();
    ListenerOptions options;
    options.admit = [this](const std::string&, base::MonoTime) { return Admission{.place = place_}; };
    listener_.emplace(std::move(options), std::move(acceptor), std::vector<aio::Reactor*>{&first_, &second_},
                      sink_);
    first_.post([this] { EXPECT_TRUE(listener_->start()); });
    settle();
  }
  ~ConnectionMoveTest() override {
    first_.post([this] { aio::start_detached(listener_->stop()); });
    settle();
  }

  void settle() { scheduler_.run_for(base::milliseconds(10)); }

  // Connections go to the lanes in turn, starting with lane 0.
  FarEnd& connect() {
    FarEnd& wire = wires_.emplace_back();
    wire.reactor = wires_.size() % 2 == 1 ? &first_ : &second_;
    wire.is_movable = true;
    first_.post([&] { std::exchange(acceptor_->next, nullptr)(std::make_unique<FakeChannel>(wire)); });
    settle();
    return wire;
  }

  static std::string frame_of(const std::string& request) {
    base::ByteWriter writer;
    writer.write_int32(static_cast<std::int32_t>(request.size()));
    writer.write_text(request);
    return std::string(base::as_text(writer.span()));
  }
  void deliver(FarEnd& wire, const std::string& bytes) {
    wire.to_server += bytes;
    if (wire.on_readable) wire.reactor->post(std::exchange(wire.on_readable, nullptr));
    settle();
  }
  // Sends the request `count` times, one after another. Returns the lanes that served them.
  std::string ask(FarEnd& wire, const std::string& request, std::size_t count = 1) {
    for (std::size_t i = 0; i < count; ++i) deliver(wire, frame_of(request));
    return std::exchange(wire.to_client, "");
  }

  std::deque<FarEnd> wires_;
  aio::SimScheduler scheduler_{1};
  aio::SimReactor first_{scheduler_};
  aio::SimReactor second_{scheduler_};
  LaneSink sink_;
  const std::shared_ptr<const void> place_ = std::make_shared<int>();
  QueuedAcceptor* acceptor_ = nullptr;
  std::optional<Listener> listener_;
};

TEST_F(ConnectionMoveTest, AConnectionFollowsItsPartitionsWithItsSessionAndItsPlace) {
  FarEnd& wire = connect();
  EXPECT_EQ(ask(wire, "1", kStreak + 2), std::string(kStreak, '0') + "11");
  EXPECT_EQ(ask(wire, "0", kStreak + 2), std::string(kStreak, '1') + "00");
  EXPECT_EQ(sink_.greetings, 1);
  EXPECT_EQ(listener_->connection_count(), 1U);
  EXPECT_EQ(place_.use_count(), 2);
  deliver(wire, "\xff\xff\xff\xff");
  EXPECT_TRUE(wire.is_closed);
  EXPECT_EQ(listener_->connection_count(), 0U);
  EXPECT_EQ(place_.use_count(), 1);
}

TEST_F(ConnectionMoveTest, MixedOrLargeRequestsMoveNothing) {
  FarEnd& wire = connect();
  for (const char* other : {"0", "-", "0"}) {
    ask(wire, "1", kStreak - 1);
    EXPECT_EQ(ask(wire, other), "0");
  }
  EXPECT_EQ(ask(wire, std::string(LaneAffinity::kSmallBytesMax, '1'), kStreak + 1).back(), '0');
}

TEST_F(ConnectionMoveTest, ItWaitsForRequestsInFlight) {
  FarEnd& wire = connect();
  ask(wire, "1", kStreak - 1);
  deliver(wire, frame_of("1") + frame_of("1w"));
  EXPECT_EQ(wire.reactor, &first_);
  first_.post([this] { sink_.released.set(true); });
  settle();
  EXPECT_EQ(ask(wire, "1"), "001");
}

TEST_F(ConnectionMoveTest, ItWaitsForTheRestOfAPartialRequest) {
  FarEnd& wire = connect();
  ask(wire, "1", kStreak - 1);
  deliver(wire, frame_of("1") + frame_of("1").substr(0, 2));
  deliver(wire, frame_of("1").substr(2));
  EXPECT_EQ(ask(wire, "1"), "001");
}

TEST_F(ConnectionMoveTest, ItWaitsUntilItsResponsesAreWritten) {
  FarEnd& wire = connect();
  wire.write_room = 0;
  ask(wire, "1", kStreak + 1);
  EXPECT_EQ(wire.reactor, &first_);
  wire.write_room = SIZE_MAX;
  first_.post(std::exchange(wire.on_writable, nullptr));
  settle();
  EXPECT_EQ(ask(wire, "1"), std::string(kStreak + 1, '0') + "1");
}

TEST_F(ConnectionMoveTest, SomeConnectionsStay) {
  FarEnd& pinned = connect();
  FarEnd& with_quota = connect();
  FarEnd& unmovable = connect();
  unmovable.is_movable = false;
  EXPECT_EQ(ask(pinned, "1p", 3 * kStreak).back(), '0');
  EXPECT_EQ(ask(with_quota, "0q", 3 * kStreak).back(), '1');
  EXPECT_EQ(ask(unmovable, "1", 3 * kStreak).back(), '0');
}

TEST_F(ConnectionMoveTest, OnePartitionDoesNotDrawAllConnections) {
  while (wires_.size() < 16) connect();
  std::size_t on_second = 0;
  for (FarEnd& wire : wires_) {
    if (ask(wire, "1", 2 * kStreak).back() == '1') ++on_second;
  }
  EXPECT_EQ(on_second, 13U);
}

TEST_F(ConnectionMoveTest, StoppingClosesAConnectionThatIsMovingToAClosedLane) {
  connect();
  FarEnd& wire = connect();
  ask(wire, "0", kStreak - 1);
  wire.to_server += frame_of("0");
  const auto stop = [this]() -> aio::Task<> {
    co_await listener_->stop();
    EXPECT_EQ(listener_->connection_count(), 0U);
    EXPECT_EQ(place_.use_count(), 1);
  };
  first_.post([&] {
    second_.post(std::exchange(wire.on_readable, nullptr));
    aio::start_detached(stop());
  });
  settle();
  EXPECT_EQ(wire.reactor, &first_);
  EXPECT_TRUE(wire.is_closed);
}

}  // namespace
}  // namespace penstock::net::lane_affinity_test
