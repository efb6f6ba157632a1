#include "base/net/http_client.h"

#include <filesystem>

#include <fmt/core.h>
#include <re2/re2.h>

#include "base/net/http_message.h"
#include "base/net/url.h"

namespace penstock::net {

using base::Errc;
using base::fail;

namespace {

base::Result<std::string> body_of(HttpClientResponse response) {
  if (response.status == 0)
    return fail(Errc::kUnavailable, "the server closed the connection without a response");
  if (response.status != 200) return fail(Errc::kUnavailable, fmt::format("HTTP status {}", response.status));
  return std::move(response.body);
}

aio::Task<base::Result<HttpClientResponse>> send_and_receive(aio::Stream& stream,
                                                             const HttpClientRequest& request) {
  const auto body_bytes = request.body ? std::optional(request.body->size()) : std::nullopt;
  const std::string text =
      format_request_header(request, body_bytes, /*keeps_connection=*/false) + request.body.value_or("");
  CO_TRY(co_await stream.write_all(base::as_bytes(text)));
  HttpResponseReader reader(stream, request.skips_response_body);
  CO_TRY_ASSIGN(const int status, co_await reader.read_header());
  if (status == 0) co_return HttpClientResponse{};
  CO_TRY_ASSIGN(std::string body, co_await reader.read_text(request.response_body_bytes_max));
  co_return HttpClientResponse{status, std::string(reader.field("Location")), std::move(body),
                               reader.received_bytes()};
}

aio::Task<base::Result<HttpClientResponse>> get_response(aio::Reactor& reactor, aio::Transport& transport,
                                                         const HttpUrl& url, base::MonoTime deadline,
                                                         std::size_t bytes_max) {
  CO_TRY_ASSIGN(const auto stream, co_await transport.connect(url.host, url.port, deadline));
  HttpClientRequest request{.target = url.target,
                            .host = url.authority,
                            .headers = "User-Agent: penstock\r\nAccept: */*\r\n",
                            .response_body_bytes_max = bytes_max};
  co_return co_await http_exchange(reactor, *stream, std::move(request), deadline);
}

}  // namespace

aio::Task<base::Result<HttpClientResponse>> http_exchange(aio::Reactor& reactor, aio::Stream& stream,
                                                          HttpClientRequest request,
                                                          base::MonoTime deadline) {
  // Reads and writes have no deadline of their own, so the timer ends them by closing the stream.
  const aio::TimerId timer = reactor.call_at(deadline, [&stream] { stream.close(); });
  auto response = co_await send_and_receive(stream, request);
  reactor.cancel(timer);
  stream.close();
  if ((!response || response->status == 0) && reactor.now() >= deadline)
    co_return fail(Errc::kTimedOut, "timed out waiting for a response");
  co_return response;
}

base::Result<HttpUrl> parse_http_url(const std::string& text) {
  static const RE2 kTarget("(/[!-~]*)?");
  const std::optional<Url> url = parse_url(text);
  if (!url || url->is_socks() || !url->user_info.empty() || !RE2::FullMatch(url->target, kTarget))
    return fail(Errc::kInvalidArgument, "expected https://host[:port]/path");
  return HttpUrl{url->scheme == "https", url->host, url->port, url->written_authority,
                 url->target.empty() ? "/" : url->target};
}

aio::Task<base::Result<std::string>> http_get(aio::Reactor& reactor, aio::Transport& transport, HttpUrl url,
                                              base::MonoTime deadline, std::size_t bytes_max) {
  CO_TRY_ASSIGN(HttpClientResponse response,
                co_await get_response(reactor, transport, url, deadline, bytes_max));
  co_return body_of(std::move(response));
}

base::Result<HttpUrl> resolve_redirect(const HttpUrl& from, std::string_view location) {
  static const RE2 kScheme(R"(^[[:alpha:]][[:alnum:]+.-]*:)");
  std::string text(location.substr(0, location.find('#')));
  const std::string scheme = from.is_tls ? "https:" : "http:";
  if (text.starts_with("//")) {
    text = scheme + text;
  } else if (!RE2::PartialMatch(text, kScheme)) {
    const std::size_t query = std::min(text.find('?'), text.size());
    std::filesystem::path path = from.target.substr(0, from.target.find('?'));
    if (query > 0) path = (path.parent_path() / text.substr(0, query)).lexically_normal();
    text = fmt::format("{}//{}{}{}", scheme, from.authority, path.string(), text.substr(query));
  }
  auto to = parse_http_url(text);
  if (!to) return fail(to.error().context("invalid Location header in a redirect"));
  if (from.is_tls && !to->is_tls)
    return fail(Errc::kPermissionDenied,
                fmt::format("refusing a redirect from https to http://{}", to->authority));
  return to;
}

aio::Task<base::Result<std::variant<std::string, HttpUrl>>> http_get_or_redirect(aio::Reactor& reactor,
                                                                                 aio::Transport& transport,
                                                                                 HttpUrl url,
                                                                                 base::MonoTime deadline,
                                                                                 std::size_t bytes_max) {
  CO_TRY_ASSIGN(HttpClientResponse response,
                co_await get_response(reactor, transport, url, deadline, bytes_max));
  const int status = response.status;
  const bool is_redirect = (status >= 300 && status <= 303) || status == 307 || status == 308;
  if (is_redirect && !response.location.empty()) co_return resolve_redirect(url, response.location);
  co_return body_of(std::move(response));
}

}  // namespace penstock::net
