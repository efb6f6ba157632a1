// Finds out whether the send buffer of a distant source limits a mirror that is behind. Kafka sets that
// buffer to socket.send.buffer.bytes, and further connections do not help a single partition.
//
// Threads: the reactor of the mirrors. Lifetime: the arguments outlive it.
// Bounds: It makes four requests every five minutes, and none while the mirror is not behind.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/mirror/mirror_context.h"
#include "broker/mirror/source_client.h"

namespace penstock::mirror {

struct SendBufferLimit {
  std::int64_t bytes_per_second = 0;
  std::string warning;
};

// `buffer_bytes` is absent if the source does not let the mirror read it. It returns nothing if one
// connection is fast enough, or if the mirror's own rate limit is lower.
std::optional<SendBufferLimit> send_buffer_limit(std::optional<std::int64_t> buffer_bytes,
                                                 base::Duration round_trip, std::int64_t rate_limit);

class SendBufferCheck {
 public:
  SendBufferCheck(const MirrorContext& context, SourceClient& source) : context_(context), source_(source) {}

  aio::Task<> check();
  std::optional<SendBufferLimit> limit() const { return is_behind_ ? limit_ : std::nullopt; }

 private:
  aio::Task<base::Result<>> measure();

  const MirrorContext& context_;
  SourceClient& source_;
  bool is_behind_ = false;
  base::MonoTime next_at_ = base::MonoTime::min();
  std::optional<SendBufferLimit> limit_;
};

}  // namespace penstock::mirror
