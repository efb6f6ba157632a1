#include "base/net/http_server.h"

#include <future>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "base/aio/asio_reactor.h"
#include "base/aio/gate.h"
#include "base/aio/sleep.h"
#include "base/clock.h"

namespace penstock::net::http_server_test {
namespace {

using boost::asio::ip::tcp;

class HttpServerTest : public ::testing::Test {
 protected:
  HttpServerTest() {
    on_reactor([this] { EXPECT_TRUE(server_.start("127.0.0.1", 0)); });
    port_ = server_.port();
  }
  ~HttpServerTest() override {
    std::promise<void> stopped;
    thread_.reactor().post([&] { aio::start_detached(stop(server_, stopped)); });
    stopped.get_future().wait();
    thread_.stop_and_join();
  }

  aio::Task<HttpReply> answer(HttpRequest request) {
    if (request.target == "/slow") (void)co_await aio::sleep_for(thread_.reactor(), base::milliseconds(50));
    co_return HttpReply{.body = "you asked for " + request.target};
  }
  static aio::Task<> stop(HttpServer& server, std::promise<void>& stopped) {
    co_await server.stop();
    stopped.set_value();
  }
  void on_reactor(const std::function<void()>& call) {
    std::promise<void> done;
    thread_.reactor().post([&] {
      call();
      done.set_value();
    });
    done.get_future().wait();
  }

  tcp::socket connect() {
    tcp::socket socket(client_);
    socket.connect({boost::asio::ip::make_address("127.0.0.1"), port_});
    return socket;
  }
  // All that comes until the server closes.
  std::string get(tcp::socket& socket, const std::string& target) {
    const std::string request = "GET " + target + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    boost::system::error_code ignored;
    boost::asio::write(socket, boost::asio::buffer(request), ignored);
    std::string reply;
    boost::asio::read(socket, boost::asio::dynamic_buffer(reply), ignored);
    return reply;
  }

  base::SystemClock clock_;
  aio::BlockingPool pool_{1};
  aio::ReactorThread thread_{clock_, pool_, "test"};
  HttpServer server_{thread_.reactor(), [this](HttpRequest request) { return answer(std::move(request)); }};
  boost::asio::io_context client_;
  std::uint16_t port_ = 0;
};

TEST_F(HttpServerTest, AHugeFieldBehindTheBodyEndsOnlyItsConnection) {
  tcp::socket bad = connect();
  EXPECT_FALSE(get(bad, "/ HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\nX: " + std::string(66'000, 'a'))
                   .contains("200"));
  tcp::socket probe = connect();
  EXPECT_TRUE(get(probe, "/healthz").ends_with("you asked for /healthz"));
}

TEST_F(HttpServerTest, SocketsThatAskNothingKeepNobodyOut) {
  std::vector<tcp::socket> idle;
  for (int i = 0; i < 200; ++i) idle.push_back(connect());
  tcp::socket probe = connect();
  EXPECT_TRUE(get(probe, "/healthz").ends_with("you asked for /healthz"));
  EXPECT_TRUE(get(idle.back(), "/late").ends_with("you asked for /late")) << "the newest keep their places";
  EXPECT_EQ(get(idle.front(), "/old"), "") << "the one that asked nothing for longest has gone";
}

TEST_F(HttpServerTest, RequestsBeyondTheConnectionLimitWaitAndComplete) {
  const std::string request = "GET /slow HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
  for (const int factor : {2, 10}) {
    std::vector<tcp::socket> clients;
    // The reactor is blocked meanwhile, so all requests arrive at once.
    on_reactor([&] {
      for (int i = 0; i < 64 * factor; ++i)
        boost::asio::write(clients.emplace_back(connect()), boost::asio::buffer(request));
    });
    for (tcp::socket& client : clients) {
      std::string reply;
      boost::system::error_code ignored;
      boost::asio::read(client, boost::asio::dynamic_buffer(reply), ignored);
      ASSERT_TRUE(reply.ends_with("you asked for /slow"));
    }
  }
}

}  // namespace
}  // namespace penstock::net::http_server_test
