// The parts of the HTTP/1.1 client that write a request's header and read a response. Use them directly to
// stream a body or to reuse a connection (http_pool.h). Otherwise use http_client.h, which is built on them.
//
// Threads: the reactor of the stream.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/aio/transport.h"
#include "base/net/http_client.h"

namespace penstock::net {

// Returns everything before the body. It ignores `request.body`.
std::string format_request_header(const HttpClientRequest& request, std::optional<std::uint64_t> body_bytes,
                                  bool keeps_connection);

// Reads one response.
//
// Lifetime: the stream outlives it.
// Errors: those of the stream; kCorrupt if the response is invalid or truncated.
class HttpResponseReader {
 public:
  HttpResponseReader(aio::Stream& stream, bool skips_body);
  ~HttpResponseReader();

  // Returns the status, or 0 if the server closed the connection before the end of the header.
  aio::Task<base::Result<int>> read_header();
  // Returns an empty string if the header has no such field.
  std::string_view field(std::string_view name) const;
  std::optional<std::uint64_t> content_length() const;

  // Fills `into`, and returns less only at the end of the body. If the body has a Content-Length, the stream
  // reads straight into the buffer.
  aio::Task<base::Result<std::size_t>> read_body(std::span<std::uint8_t> into);
  // Reads the rest of the body. ERRORS: also kCorrupt if it exceeds `bytes_max`.
  aio::Task<base::Result<std::string>> read_text(std::size_t bytes_max);

  // Returns whether the whole response was read, and the connection can carry another request.
  bool is_reusable() const;
  // Returns whether the server has closed the connection.
  bool has_ended() const;
  std::size_t received_bytes() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace penstock::net
