#include "base/net/http_server.h"

#include <algorithm>
#include <array>
#include <list>
#include <optional>
#include <utility>

#include <fmt/core.h>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>

#include "base/aio/gate.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/net/http_parse.h"
#include "base/net/socket_channel.h"

namespace penstock::net {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using asio::ip::tcp;

namespace {

constexpr base::Logger log("http");
constexpr auto kRequestTime = std::chrono::seconds(10);
constexpr std::uint32_t kHeaderBytesMax = 8 * 1024;
constexpr std::size_t kUnreadBytesMax = 64 * 1024;
// Of a long answer; then others have their turn.
constexpr std::size_t kWriteBytesMax = 128 * 1024;
constexpr std::size_t kConnectionsMax = 64;
constexpr auto kAcceptBackOff = base::milliseconds(100);
// A connection is dropped for a new one only if it has stalled for this long, or if this many are idle.
constexpr auto kStalledAfter = base::milliseconds(500);
constexpr std::ptrdiff_t kIdleConnectionsMin = 32;
constexpr auto kFullRetry = base::milliseconds(10);

bool is_served(http::verb method) {
  return method == http::verb::get || method == http::verb::post || method == http::verb::delete_;
}

std::string text_of(beast::string_view text) { return {text.data(), text.size()}; }

}  // namespace

namespace {

// A connection that waits for its client: for a request, or until an answer is taken.
class Waiter {
 public:
  virtual void drop() = 0;
  virtual bool is_responding() const = 0;
  virtual base::MonoTime progressed_at() const = 0;

 protected:
  ~Waiter() = default;
};

}  // namespace

struct HttpServer::Impl : std::enable_shared_from_this<HttpServer::Impl> {
  Impl(aio::AsioReactor& the_reactor, Route the_route, HttpServerOptions the_options)
      : reactor(the_reactor),
        route(std::move(the_route)),
        options(std::move(the_options)),
        acceptor(reactor.context()) {}

  void accept_next();
  void take(tcp::socket socket);
  bool make_room();

  aio::AsioReactor& reactor;
  const Route route;
  const HttpServerOptions options;
  tcp::acceptor acceptor;
  Wrap wrap;
  std::size_t connections = 0;
  std::list<Waiter*> waiters;  // Who has waited longest first.
  aio::Gate gate;              // Of the routes that run.
};

namespace {

template <typename Server>
class Session final : public std::enable_shared_from_this<Session<Server>>, public Waiter {
 public:
  Session(std::unique_ptr<Channel> channel, ConnectionEnds ends, std::shared_ptr<Server> server)
      : channel_(std::move(channel)), ends_(std::move(ends)), server_(std::move(server)) {
    ++server_->connections;
  }
  ~Session() {
    if (place_) server_->waiters.erase(*place_);
    --server_->connections;
  }

  void read() {
    begin_waiting();
    parser_.emplace();
    parser_->header_limit(kHeaderBytesMax);
    parser_->body_limit(server_->options.body_bytes_max);
    // Others first: the next request may be here already.
    server_->reactor.post([self = this->shared_from_this()] { self->read_on(); });
  }

  // What waits for the channel is let go of, and the session with it.
  void drop() override {
    const auto self = this->shared_from_this();
    end_waiting();
    channel_->close();
  }

  bool is_responding() const override { return !response_.empty(); }
  base::MonoTime progressed_at() const override { return progressed_at_; }

 private:
  void begin_waiting() {
    end_waiting();
    progressed_at_ = server_->reactor.now();
    place_ = server_->waiters.insert(server_->waiters.end(), this);
    timer_ = server_->reactor.call_after(kRequestTime, [weak = this->weak_from_this()] {
      if (const auto self = weak.lock()) self->drop();
    });
  }
  void end_waiting() {
    if (place_) server_->waiters.erase(*place_);
    place_.reset();
    server_->reactor.cancel(std::exchange(timer_, {}));
  }

  void read_on() {
    if (!place_) return;
    beast::error_code code = feed(*parser_, unread_);
    if (unread_.size() > kUnreadBytesMax) code = http::error::body_limit;
    if (code || parser_->is_done()) return take(code);
    channel_->wait_readable([self = this->shared_from_this()] {
      if (!self->place_) return;
      std::array<std::uint8_t, kUnreadBytesMax> bytes;
      const auto got = self->channel_->try_read(bytes);
      if (!got)
        log.info("Closing HTTP connection from {}: {}", self->channel_->peer_host(), got.error().what());
      if (!got || got->is_closed) return self->drop();
      self->unread_ += base::as_text(bytes).substr(0, got->bytes);
      self->read_on();
    });
  }

  void take(const beast::error_code& code) {
    end_waiting();
    if (code == http::error::header_limit) return write({.status = 431, .body = "header too large\n"}, false);
    if (code == http::error::body_limit) return write({.status = 413, .body = "body too large\n"}, false);
    if (code) return write({.status = 400, .body = "bad request\n"}, false);
    const auto& request = parser_->get();
    if (!is_served(request.method())) {
      return write({.status = 405, .body = "method not allowed; use GET, POST or DELETE\n"},
                   request.keep_alive());
    }
    aio::spawn(server_->gate, "HTTP request", serve(this->shared_from_this()));
  }

  // Takes a reference to itself: the connection lives as long as its route runs.
  static aio::Task<> serve(std::shared_ptr<Session> self) {
    const auto& message = self->parser_->get();
    HttpRequest request;
    request.method = text_of(message.method_string());
    request.target = text_of(message.target());
    request.authorization = text_of(message[http::field::authorization]);
    request.has_origin = message.count(http::field::origin) > 0;
    request.host = text_of(message[http::field::host]);
    request.origin = text_of(message[http::field::origin]);
    request.fetch_site = text_of(message["Sec-Fetch-Site"]);
    request.peer_host = self->channel_->peer_host();
    request.connection = self->ends_;
    request.body = message.body();
    const bool keep_alive = message.keep_alive();
    HttpReply reply = co_await self->server_->route(std::move(request));
    self->write(std::move(reply), keep_alive);
  }

  void write(HttpReply reply, bool keep_alive) {
    begin_waiting();
    const auto reason = http::obsolete_reason(http::int_to_status(static_cast<unsigned>(reply.status)));
    std::size_t size = reply.body.size();
    for (const auto& text : reply.shared) size += text->size();
    response_.assign(reply.shared.rbegin(), reply.shared.rend());
    response_.push_back(std::make_shared<const std::string>(
        fmt::format("HTTP/1.1 {} {}\r\nContent-Type: {}\r\n{}{}Content-Length: {}\r\n\r\n{}", reply.status,
                    text_of(reason), reply.content_type, reply.headers,
                    keep_alive ? "" : "Connection: close\r\n", size, reply.body)));
    write_from(0, keep_alive);
  }

  // `done` is what was written of the next text.
  void write_from(std::size_t done, bool keep_alive) {
    if (!place_) return;
    while (!response_.empty()) {
      const std::string& text = *response_.back();
      if (done == text.size()) {
        response_.pop_back();
        done = 0;
        continue;
      }
      const iovec rest{const_cast<char*>(text.data()) + done, std::min(text.size() - done, kWriteBytesMax)};
      const auto sent = channel_->try_write({&rest, 1}, false);
      if (!sent || sent->is_closed) return drop();
      if (sent->would_block) {
        return channel_->wait_writable(
            [self = this->shared_from_this(), done, keep_alive] { self->write_from(done, keep_alive); });
      }
      done += sent->bytes;
      progressed_at_ = server_->reactor.now();
      if (done < text.size()) {
        return server_->reactor.post(
            [self = this->shared_from_this(), done, keep_alive] { self->write_from(done, keep_alive); });
      }
    }
    if (!keep_alive) return drop();
    read();
  }

  const std::unique_ptr<Channel> channel_;
  const ConnectionEnds ends_;
  const std::shared_ptr<Server> server_;
  std::string unread_;
  std::optional<http::request_parser<http::string_body>> parser_;
  std::vector<std::shared_ptr<const std::string>> response_;  // The next to be written last.
  aio::TimerId timer_{};
  base::MonoTime progressed_at_;
  std::optional<std::list<Waiter*>::iterator> place_;  // In the server's waiters.
};

}  // namespace

void HttpServer::Impl::accept_next() {
  if (!acceptor.is_open()) return;
  acceptor.async_accept(reactor.context(),
                        [self = shared_from_this()](const beast::error_code& code, tcp::socket socket) {
                          if (code == asio::error::operation_aborted) return;
                          if (code) {
                            // Out of descriptors, most likely: trying again at once would keep the reactor
                            // busy with nothing else.
                            self->reactor.call_after(kAcceptBackOff, [self] { self->accept_next(); });
                            return;
                          }
                          self->take(std::move(socket));
                        });
}

// Idle or stalled connections must not keep a probe out, so the oldest of them is closed for a new one.
bool HttpServer::Impl::make_room() {
  if (connections < kConnectionsMax) return true;
  const bool has_many_idle =
      std::ranges::count(waiters, false, &Waiter::is_responding) >= kIdleConnectionsMin;
  const auto found = std::ranges::find_if(waiters, [&](const Waiter* waiter) {
    return (has_many_idle && !waiter->is_responding()) ||
           reactor.now() - waiter->progressed_at() >= kStalledAfter;
  });
  if (found == waiters.end()) return false;
  (*found)->drop();
  return true;
}

// While the server is full, further connections wait in the listen backlog.
void HttpServer::Impl::take(tcp::socket socket) {
  if (!acceptor.is_open()) return;
  if (!make_room()) {
    reactor.call_after(kFullRetry, [self = shared_from_this(), socket = std::move(socket)]() mutable {
      self->take(std::move(socket));
    });
    return;
  }
  ConnectionEnds ends = ends_of_socket(socket.native_handle());
  std::unique_ptr<Channel> channel = std::make_unique<SocketChannel>(std::move(socket));
  if (wrap) channel = wrap(std::move(channel));
  std::make_shared<Session<Impl>>(std::move(channel), std::move(ends), shared_from_this())->read();
  accept_next();
}

HttpServer::HttpServer(aio::AsioReactor& reactor, Route route, HttpServerOptions options)
    : impl_(std::make_shared<Impl>(reactor, std::move(route), std::move(options))) {}
HttpServer::~HttpServer() = default;

void HttpServer::wrap_channels(Wrap wrap) { impl_->wrap = std::move(wrap); }

base::Result<> HttpServer::start(const std::string& host, std::uint16_t port) {
  const std::string shown = host.contains(':') ? "[" + host + "]" : host;
  const std::string where = fmt::format("{} {}:{}", impl_->options.name, shown, port);
  beast::error_code code;
  const auto address = asio::ip::make_address(host.empty() ? "::" : host, code);
  if (code) return base::fail(base::Errc::kInvalidArgument, fmt::format("{}: not an IP address", where));
  tcp::endpoint endpoint(address, port);
  impl_->acceptor.open(endpoint.protocol(), code);
  // An empty host means every address of both families, or of IPv4 if the kernel has no IPv6.
  if (code == asio::error::address_family_not_supported && host.empty()) {
    endpoint = tcp::endpoint(tcp::v4(), port);
    impl_->acceptor.open(endpoint.protocol(), code);
  }
  if (!code && endpoint.address().is_v6()) impl_->acceptor.set_option(asio::ip::v6_only(false), code);
  if (!code) impl_->acceptor.set_option(tcp::acceptor::reuse_address(true), code);
  if (!code) impl_->acceptor.bind(endpoint, code);
  if (!code) impl_->acceptor.listen(asio::socket_base::max_listen_connections, code);
  if (code) return base::fail(base::Error::from_errno(code.value(), where));
  impl_->accept_next();
  log.info("Serving HTTP on {}:{}", shown, this->port());
  return {};
}

aio::Task<> HttpServer::stop() {
  beast::error_code ignored;
  impl_->acceptor.close(ignored);
  co_await impl_->gate.close();
  while (!impl_->waiters.empty()) impl_->waiters.front()->drop();
}

std::uint16_t HttpServer::port() const {
  beast::error_code code;
  const auto endpoint = impl_->acceptor.local_endpoint(code);
  return code ? 0 : endpoint.port();
}

}  // namespace penstock::net
