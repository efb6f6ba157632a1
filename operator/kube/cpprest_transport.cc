#include "operator/kube/cpprest_transport.h"

#include <cstdlib>
#include <utility>
#include <vector>

#include <cpprest/containerstream.h>
#include <cpprest/http_client.h>
#include <openssl/ssl.h>
#include <pplx/threadpool.h>
#include <boost/asio/ssl/context.hpp>

#include "base/base64.h"
#include "operator/kube/relay.h"

namespace penstock::kube {
namespace {

using web::http::http_response;
using web::http::client::http_client;
using web::http::client::http_client_config;

void start_pool_once() {
  // The library's default is 40 threads. OpenSSL first: what is begun first is ended last, so that these
  // threads have given back what OpenSSL keeps for each when it ends.
  static const bool is_started =
      (OPENSSL_init_ssl(0, nullptr), crossplat::threadpool::initialize_with_threads(2), true);
  (void)is_started;
}

// One request and its reply.
struct Exchange : std::enable_shared_from_this<Exchange> {
  CppRestTransport::OnChunk on_chunk;
  CppRestTransport::OnDone on_done;
  pplx::cancellation_token_source cancel;
  std::shared_ptr<ConnectFailure> connect_failure;
  HttpReply reply;
  concurrency::streams::streambuf<std::uint8_t> body;
  std::uint8_t first = 0;
  std::string chunk;

  void finish() { on_done(std::move(reply)); }
  void fail(std::exception_ptr error) {
    const bool has_response = std::exchange(reply.status, 0) != 0;
    try {
      std::rethrow_exception(error);
    } catch (const std::exception& exception) {
      reply.error = exception.what();
    } catch (...) {
      reply.error = "unknown HTTP client error";
    }
    if (std::string cause = connect_failure->get(); !has_response && !cause.empty())
      reply.error = std::move(cause);
    finish();
  }

  // A read of n bytes waits for all n; so one byte is awaited and then what has come with it is taken.
  void read_next() {
    auto self = shared_from_this();
    body.getn(&first, 1).then([self](pplx::task<std::size_t> done) {
      try {
        if (done.get() == 0) return self->finish();
        self->take_available();
      } catch (...) {
        self->fail(std::current_exception());
      }
    });
  }
  void take_available() {
    auto self = shared_from_this();
    const std::size_t available = body.in_avail();
    chunk.assign(1 + available, '\0');
    chunk[0] = static_cast<char>(first);
    if (available == 0) return deliver();
    body.getn(reinterpret_cast<std::uint8_t*>(chunk.data()) + 1, available)
        .then([self](pplx::task<std::size_t> done) {
          try {
            self->chunk.resize(1 + done.get());
            self->deliver();
          } catch (...) {
            self->fail(std::current_exception());
          }
        });
  }
  void deliver() {
    if (on_chunk && reply.status >= 200 && reply.status < 300) {
      on_chunk(std::move(chunk));
      chunk = {};
    } else if (reply.body.size() + chunk.size() > CppRestTransport::kBodyBytesMax) {
      reply.status = 0;
      reply.error = "the response is larger than the limit of 64 MiB";
      cancel.cancel();
      return finish();
    } else {
      reply.body += chunk;
    }
    read_next();
  }
};

}  // namespace

struct CppRestTransport::Impl {
  explicit Impl(TransportOptions with) : options(std::move(with)) {
    const auto server = parse_url(options.server);
    if (!server) return;
    route = Route{*server, options.proxy};
    if (route->needs_relay()) relay.emplace(*route, options.tls, connect_failure);
  }

  // Creates the client on first use, so that the library's exceptions fail a request and not the process.
  http_client& client(bool is_stream) {
    if (!route) throw std::invalid_argument("the API server address is not a valid URL");
    if (relay && relay->address().empty())
      throw std::runtime_error("the local relay for API server connections is not listening");
    std::optional<http_client>& slot = is_stream ? streams : calls;
    if (slot) return *slot;
    const Url& server = route->server;
    const bool connects_to_relay = relay && !route->proxy_reads_requests();
    const std::string authority = connects_to_relay ? relay->address() : server.authority();
    return slot.emplace(server.scheme + "://" + authority + server.path,
                        make_config(is_stream ? options.stream_timeout_s : options.call_timeout_s));
  }

  http_client_config make_config(int timeout_s) const {
    http_client_config config;
    config.set_timeout(std::chrono::seconds(timeout_s));
    config.set_validate_certificates(!options.tls.skip_verify);
    config.set_request_compressed_response(false);
    config.set_tlsext_sni_enabled(false);
    config.set_ssl_context_callback([tls = options.tls, host = route->server.host,
                                     failure = connect_failure](boost::asio::ssl::context& context) {
      configure_tls(context.native_handle(), tls, host, *failure);
    });
    // The library would follow a redirect without the relay.
    if (relay) config.set_max_redirects(0);
    if (route->proxy_reads_requests())
      config.set_proxy(web::web_proxy(web::uri("http://" + relay->address())));
    return config;
  }

  void add_route_headers(web::http::http_headers& headers) const {
    const Url& server = route->server;
    std::string host = server.authority();
    if (server.port == (server.scheme == "https" ? 443 : 80)) host.erase(host.rfind(':'));
    headers.add("Host", host);
    if (route->proxy_reads_requests() && !route->proxy->user_info.empty())
      headers.add("Proxy-Authorization", "Basic " + base::encode_base64(route->proxy->user_info));
  }

  TransportOptions options;
  const std::shared_ptr<ConnectFailure> connect_failure = std::make_shared<ConnectFailure>();
  std::optional<Route> route;
  std::optional<Relay> relay;
  std::optional<http_client> calls;
  std::optional<http_client> streams;
};

CppRestTransport::CppRestTransport(const TransportOptions& options) {
  start_pool_once();
  impl_ = std::make_unique<Impl>(options);
}
CppRestTransport::~CppRestTransport() = default;

void CppRestTransport::drop_connections(const TlsSettings& tls) {
  impl_->options.tls = tls;
  if (impl_->relay) impl_->relay->set_tls(tls);
  impl_->calls.reset();
  impl_->streams.reset();
}

CppRestTransport::Cancel CppRestTransport::send(HttpCall call, OnChunk on_chunk, OnDone on_done) {
  auto exchange = std::make_shared<Exchange>();
  exchange->on_chunk = std::move(on_chunk);
  exchange->on_done = std::move(on_done);
  exchange->connect_failure = impl_->connect_failure;
  // An earlier failure must not be reported as the cause of a new one.
  if (!impl_->relay) impl_->connect_failure->set("");
  try {
    http_client& client = impl_->client(exchange->on_chunk != nullptr);
    web::http::http_request request(call.method);
    impl_->add_route_headers(request.headers());
    request.set_request_uri(web::uri(call.target));
    request.headers().add("Accept", "application/json");
    request.headers().add("User-Agent", "penstock");
    if (!call.authorization.empty()) request.headers().add("Authorization", call.authorization);
    if (!call.content_type.empty()) {
      // Bytes, not text: the library reads a string's stream of char through one of unsigned char, which is
      // undefined.
      std::vector<std::uint8_t> body(call.body.begin(), call.body.end());
      const std::size_t size = body.size();
      request.set_body(concurrency::streams::bytestream::open_istream(std::move(body)), size,
                       call.content_type);
    }
    client.request(request, exchange->cancel.get_token()).then([exchange](pplx::task<http_response> done) {
      try {
        http_response response = done.get();
        exchange->reply.status = response.status_code();
        auto retry_after = response.headers().find("Retry-After");
        if (retry_after != response.headers().end()) {
          exchange->reply.retry_after_s = std::atoi(retry_after->second.c_str());
        }
        exchange->body = response.body().streambuf();
        exchange->read_next();
      } catch (...) {
        exchange->fail(std::current_exception());
      }
    });
  } catch (...) {
    exchange->fail(std::current_exception());
  }
  return [exchange] { exchange->cancel.cancel(); };
}

}  // namespace penstock::kube
