#include "base/net/http_get.h"

#include <charconv>

#include <fmt/core.h>
#include <re2/re2.h>

#include "base/net/http_parse.h"

namespace penstock::net {

using base::Errc;
using base::fail;

namespace {

namespace http = boost::beast::http;

constexpr std::uint32_t kReadBytes = 64 << 10;

aio::Task<base::Result<std::string>> ask(aio::Stream& stream, const HttpUrl& url, std::size_t bytes_max) {
  const std::string request = fmt::format(
      "GET {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: penstock\r\nAccept: */*\r\nConnection: close\r\n\r\n",
      url.target, url.authority);
  CO_TRY(co_await stream.write_all(base::as_bytes(request)));
  http::response_parser<http::string_body> parser;
  parser.header_limit(kReadBytes);
  parser.body_limit(bytes_max);
  base::Bytes buffer(kReadBytes);
  std::string unread;
  while (!parser.is_done()) {
    CO_TRY_ASSIGN(const std::size_t count, co_await stream.read_some(buffer));
    if (count == 0 && !parser.is_header_done())
      co_return fail(Errc::kUnavailable, "closed without an answer");
    unread += base::as_text(buffer).substr(0, count);
    auto code = feed(parser, unread);
    if (!code && count == 0) parser.put_eof(code);
    if (unread.size() > bytes_max) code = http::error::body_limit;
    if (code) co_return fail(Errc::kCorrupt, "HTTP: " + code.message());
  }
  const unsigned status = parser.get().result_int();
  if (status != 200) co_return fail(Errc::kUnavailable, fmt::format("HTTP status {}", status));
  co_return std::move(parser.get().body());
}

}  // namespace

base::Result<HttpUrl> parse_http_url(const std::string& text) {
  static const RE2 kUrl(R"(http(s?)://(([\w.-]+|\[[[:xdigit:]:]+\])(?::(\d+))?)(/[!-~]*)?)");
  HttpUrl url;
  std::string secure;
  std::string port;
  if (RE2::FullMatch(text, kUrl, &secure, &url.authority, &url.host, &port, &url.target)) {
    url.is_tls = !secure.empty();
    if (port.empty()) port = url.is_tls ? "443" : "80";
    std::from_chars(port.data(), port.data() + port.size(), url.port);
  }
  if (url.port == 0) return fail(Errc::kInvalidArgument, "expected https://host[:port]/path");
  if (url.host.starts_with('[')) url.host = url.host.substr(1, url.host.size() - 2);
  if (url.target.empty()) url.target = "/";
  return url;
}

aio::Task<base::Result<std::string>> http_get(aio::Reactor& reactor, aio::Transport& transport, HttpUrl url,
                                              base::MonoTime deadline, std::size_t bytes_max) {
  CO_TRY_ASSIGN(const auto stream, co_await transport.connect(url.host, url.port, deadline));
  const aio::TimerId timer = reactor.call_at(deadline, [&stream] { stream->close(); });
  auto body = co_await ask(*stream, url, bytes_max);
  reactor.cancel(timer);
  stream->close();
  if (!body && reactor.now() >= deadline) co_return fail(Errc::kTimedOut, "no answer in time");
  co_return body;
}

}  // namespace penstock::net
