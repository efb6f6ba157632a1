#include "operator/connect/http_connect_api.h"

#include <utility>

#include "base/net/http_client.h"

namespace penstock::reconcile {

aio::Task<base::Result<ConnectResponse>> HttpConnectApi::call(std::string host, ConnectRequest request) {
  std::erase_if(silent_until_, [this](const auto& entry) { return entry.second <= reactor_.now(); });
  if (silent_until_.contains(host)) co_return base::fail(base::Errc::kTimedOut, "the request timed out");
  const bool is_read = request.method == "GET";
  auto response = co_await exchange(host, std::move(request));
  if (response) co_return response;
  if (is_stopped_) co_return base::fail(base::Errc::kShuttingDown, "the operator is shutting down");
  const base::Errc code = response.error().code();
  if (code == base::Errc::kTimedOut && is_read) silent_until_[host] = reactor_.now() + kSilenceMemory;
  if (code == base::Errc::kTimedOut || code == base::Errc::kCorrupt) co_return response;
  co_return base::fail(base::Errc::kUnavailable, response.error().what());
}

aio::Task<base::Result<ConnectResponse>> HttpConnectApi::exchange(std::string host, ConnectRequest request) {
  const base::MonoTime start = reactor_.now();
  CO_TRY_ASSIGN(const auto stream, co_await transport_.connect(host, kConnectRestPort, start + kReadTimeout));
  if (is_stopped_) co_return base::fail(base::Errc::kShuttingDown, "the operator is shutting down");
  const bool is_read = request.method == "GET";
  const base::Duration read_timeout = request.target == kConnectHealthPath ? kHealthTimeout : kReadTimeout;
  net::HttpClientRequest http{.method = std::move(request.method),
                              .target = std::move(request.target),
                              .host = "worker",
                              .headers = "Accept: application/json\r\nContent-Type: application/json\r\n",
                              .response_body_bytes_max = kResponseBytesMax};
  if (!is_read) http.body = std::move(request.body);
  streams_.insert(stream.get());
  auto response = co_await net::http_exchange(reactor_, *stream, std::move(http),
                                              start + (is_read ? read_timeout : kWriteTimeout));
  streams_.erase(stream.get());
  if (!response) co_return base::fail(response.error());
  if (response->status == 0) co_return base::fail(base::Errc::kUnavailable, "the connection was closed");
  co_return ConnectResponse{response->status, std::move(response->body),
                            (reactor_.now() - start) / base::milliseconds(1)};
}

void HttpConnectApi::stop() {
  is_stopped_ = true;
  // Closing a stream can resume its call, which changes the set.
  while (!streams_.empty()) streams_.extract(streams_.begin()).value()->close();
}

}  // namespace penstock::reconcile
