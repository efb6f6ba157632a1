// Predicts from a connection's earlier requests whether its next one will hold request memory for long.
//
// Threads: the connection's reactor.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/clock.h"

namespace penstock::net {

// Each may use half as much of the reserve as the one before it (request_memory.h).
enum class Speed : std::uint8_t { kFast, kUnknown, kSlow };

class SenderSpeed {
 public:
  // Records the time from a request's admission to its last byte. One sample does not decide: the broker may
  // have stalled, or the request may have arrived in the socket's buffer while it waited.
  void record(std::size_t bytes, base::Duration time) {
    average_ = average_ ? (3 * *average_ + time) / 4 : time;
    if (time <= kFastMax) known_bytes_max_ = std::max(known_bytes_max_, 2 * bytes);
  }

  Speed of_request(std::size_t bytes) const {
    if (average_ > kFastMax) return Speed::kSlow;
    return bytes <= known_bytes_max_ ? Speed::kFast : Speed::kUnknown;
  }

 private:
  static constexpr base::Duration kFastMax = base::milliseconds(500);

  std::optional<base::Duration> average_;
  std::size_t known_bytes_max_ = 64 << 10;  // This much arrives in kFastMax at 1 Mbit/s.
};

}  // namespace penstock::net
