#include "base/identity/service_call.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/aio/sleep.h"
#include "base/json_depth.h"
#include "base/net/http_pool.h"
#include "base/net/url.h"
#include "base/text.h"
#include "base/text_decoding.h"

namespace penstock::identity {

namespace {

constexpr std::size_t kCredentialBytesMax = 64 << 10;

std::unexpected<base::Error> network_failure(const base::Error& error) {
  const bool keeps_code = error.code() == base::Errc::kTimedOut || error.code() == base::Errc::kCorrupt;
  return base::fail(keeps_code ? error.code() : base::Errc::kUnavailable, error.what());
}

}  // namespace

base::Result<std::string> read_credential_file(base::Disk& disk, const std::string& path) {
  const auto content = base::read_file(disk, path, kCredentialBytesMax);
  if (!content) return base::fail(base::Errc::kPermissionDenied, content.error().what());
  const std::string decoded = base::decode_by_byte_order_mark(base::as_text(*content)).value_or("");
  const std::string_view text = base::trim(decoded);
  if (text.empty() || std::ranges::any_of(text, [](char c) { return c < ' ' || c > '~'; }))
    return base::fail(base::Errc::kPermissionDenied, path + " must contain one line of printable ASCII");
  return std::string(text);
}

aio::Task<base::Result<std::string>> read_token(const rest::Environment& environment,
                                                const std::string& path) {
  co_return co_await aio::run_blocking(environment.reactor,
                                       [&] { return read_credential_file(environment.disk, path); });
}

aio::Task<base::Result<net::HttpClientResponse>> call_credential_service(const rest::Environment& environment,
                                                                         net::HttpUrl url,
                                                                         net::HttpClientRequest request,
                                                                         base::Duration timeout,
                                                                         aio::CancelToken cancel) {
  request.host = url.authority;
  request.target = url.target;
  request.response_body_bytes_max = kCredentialBytesMax;
  const base::MonoTime now = environment.reactor.now();
  const auto stream = co_await environment.transport_for(url).connect(
      url.host, url.port, now + std::min(timeout, net::HttpPool::kConnectTimeMax));
  if (!stream) co_return network_failure(stream.error());
  const auto on_cancel = cancel.on_cancel([&stream] { (*stream)->close(); });
  auto response =
      co_await net::http_exchange(environment.reactor, **stream, std::move(request), now + timeout);
  if (cancel.is_cancelled()) co_return base::fail(base::Errc::kCancelled, "cancelled");
  if (!response) co_return network_failure(response.error());
  if (response->status == 0)
    co_return base::fail(base::Errc::kUnavailable, "the server closed the connection without a response");
  co_return std::move(*response);
}

rest::ErrorResponse credential_error_of(const net::HttpClientResponse& response) {
  rest::ErrorResponse error = rest::parse_error_response(response.status, response.body);
  if (const std::string_view text = base::trim(response.body); !text.starts_with('<')) error.message = text;
  return error;
}

std::unexpected<base::Error> credential_failure(const rest::ErrorResponse& error,
                                                std::initializer_list<std::string_view> secrets) {
  base::Errc code = base::Errc::kPermissionDenied;
  if (error.status >= 500 || error.code == "IDPCommunicationError") code = base::Errc::kUnavailable;
  if (error.status == 429 || error.code == "Throttling") code = base::Errc::kLimitExceeded;
  return base::fail(code, rest::describe_response(error, secrets));
}

base::Result<> check_token_recipient(const net::HttpUrl& url) {
  if (url.is_tls || net::is_loopback(url.host)) return {};
  return base::fail(base::Errc::kPermissionDenied,
                    "a token is not sent to " + url.authority + " without TLS; use an https URL");
}

rest::Fields json_fields(const std::string& body) {
  const auto root =
      base::is_json_deeper_than(body) ? nlohmann::json() : nlohmann::json::parse(body, nullptr, false);
  rest::Fields fields;
  if (!root.is_object()) return fields;
  for (const auto& [name, value] : root.items()) {
    if (value.is_string()) fields[name] = value.get<std::string>();
    if (value.is_number() && name == "expires_in") fields[name] = value.dump();
  }
  return fields;
}

}  // namespace penstock::identity
