// What a connection hands its requests to. Implemented by broker/server, which knows the handlers.
//
// Threads: called on the connection's reactor.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/bytes.h"
#include "broker/net/frame_buffer.h"
#include "broker/net/session.h"

namespace penstock::net {

// A part of a response: bytes that are owned, bytes that are borrowed with their owner, or a range of a file.
struct OutPart {
  base::Bytes bytes;
  base::ByteSpan borrowed;
  int descriptor = -1;
  std::int64_t position = 0;
  std::size_t length = 0;  // Of the file range.
  std::shared_ptr<const void> owner;
};

struct Response {
  std::vector<OutPart> parts;  // Whole frame, with its size and header; empty: nothing is sent.
  bool must_close = false;
  base::Duration throttle{};  // It is sent at once; then no request is started for so long (KIP-219).
  std::optional<std::uint8_t> kind{};  // Under which its times are counted (request_tally.h), unless its API.
  // For a request about partitions, the lane that owns all of them, if one does. See lane_affinity.h.
  std::optional<std::size_t> partition_lane{};
  // No later request is started, and the connection ends once the client has read this and all earlier
  // responses. The client can therefore retry the others without duplicates. REQUIRES: the handler returned
  // it without suspending.
  bool is_last = false;
  // With must_close, the connection ends with a reset, which every client treats as a retriable failure.
  bool must_reset = false;
};

class RequestSink {
 public:
  virtual ~RequestSink() = default;

  // Once, when the first bytes have come. `certificate` is Channel::peer_name(). An error ends the
  // connection.
  virtual base::Result<> greet(Session& /*session*/, const std::string& /*certificate*/) { return {}; }
  // Returns whether the SASL credentials of the session have been revoked since it authenticated.
  virtual bool is_revoked(const Session& /*session*/) const { return false; }
  // Whether the request may run beside others of its connection. Reads no more than the frame's first bytes.
  virtual bool is_pipelined(base::ByteSpan frame) const = 0;
  // Whether another node of the cluster sends it, by what it says of itself.
  virtual bool is_of_node(base::ByteSpan /*frame*/) const { return false; }
  // Returns the memory that handle() may need for the request. An error ends the connection.
  virtual base::Result<std::size_t> memory_to_reserve(base::ByteSpan /*frame*/) const { return 0; }

  // `session` and `reactor` live as long as the task. The response waits its turn on the connection.
  virtual aio::Task<Response> handle(Session& session, aio::Reactor& reactor, aio::CancelToken disconnected,
                                     Frame frame) = 0;
};

}  // namespace penstock::net
