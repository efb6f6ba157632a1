#include "kafka/tls/serving/channel.h"

#include <gtest/gtest.h>

#include "base/aio/sim_scheduler.h"
#include "kafka/tls/engine.h"
#include "tests/support/certificates.h"
#include "tests/unit/broker/net/fake_channel.h"

namespace penstock::net::tls_channel_test {
namespace {

using kafka::TlsContext;

struct TlsChannelTest : ::testing::Test {
  TlsChannelTest() {
    const testing::Identity both(testing::Subject{{"CN", "both"}});
    kafka::SslConfig config;
    EXPECT_TRUE(config.load({{"ssl.keystore.type", "PEM"},
                             {"ssl.keystore.key", both.key_pem()},
                             {"ssl.keystore.certificate.chain", both.certificate_pem()},
                             {"ssl.truststore.type", "PEM"},
                             {"ssl.truststore.certificates", both.certificate_pem()}}));
    const auto server = TlsContext::for_server(config, {}, TlsContext::PeerCertificate::kRequired).value();
    client = kafka::TlsEngine::connect(TlsContext::for_client(config, {}).value(), "named.test", false);
    channel = make_tls_channel(std::make_unique<FakeChannel>(wire), reactor,
                               std::make_shared<TlsPort>(TlsPort{
                                   [server] { return server; }, [this] { return takes_plain; },
                                   [this](aio::Reactor::Work work) { reactor.post(std::move(work)); }}));
  }

  // As a connection does, with little room.
  void read_on() {
    channel->wait_readable([this] {
      std::array<std::uint8_t, 1000> room;
      const auto got = channel->try_read(room);
      has_failed = !got;
      if (!got) return;
      read += base::as_text(room).substr(0, got->bytes);
      read_on();
    });
  }

  // The client has its turn, the network moves `room` bytes at most towards it, and the server has its turn.
  void turn(std::size_t room) {
    const std::string came = std::exchange(wire.to_client, "");
    base::ByteSpan input = base::as_bytes(came);
    if (client->handshake(input).value()) {
      EXPECT_TRUE(client->write(base::as_bytes(std::exchange(to_say, ""))));
      std::array<std::uint8_t, 4096> into;
      while (const std::size_t count = client->read(input, into).value())
        heard += base::as_text(into).substr(0, count);
    }
    wire.to_server += base::as_text(std::exchange(client->out(), {}));
    wire.write_room = room;
    if (wire.on_writable) std::exchange(wire.on_writable, nullptr)();
    if (wire.on_readable && !wire.to_server.empty()) std::exchange(wire.on_readable, nullptr)();
    scheduler.run_for(base::seconds(1));
  }

  aio::SimScheduler scheduler{1};
  aio::SimReactor reactor{scheduler};
  FarEnd wire;
  bool takes_plain = false;
  bool has_failed = false;
  std::unique_ptr<kafka::TlsEngine> client;
  std::unique_ptr<Channel> channel;
  std::string to_say, heard;  // By the client.
  std::string read;           // By the server.
};

TEST_F(TlsChannelTest, EveryByteArrivesThroughANarrowNetworkAndANarrowReader) {
  std::string text;
  while (text.size() < 400'000) text += std::to_string(text.size());
  to_say = text;
  read_on();
  for (int i = 0; i < 200; ++i) turn(50);
  ASSERT_TRUE(read == text) << read.size();
  EXPECT_EQ(channel->peer_name(), "CN=both");
  for (std::size_t done = 0; done < text.size(); turn(7000)) {
    const std::size_t head = done == 0 ? 9 : 0;
    const iovec parts[] = {{text.data() + done, head},
                           {text.data() + done + head, text.size() - done - head}};
    done += channel->try_write(parts, false).value().bytes;
  }
  EXPECT_TRUE(heard == text) << heard.size();
}

TEST_F(TlsChannelTest, BufferedBytesMoveAlongToAnotherReactor) {
  wire.is_movable = true;
  EXPECT_FALSE(channel->detach()) << "the handshake is not done";
  read_on();
  for (int i = 0; i < 5; ++i) turn(SIZE_MAX);
  wire.on_readable = nullptr;
  to_say = std::string(5000, 'x');
  turn(SIZE_MAX);
  std::array<std::uint8_t, 10> room;
  ASSERT_EQ(channel->try_read(room).value().bytes, room.size());
  ASSERT_EQ(wire.to_server, "");
  channel->wait_readable([] { ADD_FAILURE() << "the channel was detached"; });
  ASSERT_TRUE(channel->detach());
  aio::SimReactor other(scheduler);
  channel->attach(other);
  channel->wait_readable([&] {
    EXPECT_TRUE(other.is_current());
    read_on();
  });
  scheduler.run_for(base::seconds(1));
  EXPECT_EQ(read.size(), 5000 - room.size());
  channel->close();
}

TEST_F(TlsChannelTest, APlainClientGoesWhenThePortTakesNoneAnyMore) {
  takes_plain = true;
  read_on();
  for (const char* text : {"early", "late"}) {
    wire.to_server = text;
    std::exchange(wire.on_readable, nullptr)();
    takes_plain = false;
  }
  EXPECT_EQ(read, "early");
  EXPECT_TRUE(has_failed);
}

TEST_F(TlsChannelTest, ASlowReaderHoldsLittleMemoryAndAFastOneGetsLargeWrites) {
  read_on();
  to_say = "hello";
  for (int i = 0; i < 5; ++i) turn(SIZE_MAX);
  ASSERT_EQ(read, "hello");
  std::string response(1 << 20, 'x');
  const iovec part{response.data(), response.size()};
  const auto settled_write_bytes = [&](std::size_t room) {
    std::size_t bytes = 0;
    for (int i = 0; i < 60; ++i) {
      wire.write_room = room;
      if (const IoStatus status = channel->try_write({&part, 1}, false).value(); !status.would_block)
        bytes = status.bytes;
    }
    return bytes;
  };
  EXPECT_EQ(settled_write_bytes(SIZE_MAX), 128U << 10);
  EXPECT_LE(settled_write_bytes(8000), 32U << 10);
}

TEST_F(TlsChannelTest, ItMayGoWhileItsHandshakeIsBeside) {
  turn(SIZE_MAX);
  EXPECT_TRUE(wire.to_server.contains("named.test"));
  read_on();
  std::exchange(wire.on_readable, nullptr)();
  EXPECT_TRUE(channel->is_busy());
  channel.reset();
  scheduler.run_for(base::seconds(1));
  EXPECT_EQ(wire.to_client, "");
}

}  // namespace
}  // namespace penstock::net::tls_channel_test
