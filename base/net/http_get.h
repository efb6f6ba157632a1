// Fetches one document over HTTP/1.1. A caller that follows redirects uses http_get_or_redirect().
//
// Threads: the reactor of the transport.
#pragma once

#include <cstdint>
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
