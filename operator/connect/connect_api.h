// The REST API of Kafka Connect workers. The real one is HttpConnectApi, and tests have a fake.
//
// Threads: It belongs to one reactor.
// Source: https://kafka.apache.org/documentation/#connect_rest
#pragma once

#include <cstdint>
#include <string>

#include "base/aio/task.h"
#include "base/error.h"

namespace penstock::reconcile {

inline constexpr int kConnectRestPort = 8083;
inline constexpr const char* kConnectHealthPath = "/health";

struct ConnectRequest {
  std::string method = "GET";
  std::string target;
  std::string body{};
};

struct ConnectResponse {
  int status = 0;
  std::string body{};
  std::int64_t elapsed_ms = 0;
};

class ConnectApi {
 public:
  virtual ~ConnectApi() = default;
  // Returns the response whatever its status is. A request that fails may still take effect.
  // ERRORS: kUnavailable, kTimedOut, and kCorrupt for a response that is invalid or too large.
  virtual aio::Task<base::Result<ConnectResponse>> call(std::string host, ConnectRequest request) = 0;
};

}  // namespace penstock::reconcile
