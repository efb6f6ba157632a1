// A small HTTP/1.1 server: a broker's admin port, and the console.
//
// GET, POST and DELETE; one request at a time per connection; header, body and time bounded, a few
// connections.
// Threads: one reactor.
// Lifetime: stop() before destruction; what a route waits for ends before that.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/aio/asio_reactor.h"
#include "base/aio/task.h"
#include "base/error.h"
#include "base/net/channel.h"
#include "base/net/local_peer.h"

namespace penstock::net {

struct HttpRequest {
  std::string method;         // "GET"
  std::string target;         // As it was sent, query included: "/healthz".
  std::string authorization;  // The header of that name; empty when there is none.
  bool has_origin = false;    // A page in a browser sends it.
  std::string body;
  std::string host{};  // The headers Host, Origin and Sec-Fetch-Site; empty when there is none.
  std::string origin{};
  std::string fetch_site{};
  std::string peer_host{};  // This is the client's address, without the port.
  ConnectionEnds connection{};
};

struct HttpReply {
  int status = 200;
  std::string content_type = "text/plain; charset=utf-8";
  std::string body;
  std::string headers{};  // Further ones, each with its "\r\n". Nothing that a client has sent.
  // Follow the body, and are not copied: many who read slowly hold one text. None is null.
  std::vector<std::shared_ptr<const std::string>> shared{};
};

struct HttpServerOptions {
  std::string name = "admin port";  // In errors.
  std::size_t body_bytes_max = 4 * 1024;
};

class HttpServer {
 public:
  // On the server's reactor. The connection asks nothing else meanwhile.
  using Route = std::function<aio::Task<HttpReply>(HttpRequest)>;

  HttpServer(aio::AsioReactor& reactor, Route route, HttpServerOptions options = {});
  ~HttpServer();

  // Puts a layer, such as TLS, over the connections that come from now on.
  using Wrap = std::function<std::unique_ptr<Channel>(std::unique_ptr<Channel>)>;
  void wrap_channels(Wrap wrap);
  // ERRORS: naming host:port.
  base::Result<> start(const std::string& host, std::uint16_t port);
  // Accepts and answers no more; resumes when no route runs.
  aio::Task<> stop();
  std::uint16_t port() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace penstock::net
