#include "kafka/client/errors.h"

#include <fmt/format.h>

namespace penstock::kafka {
namespace {

base::Errc kind_of(ErrorCode code) {
  using enum ErrorCode;
  switch (code) {
    case kTopicAuthorizationFailed:
    case kGroupAuthorizationFailed:
    case kClusterAuthorizationFailed:
    case kTransactionalIdAuthorizationFailed:
      return base::Errc::kPermissionDenied;
    case kUnknownTopicOrPartition:
    case kUnknownTopicId:
    case kGroupIdNotFound:
    case kTransactionalIdNotFound:
    case kResourceNotFound:
      return base::Errc::kNotFound;
    case kTopicAlreadyExists:
      return base::Errc::kAlreadyExists;
    case kInvalidTopicException:
    case kInvalidPartitions:
    case kInvalidConfig:
    case kInvalidRequest:
    case kPolicyViolation:
    case kDuplicateResource:
    case kUnacceptableCredential:
    case kUnsupportedSaslMechanism:
      return base::Errc::kInvalidArgument;
    case kUnknownServerError:
      return base::Errc::kInternal;
    case kOffsetOutOfRange:
    case kInvalidReplicationFactor:
      return base::Errc::kOutOfRange;
    case kThrottlingQuotaExceeded:
      return base::Errc::kLimitExceeded;
    case kUnsupportedVersion:
    case kSecurityDisabled:
    case kTopicDeletionDisabled:
      return base::Errc::kUnsupported;
    default:
      return is_retriable(code) ? base::Errc::kUnavailable : base::Errc::kConflict;
  }
}

}  // namespace

base::Error response_error(ErrorCode code, const std::optional<std::string>& message) {
  return {kind_of(code), message && !message->empty() ? *message : std::string(error_message(code))};
}

base::Error response_error(std::int16_t code, const std::optional<std::string>& message) {
  return response_error(static_cast<ErrorCode>(code), message);
}

base::Result<> check_error_code(std::int16_t code, const std::optional<std::string>& message) {
  if (code == 0) return {};
  return base::fail(response_error(code, message));
}

base::Error missing_result(std::string_view api, std::string_view what) {
  return {base::Errc::kCorrupt, fmt::format("the {} response has no result for {}", api, what)};
}

}  // namespace penstock::kafka
