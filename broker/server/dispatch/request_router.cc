#include "broker/server/dispatch/request_router.h"

#include <utility>

#include <fmt/format.h>

#include "base/metrics.h"
#include "broker/handlers/access.h"
#include "broker/handlers/audit/audited_apis.h"
#include "broker/handlers/backup_guards.h"
#include "broker/handlers/handler_table.h"
#include "broker/handlers/records/fetch_zone.h"
#include "broker/handlers/request_log.h"
#include "broker/metadata/image_source.h"
#include "broker/net/request_tally.h"
#include "broker/server/dispatch/throttle.h"
#include "broker/server/env/logger.h"
#include "broker/traffic/tally.h"
#include "kafka/error_codes.h"
#include "kafka/messages/api_versions_response.h"
#include "kafka/messages/request_header.h"
#include "kafka/messages/response_header.h"

namespace penstock::server {

namespace {

base::Counter requests_refused("penstock_requests_refused_total",
                               "Requests that the broker rejected by closing the connection, for example for "
                               "an unsupported API or version.");
constexpr std::size_t kKeyAndVersionBytes = 4;
// A request of this size names thousands of things, unless it brings records.
constexpr std::size_t kLongRequestBytes = 128 << 10;
// Copying a response of this size behind its header is cheaper than writing two parts.
constexpr std::size_t kCopiedResponseBytesMax = 2 << 10;
// The encoder needs this much room in a writer, or it reallocates.
constexpr std::size_t kHeadRoomBytes = 320;

net::OutPart part_of(base::Bytes bytes) {
  net::OutPart part;
  part.bytes = std::move(bytes);
  return part;
}

net::OutPart part_of(const kafka::RecordsRef& records) {
  net::OutPart part;
  part.owner = records.owner;
  if (records.is_file()) {
    part.descriptor = records.descriptor;
    part.position = records.position;
    part.length = static_cast<std::size_t>(records.length);
  } else {
    part.borrowed = records.bytes;
  }
  return part;
}

// KIP-511: a client that is newer than we are learns what we have, in the form that every client reads.
net::Response answer_unknown_api_versions(std::int32_t correlation_id, const handlers::Handler& handler) {
  kafka::ApiVersionsResponse body;
  body.error_code = kafka::to_wire(kafka::ErrorCode::kUnsupportedVersion);
  body.api_keys.push_back({.api_key = static_cast<std::int16_t>(kafka::ApiKey::kApiVersions),
                           .min_version = handler.lowest_version,
                           .max_version = handler.highest_version});
  base::ByteWriter writer;
  (void)kafka::encode(body, 0, writer);
  handlers::Reply reply;
  reply.bytes = writer.take();
  return framed(kafka::ApiKey::kApiVersions, 0, correlation_id, std::move(reply));
}

net::Response closing(bool must_reset = false) {
  return net::Response{.parts = {}, .must_close = true, .must_reset = must_reset};
}

bool is_node_client_id(const std::optional<std::string>& client_id, handlers::ListenerKind listener) {
  if (!client_id) return false;
  std::string_view name = *client_id;
  for (const std::string_view kind : {"broker-", "raft-client-"}) {
    if (name.starts_with(kind)) name.remove_prefix(kind.size());
  }
  // A broker uses its bare ID only towards controllers. On other listeners, that is a client's choice.
  if (name == *client_id && listener == handlers::ListenerKind::kBroker) return false;
  return !name.empty() && name.front() >= '0' && name.front() <= '9';
}

// A broker has already audited the requests that it forwards to the controller, with the client's principal.
aio::Task<handlers::Reply> call_handler(const handlers::Handler& handler, handlers::RequestContext& context,
                                        base::ByteSpan body) {
  constexpr auto kController = handlers::ListenerKind::kController;
  const bool is_forwarded = context.services.listener_kind == kController &&
                            is_node_client_id(context.client_id, kController) &&
                            handlers::has_cluster_right(context, security::Operation::kClusterAction);
  return is_forwarded ? handler.handle(context, body) : handlers::handle_and_audit(handler, context, body);
}

// Other nodes must be able to reconnect, and the doctor must be able to inspect the broker.
bool is_served_while_isolated(const net::Session& session, kafka::ApiKey key,
                              const std::optional<std::string>& client_id) {
  if (is_node_client_id(client_id, handlers::ListenerKind::kBroker)) return true;
  return session.software == kafka::ClientSoftware::kPenstock && key != kafka::ApiKey::kProduce &&
         key != kafka::ApiKey::kFetch && key != kafka::ApiKey::kShareFetch &&
         key != kafka::ApiKey::kListOffsets;
}

// Backups and the measurement of lag read topics that no application uses any more.
bool is_own_job(const handlers::RequestContext& context) {
  return context.software == kafka::ClientSoftware::kPenstock &&
         (is_node_client_id(context.client_id, context.services.listener_kind) ||
          context.client_id == "penstock-operator" || context.client_id == "penstock-doctor");
}

void locate_client(handlers::RequestContext& context, net::Session& session) {
  const handlers::Services& services = context.services;
  if (services.client_zones == nullptr) return;
  if (!session.place) session.place = std::make_shared<traffic::ClientPlace>();
  context.place = static_cast<traffic::ClientPlace*>(session.place.get());
  services.client_zones->locate(session.peer_host, *context.place);
  if (context.place->zone.empty()) return;
  const metadata::ImagePtr image = services.images->current();
  context.zone = kafka::traffic_zone_of(handlers::rack_of(*image, services.node_id), context.place->zone);
}

void count_request_traffic(const handlers::RequestContext& context, std::size_t request_bytes,
                           const handlers::Reply& reply) {
  if (context.traffic == nullptr) return;
  const std::size_t response_bytes = reply.size();
  const auto counts = traffic::Counts::of_request(request_bytes, response_bytes, context.zone);
  if (context.is_of_follower && context.follower_id >= 0)
    return context.traffic->count_follower({context.follower_id, context.zone}, counts);
  const std::string_view client_id = context.client_id ? std::string_view(*context.client_id) : "";
  context.traffic->count_client(context.principal, client_id, context.zone, counts);
}

// Tells the handler where to count. What it returns is to be held until the request has ended.
std::unique_ptr<handlers::RequestTrace> observe(handlers::RequestContext& context, net::Session& session) {
  const handlers::Services& services = context.services;
  locate_client(context, session);
  if (!services.traffic_tallies.empty()) context.traffic = services.traffic_tallies[session.lane];
  context.is_use_of_topics = !is_own_job(context);
  if (!services.tallies.empty()) context.tally = services.tallies[session.lane];
  auto trace = services.request_log == nullptr ? nullptr : services.request_log->begin(context);
  context.trace = trace.get();
  return trace;
}

// Nodes wait in their fetches all the time, which says nothing of what consumers see.
std::optional<std::uint8_t> request_kind_of(const handlers::RequestContext& context) {
  if (context.api_key != kafka::ApiKey::kFetch) return std::nullopt;
  if (context.services.listener_kind == handlers::ListenerKind::kController)
    return net::RequestTally::kMetadataFetch;
  return context.is_of_follower ? std::optional(net::RequestTally::kFollowerFetch) : std::nullopt;
}

}  // namespace

std::int16_t key_of(base::ByteSpan frame) {
  return frame.size() < kKeyAndVersionBytes ? std::int16_t{-1} : base::load_be<std::int16_t>(frame.data());
}

net::Response framed(kafka::ApiKey key, std::int16_t version, std::int32_t correlation_id,
                     handlers::Reply reply) {
  const std::size_t size = reply.size();
  base::ByteWriter head;
  head.reserve(kHeadRoomBytes);
  head.write_int32(0);
  kafka::ResponseHeader header;
  header.correlation_id = correlation_id;
  // Cannot fail: the header has one field that is in every version.
  (void)kafka::encode(header, kafka::response_header_version(key, version), head);
  head.patch_int32(0, static_cast<std::int32_t>(head.size() - 4 + size));

  net::Response response{.is_last = reply.is_last};
  if (reply.pieces.empty() && reply.bytes.size() > kCopiedResponseBytesMax) {
    response.parts.push_back(part_of(head.take()));
    response.parts.push_back(part_of(std::move(reply.bytes)));
    return response;
  }
  std::size_t done = 0;
  for (const kafka::RecordsPiece& piece : reply.pieces) {
    head.write_bytes(base::ByteSpan(reply.bytes).subspan(done, piece.position - done));
    done = piece.position;
    if (piece.records.size() == 0) continue;
    if (head.size() > 0) response.parts.push_back(part_of(head.take()));
    head = {};
    response.parts.push_back(part_of(piece.records));
  }
  head.write_bytes(base::ByteSpan(reply.bytes).subspan(done));
  if (head.size() > 0) response.parts.push_back(part_of(head.take()));
  return response;
}

bool RequestRouter::is_pipelined(base::ByteSpan frame) const {
  const handlers::Handler* handler = handlers::find_handler(key_of(frame), services_.listener_kind);
  return handler != nullptr && handler->is_pipelined;
}

// Nodes say so by their client id: ours and Kafka's followers, whom a controller is asked by, and voters.
bool RequestRouter::is_of_node(base::ByteSpan frame) const {
  const handlers::Handler* handler = handlers::find_handler(key_of(frame), services_.listener_kind);
  if (handler == nullptr) return false;
  const auto version = base::load_be<std::int16_t>(frame.data() + 2);
  base::ByteReader reader(frame);
  const auto header =
      kafka::decode<kafka::RequestHeader>(reader, kafka::request_header_version(handler->key, version));
  return header && is_node_client_id(header->client_id, services_.listener_kind);
}

base::Result<std::size_t> RequestRouter::memory_to_reserve(base::ByteSpan frame) const {
  auto bytes = costs_.estimate(frame, services_.memory != nullptr ? services_.memory->bytes_max() : 0);
  if (!bytes) requests_refused.add();
  return bytes;
}

std::string_view RequestRouter::why_refused(const net::Session& session, kafka::ApiKey key,
                                            const std::optional<std::string>& client_id) {
  if (key == kafka::ApiKey::kWriteTxnMarkers && client_id &&
      !marker_senders_.admit(
          {.principal = session.principal, .host = session.peer_host, .client_id = *client_id}, session.id))
    return "the transaction coordinator now uses a newer connection";
  if (handlers::is_restoring(services_) && handlers::waits_for_restore(key, client_id))
    return "the restore has not completed";
  // ApiVersions is checked after its handler has identified the client.
  if (is_isolated(session) && key != kafka::ApiKey::kApiVersions &&
      !is_served_while_isolated(session, key, client_id))
    return "this broker is isolated";
  return {};
}

aio::Task<net::Response> RequestRouter::handle(net::Session& session, aio::Reactor& reactor,
                                               aio::CancelToken disconnected, net::Frame frame) {
  const std::int16_t key = key_of(frame.bytes);
  const handlers::Handler* handler = handlers::find_handler(key, services_.listener_kind);
  if (handler == nullptr || frame.bytes.size() < kKeyAndVersionBytes + sizeof(std::int32_t)) {
    requests_refused.add();
    log.debug("Closing connection {} from {}: API key {} is not supported on this listener", session.id,
              session.peer_host, key);
    co_return closing();
  }
  const auto version = base::load_be<std::int16_t>(frame.bytes.data() + 2);
  if (version < handler->lowest_version || version > handler->highest_version) {
    if (handler->key == kafka::ApiKey::kApiVersions) {
      co_return answer_unknown_api_versions(base::load_be<std::int32_t>(frame.bytes.data() + 4), *handler);
    }
    requests_refused.add();
    log.debug("Closing connection {} from {}: {} version {} is not supported", session.id, session.peer_host,
              kafka::api_name(handler->key), version);
    co_return closing();
  }
  base::ByteReader reader(frame.bytes);
  auto header =
      kafka::decode<kafka::RequestHeader>(reader, kafka::request_header_version(handler->key, version));
  if (!header) {
    requests_refused.add();
    co_return closing();
  }
  if (const std::string_view why = why_refused(session, handler->key, header->client_id); !why.empty()) {
    requests_refused.add();
    log.debug("Closing connection {} from {} on a {} request: {}", session.id, session.peer_host,
              kafka::api_name(handler->key), why);
    co_return closing(is_isolated(session));
  }
  handlers::RequestContext context{.api_key = handler->key,
                                   .api_version = version,
                                   .client_id = std::move(header->client_id),
                                   .client_host = session.peer_host,
                                   .principal = session.principal,
                                   .listener_name = session.listener_name,
                                   .reactor = reactor,
                                   .services = services_,
                                   .disconnected = std::move(disconnected),
                                   .frame = std::move(frame.owner),
                                   .software = session.software,
                                   .refresh_prompted_at = &session.refresh_prompted_at,
                                   .spared_until = &session.spared_until,
                                   .is_timed = session.busy.has_value(),
                                   .implicit_session = &session.implicit_session,
                                   .reserved = &frame.reserved};
  if (handler->is_on(handlers::ListenerKind::kController) &&
      frame.bytes.size() > kControllerRequestBytesMax) {
    requests_refused.add();
    (void)handlers::malformed_reply(
        context,
        base::Error(base::Errc::kLimitExceeded,
                    fmt::format("the request has {} bytes, but the limit for controller requests is {}",
                                frame.bytes.size(), kControllerRequestBytesMax)));
    co_return closing();
  }
  if (frame.bytes.size() > kLongRequestBytes && handler->key != kafka::ApiKey::kProduce) {
    co_await long_requests_.wait(reactor);
    if (context.disconnected.is_cancelled()) co_return closing();
  }
  const bool has_quotas = quotas_ != nullptr && quotas_->has_any();
  if (has_quotas) limit_fetch(*quotas_, context);
  // A share session closes with its connection, by a callback that belongs to this reactor.
  if (handler->key == kafka::ApiKey::kShareFetch) session.is_pinned = true;
  const auto trace = observe(context, session);
  handlers::Reply reply = co_await call_handler(*handler, context, reader.rest());
  costs_.note_response(handler->key, reply.bytes.size());
  count_request_traffic(context, frame.bytes.size(), reply);
  if (trace) services_.request_log->end(context, header->correlation_id, frame.bytes.size(), reply);
  if (handler->key == kafka::ApiKey::kApiVersions) {
    session.software = context.software;
    session.refresh_prompted_at = reactor.now();
    reply.must_close |=
        is_isolated(session) && !is_served_while_isolated(session, handler->key, context.client_id);
  }
  if (!has_quotas) session.busy.reset();
  const auto wait =
      has_quotas ? throttle(*quotas_, session, context, frame.bytes.size(), reply) : base::Duration{};
  if (reply.must_close) requests_refused.add();
  if (reply.must_close) co_return closing(is_isolated(session));
  if (reply.is_silent) co_return net::Response{.throttle = wait, .partition_lane = context.partition_lane};
  net::Response response = framed(handler->key, version, header->correlation_id, std::move(reply));
  response.throttle = wait;
  response.kind = request_kind_of(context);
  response.partition_lane = context.partition_lane;
  co_return response;
}

}  // namespace penstock::server
