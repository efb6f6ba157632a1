// Estimates the memory that a request needs from its decoding until its response is encoded, and rejects a
// request that has too many entries or strings. docs/operations/limits.md states the limits.
//
// Threads: any.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "base/bytes.h"
#include "base/error.h"
#include "kafka/api_keys.h"

namespace penstock::server {

class RequestCosts {
 public:
  RequestCosts();

  // `frame` starts with the request header. The limit on entries grows with `response_bytes_max`, which is
  // the limit of the memory that the request reserves. Returns 0 for an unknown API or version.
  // ERRORS: kLimitExceeded.
  base::Result<std::size_t> estimate(base::ByteSpan frame, std::size_t response_bytes_max) const;
  // The size of a list does not show in its request, so such requests expect the size of recent responses.
  void note_response(kafka::ApiKey key, std::size_t encoded_bytes);

 private:
  std::array<std::atomic<std::size_t>, UINT8_MAX + 1> recent_response_bytes_{};  // The index is the API key.
};

}  // namespace penstock::server
