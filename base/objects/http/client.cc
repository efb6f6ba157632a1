#include "base/objects/http/client.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "base/aio/gate.h"
#include "base/aio/sleep.h"
#include "base/crc32c.h"
#include "base/objects/http/faults.h"
#include "base/objects/store_try.h"

namespace penstock::objects::http {

namespace {

constexpr std::size_t kErrorBodyBytesMax = 64 << 10;
constexpr int kRedirectsMax = 3;

// A request is sent while its response is awaited, because a server may reject an upload before it has read
// it.
struct Sending {
  std::optional<StoreError> source_error;
  bool is_complete = false;
  aio::Completion<bool> ended;
};

// Returns whether the stream took all of it. After a failed write, the response or the next read has the
// reason.
aio::Task<StoreResult<bool>> write_request(const Request& request, std::string header,
                                           net::HttpPool::Lease& lease) {
  if (!co_await lease.stream().write_all(base::as_bytes(header))) co_return false;
  const std::int64_t size_bytes = request.body ? request.body->size_bytes() : 0;
  std::uint32_t crc32c = 0;
  for (std::int64_t position = 0; position < size_bytes;) {
    STORE_CO_TRY_ASSIGN(const base::ByteSpan piece, co_await request.body->read_piece(position));
    position += std::ssize(piece);
    if (request.verifies_body) {
      crc32c = base::crc32c(piece, crc32c);
      if (position == size_bytes) STORE_CO_TRY(request.body->verify(crc32c));
    }
    if (!co_await lease.stream().write_all(piece)) co_return false;
    lease.note_progress();
  }
  co_return true;
}

// The caller keeps the references alive until `sending.ended` is set.
aio::Task<> send_request(const Request& request, std::string header, net::HttpPool::Lease& lease,
                         Sending& sending) {
  const auto written = co_await write_request(request, std::move(header), lease);
  sending.is_complete = written.value_or(false);
  if (!written) {
    sending.source_error = written.error();
    lease.abort();
  }
  sending.ended.set(true);
}

net::HttpPool pool_for(const rest::Environment& environment, const net::HttpUrl& server) {
  return {environment.reactor, environment.transport_for(server), server.host, server.port};
}

}  // namespace

std::unexpected<StoreError> Response::failure(const base::Error& error) const {
  if (!reader_.has_ended()) return network_failure(error);
  return store_failure(Fault::kUnavailable,
                       "the server closed the connection before the end of the response");
}

aio::Task<StoreResult<std::size_t>> Response::read(std::span<std::uint8_t> into) {
  std::size_t filled = 0;
  while (filled < into.size()) {
    const std::size_t wanted = std::min<std::size_t>(into.size() - filled, UploadSource::kPieceBytes);
    const auto count = co_await reader_.read_body(into.subspan(filled, wanted));
    if (!count) co_return failure(count.error());
    lease_.note_progress();
    filled += *count;
    if (*count < wanted) break;
  }
  co_return filled;
}

aio::Task<StoreResult<std::string>> Response::read_text(std::size_t bytes_max) {
  auto text = co_await reader_.read_text(bytes_max);
  if (!text) co_return failure(text.error());
  co_return std::move(*text);
}

aio::Task<StoreError> Response::read_error() {
  const auto body = co_await read_text(kErrorBodyBytesMax);
  // The status alone does not distinguish a missing object from a missing bucket.
  if (!body && status_ == 404) co_return body.error();
  co_return error_of(rest::parse_error_response(status_, body.value_or("")));
}

Client::Client(rest::Environment environment, rest::RetryPolicy retries, std::unique_ptr<ProviderApi> api)
    : environment_(std::move(environment)),
      retries_(retries),
      api_(std::move(api)),
      pool_(pool_for(environment_, api_->destination_of("", {}).server)),
      credentials_(environment_.reactor, base::Logger("objects"), [this](aio::CancelToken cancel) {
        return api_->fetch_credentials(environment_, std::move(cancel));
      }) {}

aio::Task<StoreResult<>> Client::call(Request request, aio::CancelToken cancel) {
  bool has_replaced_key = false;
  for (int attempts = 1;; ++attempts) {
    const auto credentials = co_await credentials_.get(cancel);
    Attempt outcome;
    if (credentials) {
      outcome = co_await attempt(request, *credentials, cancel);
    } else {
      outcome.result = identity_failure(credentials.error());
    }
    if (outcome.result || outcome.has_bad_source) co_return outcome.result;
    const StoreError& error = outcome.result.error();
    if (credentials && error.fault() == Fault::kWrongCredentials && !std::exchange(has_replaced_key, true)) {
      credentials_.reject(*credentials);
      const auto next = co_await credentials_.get(cancel);
      if (next && !is_same(*next, *credentials) && attempts < retries_.attempts_max) continue;
    }
    if (!error.is_transient() && error.fault() != Fault::kCorrupt) co_return outcome.result;
    if (attempts >= retries_.attempts_max) {
      co_return std::unexpected(attempts == 1 ? error
                                              : error.context(fmt::format("failed {} times", attempts)));
    }
    if (error.is_transient()) ++overloaded_attempts_;
    if (!co_await aio::sleep_for(environment_.reactor, retries_.delay(environment_.random, attempts), cancel))
      co_return store_failure(Fault::kCancelled, "cancelled");
  }
}

// S3 forbids reusing the endpoint of a redirect, so every attempt starts at the configured one.
aio::Task<Client::Attempt> Client::attempt(const Request& request, const identity::Credentials& credentials,
                                           aio::CancelToken cancel) {
  Destination to = api_->destination_of(request.key, request.query);
  Attempt outcome = co_await send(request, credentials, to, pool_, cancel);
  for (int redirects = 0; !outcome.location.empty(); ++redirects) {
    if (redirects == kRedirectsMax) {
      co_return Attempt{store_failure(
          Fault::kUnavailable, fmt::format("the request was redirected more than {} times", kRedirectsMax))};
    }
    auto next = redirected(to, request.key, outcome.location);
    if (!next) co_return Attempt{std::unexpected(next.error())};
    to = std::move(*next);
    net::HttpPool pool = pool_for(environment_, to.server);
    outcome = co_await send(request, credentials, to, pool, cancel);
  }
  co_return outcome;
}

aio::Task<Client::Attempt> Client::send(const Request& request, const identity::Credentials& credentials,
                                        const Destination& to, net::HttpPool& pool, aio::CancelToken cancel) {
  for (bool is_repeated = false;; is_repeated = true) {
    const auto lease = co_await pool.acquire(retries_.timeout, cancel);
    Attempt outcome;
    if (lease) {
      outcome = co_await exchange(request, credentials, to, **lease);
    } else {
      outcome.result = network_failure(lease.error());
    }
    if (outcome.result || outcome.has_bad_source) co_return outcome;
    if (cancel.is_cancelled()) co_return Attempt{store_failure(Fault::kCancelled, "cancelled")};
    if (lease && (*lease)->has_timed_out()) {
      // After a network partition, each idle connection would cost another timeout.
      pool.close_idle_connections();
      co_return Attempt{store_failure(
          Fault::kTimedOut,
          fmt::format("the request to {} made no progress for {} ms", to.server.authority,
                      std::chrono::duration_cast<base::milliseconds>(retries_.timeout).count()))};
    }
    if (!outcome.was_connection_stale || is_repeated) co_return outcome;
    pool.close_idle_connections();
  }
}

aio::Task<Client::Attempt> Client::exchange(const Request& request, const identity::Credentials& credentials,
                                            const Destination& to, net::HttpPool::Lease& lease) {
  Sending sending;
  aio::start_detached(send_request(request, header_of(request, credentials, to), lease, sending));
  net::HttpResponseReader reader(lease.stream(), request.method == "HEAD");
  const auto status = co_await reader.read_header();
  Response response(status.value_or(0), reader, lease, *api_, credentials);
  Attempt outcome;
  if (response.status() == 0) {
    outcome.was_connection_stale = lease.is_reused() && reader.received_bytes() == 0;
    outcome.result = status ? store_failure(Fault::kUnavailable,
                                            to.server.authority + " closed the connection without a response")
                            : network_failure(status.error());
  } else if (response.status() / 100 != 2) {
    outcome.result = std::unexpected(co_await response.read_error());
    // A redirect to another region is reported, because the signature is not valid there.
    if (response.status() == 307 && api_->follows_redirects() &&
        outcome.result.error().fault() == Fault::kInvalidRequest)
      outcome.location = response.field("Location");
  }
  if (!outcome.result && !sending.is_complete) lease.abort();
  co_await sending.ended.wait();
  if (sending.source_error)
    co_return Attempt{.result = std::unexpected(*sending.source_error), .has_bad_source = true};
  if (outcome.result && !sending.is_complete) {
    outcome.result =
        store_failure(Fault::kCorrupt, "the server reported success before it had the whole request");
  } else if (outcome.result) {
    outcome.result = co_await request.receive(response);
  }
  if (sending.is_complete && reader.is_reusable()) lease.allow_reuse();
  co_return outcome;
}

std::string Client::header_of(const Request& request, const identity::Credentials& credentials,
                              const Destination& to) const {
  net::HttpClientRequest header = api_->authorize(request, to, credentials, environment_.reactor.wall_ms());
  header.headers += "User-Agent: penstock\r\nAccept-Encoding: identity\r\n";
  const auto body_bytes =
      request.body ? std::optional<std::uint64_t>(request.body->size_bytes()) : std::nullopt;
  return net::format_request_header(header, body_bytes, /*keeps_connection=*/true);
}

}  // namespace penstock::objects::http
