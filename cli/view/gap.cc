#include "cli/view/gap.h"

#include <algorithm>

#include <fmt/format.h>

#include "kafka/error_codes.h"

namespace penstock::view {

using base::Errc;
using kafka::ErrorCode;

namespace {

Errc kind_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kTopicAuthorizationFailed:
    case ErrorCode::kGroupAuthorizationFailed:
    case ErrorCode::kClusterAuthorizationFailed:
      return Errc::kPermissionDenied;
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kUnknownTopicId:
    case ErrorCode::kGroupIdNotFound:
      return Errc::kNotFound;
    case ErrorCode::kTopicAlreadyExists:
      return Errc::kAlreadyExists;
    default:
      return kafka::is_retriable(code) ? Errc::kUnavailable : Errc::kConflict;
  }
}

}  // namespace

std::string Gap::to_string() const {
  // "moves" is a released JSON value.
  const std::string subject = what == "moves" ? "partition reassignments" : what;
  return fmt::format("{}{}: {}", subject, broker ? fmt::format(" of broker {}", *broker) : "", why.what());
}

void add_gap(Gaps& gaps, Gap gap) {
  const auto is_same = [&](const Gap& known) {
    return known.what == gap.what && known.broker == gap.broker && known.why.code() == gap.why.code();
  };
  if (std::ranges::none_of(gaps, is_same)) gaps.push_back(std::move(gap));
}

base::Error refusal(std::int16_t code, const std::optional<std::string>& message) {
  const auto error = static_cast<ErrorCode>(code);
  return {kind_of(error), message && !message->empty() ? *message : std::string(kafka::error_message(error))};
}

}  // namespace penstock::view
