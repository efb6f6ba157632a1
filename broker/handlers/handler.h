// What an API handler is. One file per API, named after it: broker/handlers/records/list_offsets.cc defines
//
//   extern const Handler list_offsets_handler =
//       make_handler<ListOffsetsRequest, ListOffsetsResponse, handle_list_offsets>();
//
// with `aio::Task<ListOffsetsResponse> handle_list_offsets(RequestContext&, ListOffsetsRequest)`. CMake finds
// the file by its name and puts the handler into the table (handler_table.h); ApiVersions is computed from
// it. An API that differs between the listeners of brokers and of controllers has a second file,
// controller_NAME.cc.
//
// Threads: a handler runs on the reactor of its connection (context.reactor) and reaches state of other
// reactors only by aio::call_on / run_on. Lifetime: the RequestContext lives until the handler's Task has
// ended.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory_budget.h"
#include "kafka/api_keys.h"
#include "kafka/client_software.h"
#include "kafka/codec.h"
#include "kafka/records_ref.h"
#include "kafka/traffic_zone.h"

namespace penstock::traffic {
struct ClientPlace;
class Tally;
}  // namespace penstock::traffic

namespace penstock::handlers {

// Which listeners serve an API.
enum class ListenerKind : std::uint8_t { kBroker = 1, kController = 2, kBoth = 3 };

class RequestTrace;
class TopicTally;
struct Services;  // What handlers work with: broker/handlers/services.h.

// Who sent a request, over which connection.
struct RequestContext {
  kafka::ApiKey api_key{};
  std::int16_t api_version = 0;
  std::optional<std::string> client_id;
  std::string client_host;  // The peer's address, without port: "127.0.0.1".
  std::string principal = "User:ANONYMOUS";
  std::string listener_name;  // The listener that took the connection: "PLAINTEXT".
  aio::Reactor& reactor;
  Services& services;
  // Cancelled when the connection closes; waiting handlers give up on it. If a callback on it outlives the
  // request, RequestRouter must pin the connection to its reactor.
  aio::CancelToken disconnected;
  // Keeps the request's bytes alive: hold it as long as a span of the request is held, and no longer. It is a
  // whole receive buffer, and what a waiting request waits for may find no memory to be read into.
  std::shared_ptr<const void> frame;
  std::int32_t fetch_bytes_max = INT32_MAX;  // What its quota leaves a consumer; 0: it is to wait.
  bool is_of_follower = false;               // Set by Fetch: no client's quota counts it.
  bool is_from_envelope = false;
  // ApiVersions sets this, and it is kept for the connection's later requests.
  kafka::ClientSoftware software = kafka::ClientSoftware::kOther;
  base::MonoTime* refresh_prompted_at = nullptr;          // It belongs to the connection. See RefreshPrompts.
  std::optional<base::MonoTime>* spared_until = nullptr;  // See net::Session.
  TopicTally* tally = nullptr;                            // Of this reactor; null: nothing is counted.
  RequestTrace* trace = nullptr;                          // Null unless the request log may want it.
  // Set by Produce and Fetch if one reactor owns all their partitions. The connection may move there.
  std::optional<std::size_t> partition_lane{};
  bool is_timed = false;  // A request_percentage quota counts the work that is done before the first wait.
  std::shared_ptr<void>* implicit_session = nullptr;  // See net::Session.
  base::MemoryCharge* reserved = nullptr;             // See net::Frame. A LongPoll takes it over.
  traffic::Tally* traffic = nullptr;      // It is that of this reactor. If it is null, nothing is counted.
  traffic::ClientPlace* place = nullptr;  // It belongs to the connection, and may be null.
  // The zone follows from the address, unless Fetch knows the rack. Fetch also sets the follower.
  kafka::TrafficZone zone = kafka::TrafficZone::kUnknown;
  std::int32_t follower_id = -1;
  bool is_use_of_topics = true;  // It is false for the brokers' own jobs.
};

// The encoded response body, ready to be framed.
struct Reply {
  base::Bytes bytes;  // Body only; the connection adds size and header.
  std::vector<kafka::RecordsPiece>
      pieces;               // Record data to be sent in between; positions are within `bytes`.
  bool is_silent = false;   // Produce with acks=0: nothing is sent.
  bool must_close = false;  // The connection is closed in place of an answer.
  bool is_last = false;     // See net::Response::is_last.

  std::size_t size() const {
    std::size_t sum = bytes.size();
    for (const kafka::RecordsPiece& piece : pieces) sum += piece.records.size();
    return sum;
  }
};

inline Reply silent_reply() {
  return Reply{.bytes = {}, .pieces = {}, .is_silent = true, .must_close = false};
}
inline Reply closing_reply() {
  return Reply{.bytes = {}, .pieces = {}, .is_silent = false, .must_close = true};
}

struct Handler {
  kafka::ApiKey key{};
  std::int16_t lowest_version = 0;
  std::int16_t highest_version = -1;
  // Pipelined requests of one connection run side by side and are answered in order; others run alone.
  bool is_pipelined = false;
  // The body is decoded from `body`, which borrows from context.frame. A malformed body closes the
  // connection.
  aio::Task<Reply> (*handle)(RequestContext& context, base::ByteSpan body) = nullptr;
  ListenerKind listeners = ListenerKind::kBroker;

  bool is_on(ListenerKind kind) const {
    return (static_cast<unsigned>(listeners) & static_cast<unsigned>(kind)) != 0;
  }
};

constexpr Handler on_both_listeners(Handler handler) {
  handler.listeners = ListenerKind::kBoth;
  return handler;
}
constexpr Handler pipelined(Handler handler) {
  handler.is_pipelined = true;
  return handler;
}
constexpr Handler on_controller_listener(Handler handler) {
  handler.listeners = ListenerKind::kController;
  return handler;
}

// Encodes a response for the request's version; a response that cannot be encoded is our mistake and closes
// the connection after a log line.
Reply encode_reply(const RequestContext& context, base::Result<> encoded, base::Bytes bytes,
                   std::vector<kafka::RecordsPiece> pieces);
// Logs why a body could not be decoded, at most one line a second per reactor, and closes.
Reply malformed_reply(const RequestContext& context, const base::Error& error);
// Counts memory that a handler holds against the response memory of its API.
base::MemoryCharge charge_memory(const RequestContext& context, std::size_t bytes);
bool is_memory_short(const RequestContext& context);

template <typename Response>
Reply reply_with(const RequestContext& context, const Response& response) {
  base::ByteWriter writer;
  std::vector<kafka::RecordsPiece> pieces;
  auto encoded = kafka::encode(response, context.api_version, writer, &pieces);
  return encode_reply(context, std::move(encoded), writer.take(), std::move(pieces));
}

namespace internal {

template <typename Request, typename Response, auto handle>
aio::Task<Reply> decode_and_handle(RequestContext& context, base::ByteSpan body) {
  base::ByteReader reader(body);
  auto request = kafka::decode<Request>(reader, context.api_version, context.frame);
  if (!request) co_return malformed_reply(context, request.error());
  // A message has strings of its own, and records bring their owner along.
  context.frame.reset();
  Response response = co_await handle(context, std::move(*request));
  co_return reply_with(context, response);
}

}  // namespace internal

// For handlers that answer with a response message. One that must also be silent or close the connection
// (Produce) fills Handler::handle itself.
template <typename Request, typename Response, auto handle>
constexpr Handler make_handler(std::int16_t lowest_version = Request::kLowestVersion,
                               std::int16_t highest_version = Request::kHighestVersion) {
  return Handler{Request::kApiKey, lowest_version, highest_version, false,
                 &internal::decode_and_handle<Request, Response, handle>};
}

}  // namespace penstock::handlers
