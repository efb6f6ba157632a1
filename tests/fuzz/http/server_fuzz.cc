// Sends any bytes to the HTTP server of the admin port and the console, which listens on loopback here.
#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <future>

#include "base/aio/asio_reactor.h"
#include "base/assert.h"
#include "base/net/host_check.h"
#include "base/net/http_routes.h"
#include "tests/fuzz/run_input.h"
#include "tests/fuzz/seeds.h"

namespace penstock::testing {
namespace {

struct FuzzedServer {
  FuzzedServer() {
    for (const char* method : {"GET", "POST"}) {
      routes.add(method, "/echo", [](const net::HttpRequest& request) {
        return net::HttpReply{.status = net::is_loopback_host(request.host) ? 200 : 403,
                              .body = std::string(net::query_of(request)) + request.body};
      });
    }
    std::promise<void> started;
    thread.reactor().post([this, &started] {
      server.start("127.0.0.1", 0).value();
      started.set_value();
    });
    started.get_future().wait();
  }

  base::SystemClock clock;
  aio::BlockingPool pool{1};
  aio::ReactorThread thread{clock, pool, "http"};
  net::HttpRoutes routes;
  net::HttpServer server{thread.reactor(),
                         [this](net::HttpRequest request) { return routes.answer(std::move(request)); }};
};

}  // namespace

void run_input(base::ByteReader& input) {
  // Its threads run until the process exits.
  static const FuzzedServer* const kServer = new FuzzedServer();
  const sockaddr_in address{
      .sin_family = AF_INET, .sin_port = htons(kServer->server.port()), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
  const bool is_connected =
      ::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  BASE_ASSERT(is_connected, "the server accepts no connection");
  (void)::send(socket, input.rest().data(), input.remaining(), MSG_NOSIGNAL);
  ::shutdown(socket, SHUT_WR);
  std::array<char, 4096> response{};
  ssize_t size = ::recv(socket, response.data(), response.size(), MSG_WAITALL);
  BASE_ASSERT(size < 5 || std::string_view(response.data(), 5) == "HTTP/", "a response has no status line");
  while (size > 0) size = ::recv(socket, response.data(), response.size(), 0);
  ::close(socket);
}

std::vector<base::Bytes> make_seeds() {
  std::vector<base::Bytes> seeds;
  for (const char* request : {"GET /echo?a=b%20c HTTP/1.1\r\nHost: [::1]:80\r\nAuthorization: Bearer "
                              "a\r\n\r\nDELETE /echo HTTP/1.0\r\n\r\n",
                              "POST /echo HTTP/1.1\r\nHost: localhost\r\nOrigin: null\r\nSec-Fetch-Site: "
                              "none\r\nContent-Length: 2\r\n\r\n{}",
                              "POST /echo HTTP/1.1\r\nHost: 127.0.0.1:1\r\nTransfer-Encoding: "
                              "chunked\r\n\r\n2;a=b\r\n{}\r\n0\r\nX: y\r\n\r\n"})
    seeds.push_back(prefixed({}, base::as_bytes(request)));
  return seeds;
}

}  // namespace penstock::testing
