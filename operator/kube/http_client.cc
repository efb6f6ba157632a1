#include "operator/kube/http_client.h"

#include <algorithm>
#include <cctype>
#include <fstream>
#include <iterator>

#include <nlohmann/json.hpp>

#include "base/aio/backoff.h"
#include "base/aio/completion.h"
#include "base/aio/sleep.h"
#include "operator/kube/api_call.h"
#include "operator/kube/logger.h"
#include "operator/kube/watch_lines.h"

namespace penstock::kube {
namespace {

using base::Errc;
using base::fail;
using base::Result;

constexpr auto kCallBackOffMax = base::seconds(5);
constexpr std::size_t kTokenBytesMax = 1 << 20;

std::int64_t timeout_seconds_of(base::Duration duration) {
  return std::max<std::int64_t>(1, std::chrono::duration_cast<base::seconds>(duration).count());
}

TlsSettings tls_settings_of(const Credentials& credentials) {
  return {credentials.ca_pem, credentials.client_certificate, credentials.client_key,
          credentials.tls_server_name, credentials.skip_tls_verify};
}

}  // namespace

HttpKubeClient::HttpKubeClient(aio::Reactor& reactor, base::Random& random, Credentials credentials,
                               HttpClientOptions options)
    : reactor_(reactor), random_(random), credentials_(std::move(credentials)), options_(std::move(options)) {
  TransportOptions transport;
  transport.server = credentials_.server;
  transport.proxy = credentials_.proxy;
  transport.tls = tls_settings_of(credentials_);
  // The library's time-outs are for one read each; ours for the whole comes first.
  transport.call_timeout_s = static_cast<int>(timeout_seconds_of(options_.call_timeout)) + 5;
  transport.stream_timeout_s =
      static_cast<int>(timeout_seconds_of(options_.watch_duration + options_.watch_grace)) + 5;
  transport_ = std::make_shared<CppRestTransport>(transport);
}

HttpKubeClient::~HttpKubeClient() = default;

aio::Task<> HttpKubeClient::stop() {
  stopping_.cancel();
  co_await gate_.close();
}

Result<std::uint64_t> HttpKubeClient::authorize(HttpCall& call, std::uint64_t rejected_serial) {
  std::string& token = credentials_.token;
  // Read for each call, since projected tokens rotate; a file that cannot be read leaves what was read last.
  if (!credentials_.token_file.empty()) {
    if (std::ifstream in(credentials_.token_file, std::ios::binary); in) {
      std::string text(std::istreambuf_iterator<char>(in), {});
      if (!text.empty() && text.size() <= kTokenBytesMax) token = std::move(text);
    }
    while (!token.empty() && std::isspace(static_cast<unsigned char>(token.back()))) token.pop_back();
  }
  ExecCredential current;
  if (credentials_.exec_credential) {
    TRY_ASSIGN(current, credentials_.exec_credential(rejected_serial));
    token = current.token;
    // A connection keeps the certificate of its handshake.
    if (current.client_certificate != credentials_.client_certificate) {
      credentials_.client_certificate = current.client_certificate;
      credentials_.client_key = current.client_key;
      transport_->drop_connections(tls_settings_of(credentials_));
    }
  }
  call.authorization = token.empty() ? "" : "Bearer " + token;
  return current.serial;
}

// After a server's restart all connections are dead; and it may be one of a new certificate authority.
void HttpKubeClient::reset_connections() {
  if (!credentials_.ca_file.empty()) {
    if (std::ifstream in(credentials_.ca_file, std::ios::binary); in) {
      const std::string text(std::istreambuf_iterator<char>(in), {});
      if (has_certificate(text)) credentials_.ca_pem = text;
    }
  }
  transport_->drop_connections(tls_settings_of(credentials_));
}

aio::Task<HttpReply> HttpKubeClient::send_once(HttpCall call) {
  aio::Completion<HttpReply> completion;
  auto cancel = transport_->send(call, nullptr, [completion, &reactor = reactor_](HttpReply reply) {
    reactor.post([completion, reply = std::move(reply)]() mutable { completion.set(std::move(reply)); });
  });
  auto is_late = std::make_shared<bool>(false);
  auto on_stop = stopping_.token().on_cancel([cancel] { cancel(); });
  const aio::TimerId deadline = reactor_.call_after(options_.call_timeout, [cancel, is_late] {
    *is_late = true;
    cancel();
  });
  HttpReply reply = co_await completion.wait();
  reactor_.cancel(deadline);
  on_stop.reset();
  if (*is_late && reply.status == 0) {
    reply.is_timed_out = true;
    reply.error = "timed out waiting for the response after " +
                  std::to_string(timeout_seconds_of(options_.call_timeout)) + " s";
  }
  ++requests_[{call.method, reply.status}];
  co_return reply;
}

base::Duration HttpKubeClient::retry_delay(const HttpReply& reply, int attempt) {
  base::Duration delay = aio::Backoff(base::milliseconds(100), kCallBackOffMax).after(attempt);
  delay = delay / 2 +
          base::Duration(static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(delay.count()))));
  if (reply.retry_after_s <= 0) return delay;
  return std::max<base::Duration>(
      delay, std::min<base::Duration>(base::seconds(reply.retry_after_s), kRetryAfterMax));
}

aio::Task<Result<HttpReply>> HttpKubeClient::send(HttpCall call) {
  std::uint64_t rejected_serial = 0;
  for (int attempt = 1;;) {
    if (call.method != "GET" && options_.may_write && !options_.may_write())
      co_return fail(Errc::kUnavailable, call.method + " " + call.target +
                                             ": not sent because this operator replica is not the leader");
    CO_TRY_ASSIGN(const std::uint64_t serial, authorize(call, rejected_serial));
    if (!gate_.enter()) co_return fail(Errc::kShuttingDown, "the Kubernetes client is stopped");
    HttpReply reply = co_await send_once(call);
    gate_.leave();
    if (stopping_.is_cancelled()) co_return fail(Errc::kCancelled, "the Kubernetes client is stopped");
    if (reply.status == 0) reset_connections();
    if (reply.status == 401 && serial != 0 && rejected_serial == 0) {
      rejected_serial = serial;
      continue;
    }
    if (!is_retriable(reply) || attempt >= options_.attempts_max) co_return reply;
    log.debug("Kubernetes API request failed, retrying: {}", to_error(call, reply).what());
    CO_TRY(co_await aio::sleep_for(reactor_, retry_delay(reply, attempt++), stopping_.token()));
  }
}

aio::Task<Result<Json>> HttpKubeClient::call_json(HttpCall call) {
  CO_TRY_ASSIGN(HttpReply reply, co_await send(call));
  if (reply.status < 200 || reply.status >= 300) co_return fail(to_error(call, reply));
  Json value = parse_reply(reply.body);
  if (value.is_discarded() || !value.is_object()) {
    co_return fail(Errc::kCorrupt, call.method + " " + call.target + ": the response is not a JSON object");
  }
  co_return value;
}

aio::Task<Result<std::string>> HttpKubeClient::read_log(std::string ns, std::string pod,
                                                        std::string container, int lines, bool is_previous) {
  HttpCall call = get_call(kPodKind, ns, pod);
  call.target += "/log?limitBytes=4194304&container=" + container + "&tailLines=" + std::to_string(lines) +
                 (is_previous ? "&previous=true" : "");
  CO_TRY_ASSIGN(HttpReply reply, co_await send(call));
  if (reply.status != 200) co_return fail(to_error(call, reply));
  co_return std::move(reply.body);
}

aio::Task<Result<Json>> HttpKubeClient::get(Kind kind, std::string ns, std::string name) {
  co_return co_await call_json(get_call(kind, ns, name));
}

aio::Task<Result<Json>> HttpKubeClient::list(Kind kind, Selection selection) {
  Json items = Json::array();
  CO_TRY_ASSIGN(std::string version,
                co_await list_pages(kind, std::move(selection), [&items](const Json& page, bool is_first) {
                  if (is_first) items = Json::array();
                  items.insert(items.end(), page.begin(), page.end());
                }));
  Json list;
  list["metadata"]["resourceVersion"] = std::move(version);
  list["items"] = std::move(items);
  co_return list;
}

aio::Task<Result<std::string>> HttpKubeClient::list_pages(Kind kind, Selection selection,
                                                          PageCallback callback) {
  const auto page_items = selection.page_items > 0 ? selection.page_items : options_.page_items;
  std::string next;
  bool is_restarted = false;
  for (;;) {
    auto page = co_await call_json(list_call(kind, selection, page_items, next));
    // The version that the pages are of may expire between two of them.
    if (!page && page.error().code() == Errc::kOutOfRange && !next.empty() && !is_restarted) {
      is_restarted = true;
      next.clear();
      continue;
    }
    if (!page) co_return fail(page.error());
    std::string following = text_at(*page, "/metadata/continue");
    if (!following.empty() && following == next)
      co_return fail(Errc::kCorrupt,
                     kind.path(selection.ns) + ": the API server returned the same continue token twice");
    Json items = Json::array();
    if (page->contains("items") && (*page)["items"].is_array()) items = std::move((*page)["items"]);
    // A server leaves them out of the items of its own kinds; an object got by itself or watched has them.
    for (Json& item : items) {
      if (!item.is_object()) continue;
      item.emplace("apiVersion", kind.api_version());
      item.emplace("kind", kind.kind);
    }
    callback(items, next.empty());
    if (following.empty()) co_return text_at(*page, "/metadata/resourceVersion");
    next = std::move(following);
  }
}

aio::Task<Result<>> HttpKubeClient::watch(Kind kind, Selection selection, std::string resource_version,
                                          WatchCallback callback, aio::CancelToken cancel) {
  HttpCall call = watch_call(kind, selection, resource_version, timeout_seconds_of(options_.watch_duration));
  CO_TRY_ASSIGN(const std::uint64_t serial, authorize(call));
  if (!gate_.enter()) co_return fail(Errc::kShuttingDown, "the Kubernetes client is stopped");
  auto lines = std::make_shared<WatchLines>(std::move(callback));
  aio::Completion<HttpReply> completion;
  auto stop = transport_->send(
      call,
      [lines, &reactor = reactor_](std::string chunk) {
        reactor.post([lines, chunk = std::move(chunk)] { lines->feed(chunk); });
      },
      [completion, &reactor = reactor_](HttpReply reply) {
        reactor.post([completion, reply = std::move(reply)]() mutable { completion.set(std::move(reply)); });
      });
  auto on_cancel = cancel.on_cancel([stop] { stop(); });
  auto on_stop = stopping_.token().on_cancel([stop] { stop(); });
  const aio::TimerId silence =
      reactor_.call_after(options_.watch_duration + options_.watch_grace, [stop] { stop(); });
  const HttpReply reply = co_await completion.wait();
  reactor_.cancel(silence);
  on_cancel.reset();
  on_stop.reset();
  gate_.leave();
  ++requests_[{"WATCH", reply.status}];
  if (cancel.is_cancelled() || stopping_.is_cancelled())
    co_return fail(Errc::kCancelled, "the watch was cancelled");
  if (lines->error()) co_return fail(*lines->error());
  if (reply.status == 0) {
    reset_connections();
    // A cut stream that carried events ended as streams do; one that did not is worth a back-off.
    if (lines->has_events()) co_return Result<>();
    co_return fail(to_error(call, reply));
  }
  if (reply.status == 200) co_return Result<>();
  // The caller starts a new watch, which then has a new credential.
  if (reply.status == 401 && serial != 0) CO_TRY(authorize(call, serial));
  if (reply.retry_after_s > 0) {
    CO_TRY(co_await aio::sleep_for(
        reactor_, std::min<base::Duration>(base::seconds(reply.retry_after_s), kRetryAfterMax), cancel));
  }
  co_return fail(to_error(call, reply));
}

aio::Task<Result<Json>> HttpKubeClient::create(Kind kind, Json object) {
  co_return co_await call_json(create_call(kind, object));
}

aio::Task<Result<Json>> HttpKubeClient::apply(Kind kind, Json object, ApplyOptions options) {
  co_return co_await call_json(apply_call(kind, object, options));
}

aio::Task<Result<Json>> HttpKubeClient::merge_patch(Kind kind, std::string ns, std::string name, Json patch,
                                                    std::string subresource) {
  co_return co_await call_json(merge_patch_call(kind, ns, name, patch, subresource));
}

aio::Task<Result<Json>> HttpKubeClient::dry_run_patch(Kind kind, std::string ns, std::string name, Json patch,
                                                      std::string subresource) {
  HttpCall call = merge_patch_call(kind, ns, name, patch, subresource);
  call.target += "&dryRun=All";
  co_return co_await call_json(std::move(call));
}

aio::Task<Result<>> HttpKubeClient::remove(Kind kind, std::string ns, std::string name,
                                           DeleteOptions options) {
  auto done = co_await call_json(remove_call(kind, ns, name, options));
  if (!done && done.error().code() != Errc::kNotFound) co_return fail(done.error());
  co_return Result<>();
}

}  // namespace penstock::kube
