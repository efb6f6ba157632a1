#include "broker/net/listener.h"

#include <cstring>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"

namespace penstock::net::listener_test {
namespace {

constexpr std::size_t kConnectionsMax = 4;

struct Peer {
  std::string to_read;
  bool is_closed = false;
};

class PeerChannel final : public Channel {
 public:
  explicit PeerChannel(std::shared_ptr<Peer> peer) : peer_(std::move(peer)) {}
  base::Result<IoStatus> try_read(std::span<std::uint8_t> into) override {
    if (peer_->to_read.empty()) return IoStatus{.would_block = true};
    const std::size_t bytes = std::min(into.size(), peer_->to_read.size());
    std::memcpy(into.data(), peer_->to_read.data(), bytes);
    peer_->to_read.erase(0, bytes);
    return IoStatus{.bytes = bytes};
  }
  base::Result<IoStatus> try_write(std::span<const iovec> parts, bool) override {
    std::size_t bytes = 0;
    for (const iovec& part : parts) bytes += part.iov_len;
    return IoStatus{.bytes = bytes};
  }
  base::Result<IoStatus> try_send_file(int, std::int64_t, std::size_t) override { return IoStatus{}; }
  void wait_readable(std::function<void()> ready) override {
    if (!peer_->to_read.empty()) ready();
  }
  void wait_writable(std::function<void()>) override {}
  void close() override { peer_->is_closed = true; }
  const std::string& peer_host() const override { return host_; }

 private:
  const std::shared_ptr<Peer> peer_;
  const std::string host_ = "client";
};

class ByHandAcceptor final : public Acceptor {
 public:
  base::Result<> listen() override { return {}; }
  void accept(std::size_t, Accepted accepted) override { accepted_ = std::move(accepted); }
  void close() override { accepted_ = nullptr; }
  void disconnect_all(bool keeps_spared) override {
    ADD_FAILURE() << "The test does not expect a disconnect.";
  }
  std::uint16_t port() const override { return 9092; }
  void connect(const std::shared_ptr<Peer>& peer) {
    std::exchange(accepted_, nullptr)(std::make_unique<PeerChannel>(peer));
  }

 private:
  Accepted accepted_;
};

class Answering final : public RequestSink {
 public:
  bool is_pipelined(base::ByteSpan) const override { return false; }
  bool is_of_node(base::ByteSpan frame) const override { return frame[0] == 'n'; }
  aio::Task<Response> handle(Session&, aio::Reactor&, aio::CancelToken, Frame) override {
    co_return Response{};
  }
};

class ListenerTest : public ::testing::Test {
 protected:
  explicit ListenerTest(const std::atomic<std::size_t>* clients_max = nullptr) {
    auto acceptor = std::make_unique<ByHandAcceptor>();
    acceptor_ = acceptor.get();
    ListenerOptions options;
    options.connections_max = clients_max == nullptr ? kConnectionsMax : 40;
    options.dynamic_connections_max = clients_max;
    options.is_shared_with_nodes = clients_max != nullptr;
    listener_.emplace(std::move(options), std::move(acceptor), std::vector<aio::Reactor*>{&reactor_}, sink_);
    reactor_.post([this] { EXPECT_TRUE(listener_->start()); });
    scheduler_.run_for(base::milliseconds(1));
  }
  ~ListenerTest() override {
    reactor_.post([this] { aio::start_detached(listener_->stop()); });
    scheduler_.run_for(base::seconds(1));
  }
  std::shared_ptr<Peer> connect(bool asks, const std::string& request = "ping") {
    auto peer = std::make_shared<Peer>();
    if (asks) peer->to_read = std::string("\0\0\0\4", 4) + request;
    reactor_.post([this, peer] { acceptor_->connect(peer); });
    scheduler_.run_for(base::milliseconds(1));
    return peer;
  }

  aio::SimScheduler scheduler_{1};
  aio::SimReactor reactor_{scheduler_};
  Answering sink_;
  ByHandAcceptor* acceptor_ = nullptr;
  std::optional<Listener> listener_;
};

TEST_F(ListenerTest, ConnectionsThatDoNothingKeepNobodyOut) {
  const auto honest = connect(true);
  std::vector<std::shared_ptr<Peer>> silent;
  while (silent.size() + 1 < kConnectionsMax) silent.push_back(connect(false));
  EXPECT_TRUE(connect(true)->is_closed) << "all are new";
  scheduler_.run_for(base::seconds(2));
  EXPECT_FALSE(connect(true)->is_closed);
  EXPECT_TRUE(silent.front()->is_closed);
  EXPECT_FALSE(silent.back()->is_closed) << "no more than needed";
  EXPECT_FALSE(honest->is_closed) << "it has asked for something not long ago";
}

TEST_F(ListenerTest, AConnectionStormDisturbsNoActiveClientAndLeavesNothingBehind) {
  for (const std::size_t factor : {2U, 10U}) {
    std::vector<std::shared_ptr<Peer>> peers;
    for (std::size_t i = 0; i < factor * kConnectionsMax; ++i) peers.push_back(connect(true));
    for (std::size_t i = 0; i < peers.size(); ++i) EXPECT_EQ(peers[i]->is_closed, i >= kConnectionsMax) << i;
    EXPECT_EQ(listener_->connection_count(), kConnectionsMax);
    scheduler_.run_for(base::seconds(11));
  }
  EXPECT_FALSE(connect(true)->is_closed);
}

TEST_F(ListenerTest, NodesAreLetInWhenClientsHaveTakenAllPlaces) {
  for (std::size_t i = 0; i < kConnectionsMax; ++i) EXPECT_FALSE(connect(true)->is_closed);
  EXPECT_TRUE(connect(true)->is_closed);
  const auto node = connect(true, "node");
  EXPECT_FALSE(node->is_closed);
  const auto silent = connect(false);
  EXPECT_FALSE(silent->is_closed) << "it may be a node";
  EXPECT_TRUE(connect(false)->is_closed) << "these have a bound too";
}

TEST_F(ListenerTest, SilentOnesDoNotLetClientsIntoThePlacesOfNodes) {
  for (std::size_t i = 0; i < kConnectionsMax; ++i) connect(true);
  for (int i = 0; i < 5; ++i) {
    connect(false);
    scheduler_.run_for(base::seconds(1));  // It gives its place to the next one.
    EXPECT_TRUE(connect(true)->is_closed);
  }
  EXPECT_FALSE(connect(true, "node")->is_closed);
}

class ClientListenerTest : public ListenerTest {
 protected:
  static constexpr std::atomic<std::size_t> kClientsMax = 4;
  ClientListenerTest() : ListenerTest(&kClientsMax) {}
};

TEST_F(ClientListenerTest, NodesAndClientsHaveSeparateLimits) {
  for (int i = 0; i < 5; ++i) EXPECT_FALSE(connect(true, "node")->is_closed);
  for (int i = 0; i < 4; ++i) EXPECT_FALSE(connect(true)->is_closed) << "nodes take no place of a client";
  EXPECT_TRUE(connect(true)->is_closed);
  for (int i = 0; i < 5; ++i) EXPECT_FALSE(connect(true, "node")->is_closed) << "clients take none of a node";
  for (int i = 0; i < 2; ++i) connect(true, "node");
  EXPECT_TRUE(connect(true, "node")->is_closed) << "nodes have a limit too";
}

}  // namespace
}  // namespace penstock::net::listener_test
