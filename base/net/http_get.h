// Fetches one document over HTTP/1.1. No redirect is followed.
//
// Threads: the reactor of the transport.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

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

}  // namespace penstock::net
