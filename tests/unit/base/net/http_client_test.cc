#include "base/net/http_client.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "base/aio/asio_reactor.h"
#include "base/aio/completion.h"
#include "base/aio/gate.h"

namespace penstock::net::http_client_test {
namespace {

// This stream returns `unread`. Then it ends, or blocks until it is closed if `hangs` is set.
struct ScriptedStream final : aio::Stream {
  aio::Task<base::Result<std::size_t>> read_some(std::span<std::uint8_t> buffer) override {
    if (unread.empty() && hangs) {
      co_await closed.wait();
      co_return base::fail(base::Errc::kCancelled, "closed");
    }
    const std::size_t count = std::min(buffer.size(), unread.size());
    std::copy_n(unread.begin(), count, buffer.begin());
    unread.erase(0, count);
    co_return count;
  }
  aio::Task<base::Result<>> write_all(base::ByteSpan bytes) override {
    written += base::as_text(bytes);
    co_return base::Result<>();
  }
  void close() override { closed.set(true); }

  std::string unread;
  std::string written;
  bool hangs = false;
  aio::Completion<bool> closed;
};

class HttpExchange : public ::testing::Test {
 protected:
  base::Result<HttpClientResponse> exchange(std::string reply, HttpClientRequest request = {}) {
    stream_.unread = std::move(reply);
    reactor_.post([&] { aio::spawn(gate_, "exchange", run(std::move(request))); });
    reactor_.run();
    return response_;
  }
  ScriptedStream& stream() { return stream_; }

 private:
  aio::Task<> run(HttpClientRequest request) {
    // The long deadline keeps a busy machine from turning another error into a timeout.
    const base::MonoTime deadline = reactor_.now() + base::milliseconds(stream_.hangs ? 10 : 60'000);
    response_ = co_await http_exchange(reactor_, stream_, std::move(request), deadline);
    reactor_.stop();
  }

  base::SystemClock clock_;
  aio::BlockingPool pool_{1};
  aio::AsioReactor reactor_{clock_, pool_};
  aio::Gate gate_;
  ScriptedStream stream_;
  base::Result<HttpClientResponse> response_;
};

TEST_F(HttpExchange, SendsABodyAndReturnsAnyStatus) {
  const std::string reply = "HTTP/1.1 409 Conflict\r\nContent-Length: 2\r\n\r\nno";
  const auto response =
      exchange(reply, {.method = "POST", .target = "/a", .host = "b", .headers = "C: d\r\n", .body = "{}"});
  EXPECT_EQ(stream().written,
            "POST /a HTTP/1.1\r\nHost: b\r\nC: d\r\nContent-Length: 2\r\nConnection: close\r\n\r\n{}");
  ASSERT_TRUE(response);
  EXPECT_EQ(response->status, 409);
  EXPECT_EQ(response->body, "no");
  EXPECT_EQ(response->received_bytes, reply.size());
}

TEST_F(HttpExchange, SkipsABodyOfAnySize) {
  stream().hangs = true;
  const auto response =
      exchange("HTTP/1.0 200 OK\r\nContent-Length: 9999999999\r\n\r\nabc", {.skips_response_body = true});
  ASSERT_TRUE(response);
  EXPECT_EQ(response->status, 200);
}

TEST_F(HttpExchange, ReturnsStatusZeroForAnIncompleteHeader) {
  EXPECT_EQ(exchange("HTTP/1.1 200").value().status, 0);
}

TEST_F(HttpExchange, RejectsATruncatedBody) {
  const auto response = exchange("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nab");
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code(), base::Errc::kCorrupt);
}

TEST_F(HttpExchange, RejectsABodyOverTheLimit) {
  const auto response = exchange("HTTP/1.1 200 OK\r\n\r\nabc", {.response_body_bytes_max = 2});
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code(), base::Errc::kCorrupt);
}

TEST_F(HttpExchange, TimesOut) {
  stream().hangs = true;
  const auto response = exchange("");
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code(), base::Errc::kTimedOut);
}

}  // namespace
}  // namespace penstock::net::http_client_test
