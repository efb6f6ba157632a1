#include "base/net/http_message.h"

#include <algorithm>
#include <array>
#include <limits>

#include <fmt/core.h>

#include "base/net/http_parse.h"

namespace penstock::net {

namespace {

constexpr std::uint32_t kResponseHeaderBytesMax = 64 << 10;
constexpr std::size_t kResponseReadBytes = 16 << 10;

std::unexpected<base::Error> invalid_response(boost::beast::error_code code) {
  return base::fail(base::Errc::kCorrupt, "HTTP: " + code.message());
}

// Unlike Beast's string_body, this reserves no memory for the length that the server announces.
struct ArrivedBody {
  using value_type = std::string;
  using StringReader = boost::beast::http::string_body::reader;
  struct reader : StringReader {
    using StringReader::StringReader;
    void init(const boost::optional<std::uint64_t>&, boost::beast::error_code& code) { code = {}; }
  };
};

}  // namespace

std::string format_request_header(const HttpClientRequest& request, std::optional<std::uint64_t> body_bytes,
                                  bool keeps_connection) {
  return fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\n{}{}{}\r\n", request.method, request.target, request.host,
                     request.headers, body_bytes ? fmt::format("Content-Length: {}\r\n", *body_bytes) : "",
                     keeps_connection ? "" : "Connection: close\r\n");
}

struct HttpResponseReader::Impl {
  explicit Impl(aio::Stream& source) : stream(source) {}

  // Reads once, and parses what has arrived. The parser appends the body's bytes to its message.
  aio::Task<base::Result<>> receive() {
    CO_TRY_ASSIGN(const std::size_t count, co_await stream.read_some(buffer));
    received_bytes += count;
    has_ended = count == 0;
    if (has_ended && !parser.is_header_done()) co_return base::Result<>();
    unread += base::as_text(buffer).substr(0, count);
    auto code = feed(parser, unread);
    if (!code && has_ended) parser.put_eof(code);
    // Beast does not limit the line that starts a chunk.
    if (!code && unread.size() > kResponseHeaderBytesMax) code = boost::beast::http::error::body_limit;
    if (code) co_return invalid_response(code);
    co_return base::Result<>();
  }

  bool has_received_all() const { return direct_bytes ? *direct_bytes == 0 : parser.is_done(); }

  aio::Stream& stream;
  boost::beast::http::response_parser<ArrivedBody> parser;
  std::string unread;
  // If the length is known, the rest of the body bypasses the parser. This counts what is still to come.
  std::optional<std::uint64_t> direct_bytes;
  std::size_t received_bytes = 0;
  bool has_ended = false;
  std::array<std::uint8_t, kResponseReadBytes> buffer;
};

HttpResponseReader::HttpResponseReader(aio::Stream& stream, bool skips_body)
    : impl_(std::make_unique<Impl>(stream)) {
  impl_->parser.header_limit(kResponseHeaderBytesMax);
  impl_->parser.body_limit(std::numeric_limits<std::uint64_t>::max());
  impl_->parser.skip(skips_body);
}

HttpResponseReader::~HttpResponseReader() = default;

aio::Task<base::Result<int>> HttpResponseReader::read_header() {
  auto& parser = impl_->parser;
  while (!parser.is_header_done()) {
    CO_TRY(co_await impl_->receive());
    if (impl_->has_ended) co_return 0;
  }
  if (!parser.is_done() && parser.content_length()) impl_->direct_bytes = *parser.content_length_remaining();
  co_return static_cast<int>(parser.get().result_int());
}

std::string_view HttpResponseReader::field(std::string_view name) const {
  const auto value = impl_->parser.get()[{name.data(), name.size()}];
  return {value.data(), value.size()};
}

std::optional<std::uint64_t> HttpResponseReader::content_length() const {
  const auto length = impl_->parser.content_length();
  return length ? std::optional(*length) : std::nullopt;
}

aio::Task<base::Result<std::size_t>> HttpResponseReader::read_body(std::span<std::uint8_t> into) {
  std::string& arrived = impl_->parser.get().body();
  std::size_t filled = 0;
  while (filled < into.size()) {
    const auto rest = into.subspan(filled);
    if (!arrived.empty()) {
      const std::size_t count = arrived.copy(reinterpret_cast<char*>(rest.data()), rest.size());
      arrived.erase(0, count);
      filled += count;
    } else if (impl_->has_received_all()) {
      break;
    } else if (impl_->direct_bytes) {
      const auto wanted = rest.first(std::min<std::uint64_t>(rest.size(), *impl_->direct_bytes));
      CO_TRY_ASSIGN(const std::size_t count, co_await impl_->stream.read_some(wanted));
      impl_->has_ended = count == 0;
      if (count == 0) co_return invalid_response(boost::beast::http::error::partial_message);
      *impl_->direct_bytes -= count;
      impl_->received_bytes += count;
      filled += count;
    } else {
      CO_TRY(co_await impl_->receive());
    }
  }
  co_return filled;
}

aio::Task<base::Result<std::string>> HttpResponseReader::read_text(std::size_t bytes_max) {
  std::string text;
  base::Bytes piece(kResponseReadBytes);
  while (true) {
    if (text.size() > bytes_max || impl_->direct_bytes.value_or(0) > bytes_max)
      co_return invalid_response(boost::beast::http::error::body_limit);
    CO_TRY_ASSIGN(const std::size_t count, co_await read_body(piece));
    if (count == 0) co_return text;
    text += base::as_text(piece).substr(0, count);
  }
}

bool HttpResponseReader::is_reusable() const {
  const auto& parser = impl_->parser;
  // After an informational response, the final one is still to come.
  return parser.is_header_done() && impl_->has_received_all() && parser.keep_alive() &&
         impl_->unread.empty() && parser.get().result_int() >= 200;
}

bool HttpResponseReader::has_ended() const { return impl_->has_ended; }

std::size_t HttpResponseReader::received_bytes() const { return impl_->received_bytes; }

}  // namespace penstock::net
