// Converts the error code of a response to an error. All clients share this one table.
//
//   kPermissionDenied  An ACL is missing.
//   kNotFound          The topic, partition, group or other resource does not exist.
//   kAlreadyExists     The topic exists.
//   kInvalidArgument   The broker rejects a name, a number or a config.
//   kOutOfRange        An offset is outside the log, or a replication factor exceeds the number of brokers.
//   kLimitExceeded     A quota is exceeded.
//   kUnsupported       The feature is missing or disabled.
//   kUnavailable       Any other error that a client may retry.
//   kConflict          Any other error.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "kafka/error_codes.h"

namespace penstock::kafka {

// The text is the broker's message, or else a description of the code.
base::Error response_error(ErrorCode code, const std::optional<std::string>& message = {});
base::Error response_error(std::int16_t code, const std::optional<std::string>& message = {});
// Succeeds if the code is 0.
base::Result<> check_error_code(std::int16_t code, const std::optional<std::string>& message = {});

// Returns the kCorrupt error of a response that lacks a result that was requested.
base::Error missing_result(std::string_view api, std::string_view what = "the requested resource");

}  // namespace penstock::kafka
