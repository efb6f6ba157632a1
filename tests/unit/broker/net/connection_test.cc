#include "broker/net/connection.h"

#include <cstring>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/aio/completion.h"
#include "base/aio/sim_scheduler.h"
#include "tests/unit/broker/net/fake_channel.h"

namespace penstock::net::connection_test {
namespace {

// Requests are one letter: lower case is pipelined, upper case runs alone. Each waits until answered by the
// test.
class HeldSink final : public RequestSink {
 public:
  bool is_pipelined(base::ByteSpan frame) const override { return std::isupper(frame[0]) == 0; }
  aio::Task<Response> handle(Session& session, aio::Reactor&, aio::CancelToken, Frame frame) override {
    const std::string name(base::as_text(frame.bytes));
    started.push_back(name);
    if (name == "Login") session.principal = "User:alice";
    auto completion = held[name];
    co_return co_await completion.wait();
  }
  void answer(const std::string& name, bool must_close = false) {
    Response response;
    OutPart part;
    const std::string text = "<" + name + ">";
    part.bytes.assign(text.begin(), text.end());
    response.parts.push_back(std::move(part));
    response.must_close = must_close;
    held[name].set(std::move(response));
  }
  // What nobody answers would never end.
  void answer_all() {
    for (const auto& [name, completion] : held) completion.set(Response{});
  }
  std::vector<std::string> started;
  std::map<std::string, aio::Completion<Response>> held;
};

struct Fixture : ::testing::Test {
  explicit Fixture(ConnectionLimits limits = {}) {
    limits.requests_in_flight_max = 3;
    limits.out_bytes_max = 1024;  // Two answers with what they cost.
    connection =
        std::make_shared<Connection>(Session{1, "client", "PLAINTEXT"}, std::make_unique<FakeChannel>(wire),
                                     reactor, sink, limits, [this](std::uint64_t) { ++closed; });
    connection->start();
  }
  ~Fixture() override {
    connection->close();
    sink.answer_all();
  }

  void send(const std::vector<std::string>& requests) {
    base::ByteWriter writer;
    for (const std::string& request : requests) {
      writer.write_int32(static_cast<std::int32_t>(request.size()));
      writer.write_text(request);
    }
    wire.to_server += base::as_text(writer.span());
    if (auto ready = std::exchange(wire.on_readable, nullptr)) ready();
  }

  aio::SimScheduler scheduler{1};
  aio::SimReactor reactor{scheduler};
  FarEnd wire;
  HeldSink sink;
  int closed = 0;
  std::shared_ptr<Connection> connection;
};

using Names = std::vector<std::string>;

TEST_F(Fixture, AThrottledClientIsAnsweredAtOnceAndHeardLater) {
  send({"A", "B"});
  sink.held["A"].set({.parts = {{.bytes = {'!'}}}, .throttle = base::seconds(2)});
  EXPECT_EQ(wire.to_client, "!");
  scheduler.run_for(base::milliseconds(1999));
  EXPECT_EQ(sink.started, Names{"A"});
  scheduler.run_for(base::milliseconds(2));
  EXPECT_EQ(sink.started, (Names{"A", "B"}));
}

TEST_F(Fixture, ALargeResponseLetsOtherWorkRunAndStaysInOrder) {
  send({"A", "B"});
  sink.answer("B");
  std::string expected;
  Response response;
  for (int i = 0; i < 256; ++i) {
    response.parts.push_back({.bytes = base::Bytes(4096, static_cast<std::uint8_t>(i))});
    expected.append(4096, static_cast<char>(i));
  }
  sink.held["A"].set(std::move(response));
  EXPECT_LT(wire.to_client.size(), expected.size() / 2);
  scheduler.run_for(base::milliseconds(10));
  EXPECT_TRUE(wire.to_client == expected + "<B>");
}

TEST_F(Fixture, AFileRangeThatFillsTheSocketWaitsWithoutAnotherWrite) {
  send({"A"});
  wire.write_room = 600;
  sink.held["A"].set({.parts = {{.descriptor = 0, .length = 1000}}});
  EXPECT_EQ(wire.writes, 1U);
  wire.write_room = 600;
  ASSERT_TRUE(wire.on_writable);
  std::exchange(wire.on_writable, nullptr)();
  EXPECT_EQ(wire.write_room, 200U);
}

TEST_F(Fixture, OnlyThePartOfARequestIsAcknowledgedAtOnce) {
  send({"A"});
  sink.answer("A");
  EXPECT_EQ(wire.acknowledgements, 0U);
  wire.to_server = std::string("\0\0\0\2B", 5);
  send({});
  EXPECT_EQ(wire.acknowledgements, 1U);
}

TEST_F(Fixture, SlowProduceRequestsRunOneAtATime) {
  const auto produce = [](char name) { return std::string(2, '\0') + name; };
  send({produce('a')});
  scheduler.run_for(2 * Connection::kPipelinedProduceMax);
  send({produce('b'), produce('c'), produce('d')});
  EXPECT_EQ(sink.started.size(), 1U);
  sink.answer(produce('a'));
  EXPECT_EQ(sink.started.size(), 2U);
  sink.answer(produce('b'));
  EXPECT_EQ(sink.started.size(), 4U);
}

TEST_F(Fixture, ALastResponseFollowsEarlierOnesAndNoLaterRequestStarts) {
  sink.held["b"].set({.parts = {{.bytes = {'!'}}}, .is_last = true});
  send({"a", "b", "c"});
  EXPECT_FALSE(wire.has_end_of_stream);
  sink.answer("a");
  EXPECT_EQ(wire.to_client, "<a>!");
  EXPECT_TRUE(wire.has_end_of_stream);
  send({"d"});
  scheduler.run_for(Connection::kLingerMax / 2);
  EXPECT_EQ(wire.to_server, "") << "Unread bytes would reset the connection.";
  EXPECT_FALSE(wire.is_closed);
  scheduler.run_for(Connection::kLingerMax);
  EXPECT_EQ(closed, 1);
  EXPECT_EQ(sink.started, (Names{"a", "b"}));
}

TEST_F(Fixture, AThrottledClientTakesNoMemory) {
  send({"a"});
  sink.held["a"].set({.throttle = base::seconds(2)});
  send({"b"});
  EXPECT_FALSE(wire.to_server.empty());
}

struct Stranger : Fixture {
  Stranger()
      : Fixture({.strangers_memory = std::make_shared<base::MemoryBudget>(1 << 20),
                 .stranger_frame_bytes_max = 10}) {}
};

TEST_F(Stranger, HasLittleTimeFromItsFirstByte) {
  scheduler.run_for(2 * Connection::kLoginMax);
  send({"A"});
  sink.answer("A");
  EXPECT_EQ(closed, 0);
  EXPECT_FALSE(connection->has_asked());
  EXPECT_LT(connection->last_active(), reactor.now());
  scheduler.run_for(2 * Connection::kLoginMax);
  EXPECT_EQ(closed, 1);
}

TEST_F(Stranger, TheDeadlineDoesNotCountTheTimeInTheBrokersQueues) {
  wire.is_busy = true;
  send({});
  scheduler.run_for(10 * Connection::kLoginMax);
  EXPECT_FALSE(connection->is_idle()) << "A full listener must not evict it.";
  wire.is_busy = false;
  send({"A"});
  scheduler.run_for(10 * Connection::kLoginMax);
  sink.answer("A");
  scheduler.run_for(Connection::kLoginMax / 2);
  EXPECT_EQ(closed, 0);
  scheduler.run_for(Connection::kLoginMax);
  EXPECT_EQ(closed, 1);
}

TEST_F(Stranger, SendsNothingLarge) {
  send({"A long request"});
  EXPECT_EQ(closed, 1);
}

TEST_F(Stranger, IsNoneOnceItHasLoggedIn) {
  send({"Login"});
  sink.answer("Login");
  scheduler.run_for(2 * Connection::kLoginMax);
  send({"A long request"});
  EXPECT_EQ(sink.started, (Names{"Login", "A long request"}));
}

TEST_F(Fixture, AnswersPipelinedRequestsInOrder) {
  send({"a", "b"});
  EXPECT_EQ(sink.started, (Names{"a", "b"}));
  sink.answer("b");
  EXPECT_EQ(wire.to_client, "");
  sink.answer("a");
  EXPECT_EQ(wire.to_client, "<a><b>");
}

TEST_F(Fixture, ResponsesThatCompleteInOneTurnShareAWriteButWaitForNoOthers) {
  send({"a", "b", "c"});
  sink.answer("a");
  sink.answer("b");
  scheduler.run_for(base::Duration::zero());
  EXPECT_EQ(wire.to_client, "<a><b>");
  EXPECT_EQ(wire.writes, 1U);
}

TEST_F(Fixture, ALoneRequestWaitsForThoseBeforeAndHoldsThoseAfter) {
  send({"a", "B", "c"});
  EXPECT_EQ(sink.started, (Names{"a"}));
  sink.answer("a");
  EXPECT_EQ(sink.started, (Names{"a", "B"}));
  sink.answer("B");
  EXPECT_EQ(sink.started, (Names{"a", "B", "c"}));
  sink.answer("c");
  EXPECT_EQ(wire.to_client, "<a><B><c>");
}

TEST_F(Fixture, APipelinedRequestWaitsForThoseOfAnotherApi) {
  const auto request = [](char api_key, char name) { return std::string{'\0', api_key, name}; };
  const std::string produce = request(0, 'a');
  const std::string second_produce = request(0, 'b');
  const std::string fetch = request(1, 'c');
  const std::string last_produce = request(0, 'd');
  send({produce, second_produce, fetch, last_produce});
  EXPECT_EQ(sink.started, (Names{produce, second_produce}));
  sink.answer(produce);
  EXPECT_EQ(sink.started.size(), 2U);
  sink.answer(second_produce);
  EXPECT_EQ(sink.started, (Names{produce, second_produce, fetch}));
  sink.answer(fetch);
  EXPECT_EQ(sink.started, (Names{produce, second_produce, fetch, last_produce}));
}

TEST_F(Fixture, BoundsRequestsInFlight) {
  send({"a", "b", "c", "d", "e"});
  EXPECT_EQ(sink.started, (Names{"a", "b", "c"}));
  sink.answer("a");
  EXPECT_EQ(sink.started, (Names{"a", "b", "c", "d"}));
}

TEST_F(Fixture, AClientThatDoesNotReadStopsBeingServed) {
  wire.write_room = 0;
  send({"a", "b"});
  sink.answer("a");
  sink.answer("b");
  send({"c"});
  // Two answers wait to be written: as much as may.
  EXPECT_EQ(sink.started, (Names{"a", "b"}));
  wire.write_room = SIZE_MAX;
  std::exchange(wire.on_writable, nullptr)();
  EXPECT_EQ(wire.to_client, "<a><b>");
  EXPECT_EQ(sink.started, (Names{"a", "b", "c"}));
  sink.answer("c");
}

TEST_F(Fixture, AFrameHeldBackByAFullOutputIsStartedOnceThatIsWritten) {
  // Each answer is ready at once and three bytes long; two of them are over the bound of four.
  for (const char* name : {"a", "b", "c", "d", "e"}) sink.answer(name);
  send({"a", "b", "c", "d", "e"});
  EXPECT_EQ(wire.to_client, "<a><b><c><d><e>");
  EXPECT_TRUE(wire.on_readable != nullptr) << "it reads on";
}

TEST_F(Fixture, ClosesAfterTheAnswersBeforeAClosingOne) {
  send({"a", "b", "c"});
  sink.answer("b", true);
  EXPECT_FALSE(wire.is_closed);
  sink.answer("a");
  EXPECT_EQ(wire.to_client, "<a><b>");
  EXPECT_TRUE(wire.is_closed);
  EXPECT_EQ(closed, 1);
  sink.answer("c");
  EXPECT_EQ(wire.to_client, "<a><b>");
}

TEST_F(Fixture, ARequestThatTricklesInIsNoActivity) {
  const auto receive = [this](const std::string& bytes) {
    scheduler.run_for(base::seconds(1));
    wire.to_server += bytes;
    std::exchange(wire.on_readable, nullptr)();
    return reactor.now() == connection->last_active();
  };
  constexpr std::size_t kBody = 2 * Connection::kProgressBytes;
  base::ByteWriter length;
  length.write_int32(kBody);
  EXPECT_FALSE(receive(std::string(base::as_text(length.span()))));
  EXPECT_FALSE(receive("a"));
  EXPECT_FALSE(receive("b"));
  EXPECT_TRUE(receive(std::string(Connection::kProgressBytes, 'c'))) << "slow, but getting there";
  EXPECT_FALSE(receive(std::string(kBody - Connection::kProgressBytes - 3, 'd')));
  EXPECT_TRUE(receive("e")) << "it is whole";
  EXPECT_EQ(sink.started.size(), 1U);
}

// Answers at once.
class InlineSink final : public RequestSink {
 public:
  bool is_pipelined(base::ByteSpan) const override { return false; }
  aio::Task<Response> handle(Session&, aio::Reactor&, aio::CancelToken, Frame) override {
    ++handled;
    co_return Response{};
  }
  std::size_t handled = 0;
};

TEST(Connection, ABurstOfSmallRequestsLetsOthersHaveTheirTurn) {
  aio::SimScheduler scheduler(1);
  aio::SimReactor reactor(scheduler);
  FarEnd wire;
  InlineSink sink;
  auto connection =
      std::make_shared<Connection>(Session{1, "client", "PLAINTEXT"}, std::make_unique<FakeChannel>(wire),
                                   reactor, sink, ConnectionLimits{}, [](std::uint64_t) {});
  connection->start();
  constexpr std::size_t kBurst = 3 * Connection::kRequestsPerTurnMax + 1;
  for (std::size_t i = 0; i < kBurst; ++i) wire.to_server += std::string("\0\0\0\1x", 5);
  std::exchange(wire.on_readable, nullptr)();
  EXPECT_EQ(sink.handled, Connection::kRequestsPerTurnMax);
  while (scheduler.step()) {
  }
  EXPECT_EQ(sink.handled, kBurst);
  connection->close();
}

TEST_F(Fixture, AnOversizedFrameEndsTheConnection) {
  wire.to_server = std::string("\x7f\xff\xff\xff", 4);
  std::exchange(wire.on_readable, nullptr)();
  EXPECT_TRUE(wire.is_closed);
  EXPECT_EQ(closed, 1);
}

}  // namespace
}  // namespace penstock::net::connection_test
