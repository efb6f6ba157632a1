// Converts the error code of a response into an error.
//
// Threads: a pure function.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "kafka/client/errors.h"

namespace penstock::consumer {

inline constexpr const char* kGroupDenialAdvice =
    "Use --group GROUP with a group that this user's ACLs allow, or grant the user Read on the group.";

// The code is kUnavailable if the request can be retried, also for a topic that does not exist yet.
inline base::Error broker_error(std::int16_t wire_code, const std::optional<std::string>& message = {}) {
  const auto code = static_cast<kafka::ErrorCode>(wire_code);
  base::Error error = kafka::response_error(code, message);
  if (kafka::is_retriable(code)) return {base::Errc::kUnavailable, error.what()};
  if (code != kafka::ErrorCode::kGroupAuthorizationFailed) return error;
  return {error.code(), error.what() + "\n" + kGroupDenialAdvice};
}

}  // namespace penstock::consumer
