// What all connections together may hold.
#include <algorithm>
#include <cstring>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/aio/completion.h"
#include "base/aio/sim_scheduler.h"
#include "broker/net/connection.h"

namespace penstock::net::memory_test {
namespace {

constexpr std::size_t kBudget = 64 << 20;
constexpr std::int32_t kLarge = 40 << 20;

// A client that sends the length of a frame and then so many bytes of it.
class SendingChannel final : public Channel {
 public:
  base::Result<IoStatus> try_read(std::span<std::uint8_t> into) override {
    if (length.empty() && left == 0) return IoStatus{.would_block = true};
    const std::size_t head = std::min(into.size(), length.size());
    std::memcpy(into.data(), length.data(), head);
    length.erase(0, head);
    const std::size_t body = std::min(into.size() - head, left);
    std::memset(into.data() + head, 'x', body);
    left -= body;
    return IoStatus{.bytes = head + body};
  }
  base::Result<IoStatus> try_write(std::span<const iovec> parts, bool) override {
    if (!takes_answers) return IoStatus{.would_block = true};
    std::size_t done = 0;
    for (const iovec& part : parts) done += part.iov_len;
    return IoStatus{.bytes = done};
  }
  base::Result<IoStatus> try_send_file(int, std::int64_t, std::size_t) override { return IoStatus{}; }
  void wait_readable(std::function<void()> ready) override { on_readable = std::move(ready); }
  void wait_writable(std::function<void()> ready) override { on_writable = std::move(ready); }
  void close() override { on_readable = on_writable = nullptr; }
  const std::string& peer_host() const override { return host; }

  bool has_more() const { return !length.empty() || left > 0; }

  std::string length;
  std::size_t left = 0;
  bool takes_answers = true;
  std::function<void()> on_readable;
  std::function<void()> on_writable;
  const std::string host = "client";
};

class CountingSink final : public RequestSink {
 public:
  bool is_pipelined(base::ByteSpan) const override { return false; }
  aio::Task<Response> handle(Session&, aio::Reactor&, aio::CancelToken, Frame frame) override {
    sizes.push_back(frame.bytes.size());
    if (sizes.size() < members) co_await all_are_there.wait();
    if (sizes.size() == members) all_are_there.set(true);
    Response response;
    response.parts.emplace_back().bytes.resize(answer_bytes);
    co_return response;
  }
  std::vector<std::size_t> sizes;
  std::size_t answer_bytes = 10;
  std::size_t members = 0;  // The first request is answered when there are so many: 2 at most.
  aio::Completion<bool> all_are_there;
};

class MemoryTest : public ::testing::Test {
 protected:
  struct Client {
    SendingChannel* channel;
    std::shared_ptr<Connection> connection;
  };
  ~MemoryTest() override {
    for (Client& client : clients_) client.connection->close();
    clients_.clear();
    EXPECT_EQ(budget_->used(), 0U) << "all has been given back";
  }

  SendingChannel& connect() {
    auto channel = std::make_unique<SendingChannel>();
    SendingChannel& client = *channel;
    ConnectionLimits limits;
    limits.memory = gate_;
    const std::uint64_t id = clients_.size();
    auto connection = std::make_shared<Connection>(Session{id, "client", "PLAINTEXT"}, std::move(channel),
                                                   reactor_, sink_, limits, [](std::uint64_t) {});
    connection->start();
    clients_.push_back({&client, std::move(connection)});
    return client;
  }
  // Has the first `bytes` of a frame of `size` ready, or all.
  static void begin(SendingChannel& client, std::int32_t size, std::size_t bytes) {
    base::ByteWriter writer;
    writer.write_int32(size);
    client.length = base::as_text(writer.span());
    client.left = std::min<std::size_t>(bytes, static_cast<std::size_t>(size));
  }
  void send(SendingChannel& client, std::int32_t size, std::size_t bytes = SIZE_MAX) {
    begin(client, size, bytes);
    run();
  }
  void run() {
    for (int i = 0; i < 100; ++i) {
      for (Client& client : clients_) {
        if (!client.channel->has_more()) continue;
        if (auto ready = std::exchange(client.channel->on_readable, nullptr)) ready();
      }
      scheduler_.run_for(base::milliseconds(10));
      most_ = std::max(most_, budget_->used());
    }
  }

  aio::SimScheduler scheduler_{1};
  aio::SimReactor reactor_{scheduler_};
  std::shared_ptr<base::MemoryBudget> budget_ = std::make_shared<base::MemoryBudget>(kBudget);
  std::shared_ptr<MemoryGate> gate_ = std::make_shared<MemoryGate>(reactor_, budget_);
  CountingSink sink_;
  std::vector<Client> clients_;
  std::size_t most_ = 0;
};

TEST_F(MemoryTest, UnfinishedLargeRequestsAreBoundedTogetherAndLeaveRoomForSmallOnes) {
  for (int i = 0; i < 20; ++i) send(connect(), kLarge, kLarge - 1);
  // One of them may go past the bound, and its block is copied as it grows.
  EXPECT_LE(most_, kBudget / 2 + 2 * kLarge);
  EXPECT_GT(budget_->waiting(), 0U);
  EXPECT_TRUE(sink_.sizes.empty());
  for (int i = 0; i < 50; ++i) send(connect(), 1000);
  EXPECT_EQ(sink_.sizes, std::vector<std::size_t>(50, 1000));
}

TEST_F(MemoryTest, EachLargeRequestComesToItsEndInTurn) {
  for (int i = 0; i < 10; ++i) send(connect(), kLarge);
  run();
  EXPECT_EQ(sink_.sizes, std::vector<std::size_t>(10, kLarge));
  EXPECT_LE(most_, kBudget / 2 + 2 * kLarge);
  EXPECT_EQ(budget_->waiting(), 0U);
}

TEST_F(MemoryTest, WhoKeepsOthersWaitingAndDoesNothingIsKnown) {
  for (int i = 0; i < 20; ++i) send(connect(), kLarge, kLarge - 1);
  const auto in_the_way = [this] {
    return std::ranges::count_if(clients_, [](const Client& at) { return at.connection->is_in_the_way(); });
  };
  scheduler_.run_for(Connection::kStalledMax);
  EXPECT_GE(in_the_way(), 1) << "the one that was let past the bound";
  EXPECT_LT(in_the_way(), 20) << "who waits for us is not to blame";
}

TEST_F(MemoryTest, WhatHasBegunComesToItsEndAlsoWhenBeginningsTakeAllOfIt) {
  constexpr std::size_t kMany = kBudget / FrameBuffer::kBlockBytes + 50;
  constexpr std::int32_t kSize = 1 << 20;
  for (std::size_t i = 0; i < kMany; ++i) connect();
  for (Client& client : clients_) begin(*client.channel, kSize, FrameBuffer::kBlockBytes);
  run();
  EXPECT_GT(budget_->waiting(), 0U);
  EXPECT_TRUE(sink_.sizes.empty());
  for (Client& client : clients_) client.channel->left += kSize - FrameBuffer::kBlockBytes;
  run();
  EXPECT_EQ(sink_.sizes, std::vector<std::size_t>(kMany, kSize));
}

TEST_F(MemoryTest, ThousandsWhoBeginARequestAndStopLeaveRoomForSmallOnes) {
  for (std::size_t i = 0; i < 3 * kBudget / FrameBuffer::kBlockBytes; ++i) connect();
  for (Client& client : clients_) begin(*client.channel, 1 << 20, FrameBuffer::kBlockBytes + 1000);
  run();
  EXPECT_GT(budget_->waiting(), 0U);
  const std::size_t waiting = budget_->waiting();
  for (int i = 0; i < 50; ++i) {
    begin(connect(), 1000, 1000);
    if (auto ready = std::exchange(clients_.back().channel->on_readable, nullptr)) ready();
  }
  EXPECT_EQ(sink_.sizes, std::vector<std::size_t>(50, 1000)) << "at once";
  EXPECT_EQ(budget_->waiting(), waiting);
}

TEST_F(MemoryTest, AllWhoHoldMemoryAndSendNoMoreAreKnownAtOnce) {
  constexpr std::size_t kMany = kBudget / FrameBuffer::kBlockBytes;
  for (std::size_t i = 0; i < kMany; ++i) connect();
  for (Client& client : clients_) begin(*client.channel, 1 << 20, FrameBuffer::kBlockBytes - 4);
  run();
  EXPECT_GT(budget_->waiting(), 0U);
  scheduler_.run_for(Connection::kStalledMax);
  std::erase_if(clients_, [](const Client& client) {
    const bool is_closed = client.connection->is_in_the_way();
    if (is_closed) client.connection->close();
    return is_closed;
  });
  run();
  EXPECT_EQ(budget_->waiting(), 0U);
}

TEST_F(MemoryTest, WhoWaitsForAnotherRequestDoesNotKeepItFromBeingRead) {
  budget_->take(kBudget);
  sink_.members = 2;
  begin(connect(), 1000, 1000);
  begin(connect(), 1000, 1000);
  run();
  EXPECT_EQ(sink_.sizes.size(), 1U) << "one at a time may go past the bound";
  run();
  EXPECT_EQ(sink_.sizes.size(), 2U);
  budget_->give(kBudget);
}

TEST_F(MemoryTest, AnswersThatNobodyTakesCountToo) {
  sink_.answer_bytes = 10 << 20;
  for (int i = 0; i < 20; ++i) {
    SendingChannel& client = connect();
    client.takes_answers = false;
    send(client, 100);
  }
  EXPECT_TRUE(budget_->is_spent());
  EXPECT_LE(most_, kBudget + 2 * sink_.answer_bytes);
  EXPECT_LT(sink_.sizes.size(), 10U) << "the rest is read later";
  for (Client& client : clients_) {
    client.channel->takes_answers = true;
    if (auto ready = std::exchange(client.channel->on_writable, nullptr)) ready();
  }
  run();
  for (Client& client : clients_) {
    client.channel->takes_answers = true;
    if (auto ready = std::exchange(client.channel->on_writable, nullptr)) ready();
  }
  EXPECT_EQ(sink_.sizes.size(), 20U);
}

}  // namespace
}  // namespace penstock::net::memory_test
