// The HTTP/1.1 client for everything except the Kubernetes API. It sends one request per connection.
// http_get() fetches a document, and http_exchange() sends any request on a stream that the caller opened.
//
// Threads: the reactor of the transport.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "base/aio/reactor.h"
#include "base/aio/transport.h"

namespace penstock::net {

struct HttpUrl {
  bool is_tls = false;
  std::string host;
  std::uint16_t port = 0;
  std::string authority;  // Host and port as they were written.
  std::string target;
};

struct HttpClientRequest {
  std::string method = "GET";
  std::string target{};
  std::string host{};                 // This is the value of the Host header.
  std::string headers{};              // Each additional header ends with "\r\n".
  std::optional<std::string> body{};  // Content-Length is sent if this is set, even to an empty string.
  bool skips_response_body = false;   // If set, the exchange ends after the response's header.
  std::size_t response_body_bytes_max = 1 << 20;
};

struct HttpClientResponse {
  int status = 0;  // It is 0 if the server closed the connection before the end of the header.
  std::string location{};
  std::string body{};
  std::size_t received_bytes = 0;  // This includes the header.
};

// Sends the request, reads the response and closes the stream, which must outlive the call.
// ERRORS: those of the stream; kTimedOut; kCorrupt if the response is invalid, truncated or too large.
aio::Task<base::Result<HttpClientResponse>> http_exchange(aio::Reactor& reactor, aio::Stream& stream,
                                                          HttpClientRequest request, base::MonoTime deadline);

// ERRORS: kInvalidArgument.
base::Result<HttpUrl> parse_http_url(const std::string& text);

// The body, of `bytes_max` at most. TLS is the transport's business.
// ERRORS: those of the transport; kUnavailable for any status but 200; kCorrupt.
aio::Task<base::Result<std::string>> http_get(aio::Reactor& reactor, aio::Transport& transport, HttpUrl url,
                                              base::MonoTime deadline, std::size_t bytes_max = 1 << 20);

// Resolves a Location header against the URL that was requested.
// ERRORS: kPermissionDenied for a redirect from https to http; kInvalidArgument.
base::Result<HttpUrl> resolve_redirect(const HttpUrl& from, std::string_view location);

// Like http_get(), but returns the next URL if the response is a redirect. ERRORS: also those of
// resolve_redirect().
aio::Task<base::Result<std::variant<std::string, HttpUrl>>> http_get_or_redirect(
    aio::Reactor& reactor, aio::Transport& transport, HttpUrl url, base::MonoTime deadline,
    std::size_t bytes_max = 1 << 20);

}  // namespace penstock::net
