#include "base/net/socket_buffers.h"

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>

#include <list>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>
#include <boost/asio/io_context.hpp>

#include "base/net/socket_channel.h"

namespace penstock::net::socket_buffers_test {
namespace {

using boost::asio::ip::tcp;

constexpr std::size_t kBudgetBytes = 8 << 20;

class SocketBuffers : public ::testing::TestWithParam<std::size_t> {
 protected:
  struct Pair {
    tcp::socket client;
    int server_descriptor = -1;
    std::unique_ptr<SocketChannel> server{};
  };

  void connect(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      Pair& pair = pairs_.emplace_back(tcp::socket(context_));
      pair.client.connect(acceptor_.local_endpoint());
      pair.client.non_blocking(true);
      tcp::socket accepted = acceptor_.accept();
      pair.server_descriptor = accepted.native_handle();
      pair.server = std::make_unique<SocketChannel>(std::move(accepted), nullptr, budget_);
    }
  }

  void receive(Pair& pair, std::size_t bytes) {
    for (std::size_t received = 0; received < bytes;) {
      (void)::send(pair.client.native_handle(), block_.data(), block_.size(), 0);
      pollfd readable{.fd = pair.server_descriptor, .events = POLLIN, .revents = 0};
      ASSERT_EQ(::poll(&readable, 1, 60'000), 1);
      received += pair.server->try_read(block_).value().bytes;
    }
  }

  static std::size_t receive_buffer_bytes(const Pair& pair) {
    int bytes = 0;
    socklen_t size = sizeof bytes;
    EXPECT_EQ(::getsockopt(pair.server_descriptor, SOL_SOCKET, SO_RCVBUF, &bytes, &size), 0);
    return static_cast<std::size_t>(bytes);
  }

  std::size_t queued_bytes(unsigned long queue) const {
    std::size_t sum = 0;
    for (const Pair& pair : pairs_) {
      int bytes = 0;
      EXPECT_EQ(::ioctl(pair.server_descriptor, queue, &bytes), 0);
      sum += static_cast<std::size_t>(bytes);
    }
    return sum;
  }

  base::ManualClock clock_;
  std::shared_ptr<SocketBufferBudget> budget_ = std::make_shared<SocketBufferBudget>(clock_, kBudgetBytes);
  boost::asio::io_context context_;
  tcp::acceptor acceptor_{context_, {boost::asio::ip::address_v4::loopback(), 0}};
  std::list<Pair> pairs_;
  std::vector<std::uint8_t> block_ = std::vector<std::uint8_t>(1 << 20);
};

// With the kernel's defaults, about four connections fill the budget.
INSTANTIATE_TEST_SUITE_P(Connections, SocketBuffers, ::testing::Values(8, 40),
                         ::testing::PrintToStringParamName());

TEST_P(SocketBuffers, ClientsThatDoNotReadStayWithinTheBudget) {
  connect(GetParam());
  const iovec part{block_.data(), block_.size()};
  for (int round = 0; round < 10; ++round)
    for (Pair& pair : pairs_) ASSERT_TRUE(pair.server->try_write({&part, 1}, false));
  EXPECT_GT(queued_bytes(SIOCOUTQNSD), 0U);
  EXPECT_LE(queued_bytes(SIOCOUTQNSD), kBudgetBytes);
}

TEST_P(SocketBuffers, FastClientsThatArePausedStayNearTheBudget) {
  connect(GetParam());
  for (int round = 0; round < 2; ++round)
    for (Pair& pair : pairs_) receive(pair, 2 << 20);
  EXPECT_LE(queued_bytes(SIOCINQ), 2 * kBudgetBytes);
}

TEST_F(SocketBuffers, ABufferGrowsAgainOnceTheOtherSocketsAreIdle) {
  connect(1);
  Pair& pair = pairs_.front();
  int locks = 0;
  socklen_t size = sizeof locks;
  if (::getsockopt(pair.server_descriptor, SOL_SOCKET, SO_BUF_LOCK, &locks, &size) != 0)
    GTEST_SKIP() << "SO_BUF_LOCK needs Linux 5.14.";
  for (RecentCount::Member& other : std::vector<RecentCount::Member>(60))
    budget_->receivers.update(other, clock_.now());
  clock_.advance(base::seconds(5));
  receive(pair, 4 << 20);
  EXPECT_LE(receive_buffer_bytes(pair), 256U << 10);
  clock_.advance(base::seconds(5));
  receive(pair, 1 << 20);
  EXPECT_GT(receive_buffer_bytes(pair), 256U << 10);
}

TEST_F(SocketBuffers, ANearClientKeepsASmallSendBufferOnlyUnderBbr) {
  const iovec part{block_.data(), block_.size()};
  for (const std::string_view name : {"reno", "bbr"}) {
    connect(1);
    Pair& pair = pairs_.back();
    if (::setsockopt(pair.server_descriptor, IPPROTO_TCP, TCP_CONGESTION, name.data(), name.size()) != 0)
      GTEST_SKIP() << "The kernel does not allow the congestion control " << name << ".";
    for (std::size_t sent = 0; sent < 4 << 20;) {
      sent += pair.server->try_write({&part, 1}, false).value().bytes;
      (void)::recv(pair.client.native_handle(), block_.data(), block_.size(), 0);
    }
    // This changes the lock of the receive buffer, which shares a socket option with the other.
    receive(pair, 4 << 20);
    int locks = 0;
    socklen_t size = sizeof locks;
    if (::getsockopt(pair.server_descriptor, SOL_SOCKET, SO_BUF_LOCK, &locks, &size) != 0)
      GTEST_SKIP() << "SO_BUF_LOCK needs Linux 5.14.";
    EXPECT_EQ((locks & 1) != 0, name == "bbr") << name;
  }
}

TEST_F(SocketBuffers, ANewClientTakesAShareBeforeItsFirstSample) {
  connect(1);
  Pair& pair = pairs_.front();
  clock_.advance(base::seconds(5));
  pair.client.non_blocking(false);
  ASSERT_EQ(::send(pair.client.native_handle(), block_.data(), 64 << 10, 0), 64 << 10);
  for (std::size_t received = 0; received < 64 << 10;)
    received += pair.server->try_read(block_).value().bytes;
  RecentCount::Member other;
  EXPECT_EQ(budget_->receivers.update(other, clock_.now()), 2U);
}

TEST_F(SocketBuffers, LightClientsTakeNoShare) {
  connect(40);
  for (int round = 0; round < 20; ++round) {
    clock_.advance(base::seconds(2));
    for (Pair& pair : pairs_) {
      ASSERT_EQ(::send(pair.client.native_handle(), block_.data(), 32 << 10, 0), 32 << 10);
      for (std::size_t received = 0; received < 32 << 10;)
        received += pair.server->try_read(block_).value().bytes;
    }
  }
  RecentCount::Member busy;
  EXPECT_EQ(budget_->receivers.update(busy, clock_.now()), 1U);
  for (const Pair& pair : pairs_) EXPECT_LE(receive_buffer_bytes(pair), 256U << 10);
}

}  // namespace
}  // namespace penstock::net::socket_buffers_test
