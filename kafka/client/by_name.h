// The versions of a request in which topics go by name. Later versions have topic IDs.
//
// Threads: values.
#pragma once

#include "kafka/messages/fetch_request.h"
#include "kafka/messages/offset_commit_request.h"
#include "kafka/messages/offset_fetch_request.h"

namespace penstock::kafka {

template <typename Request>
struct ByName : Request {};
// It has groups since version 8.
template <>
struct ByName<OffsetFetchRequest> : OffsetFetchRequest {
  static constexpr std::int16_t kLowestVersion = 8;
  static constexpr std::int16_t kHighestVersion = 9;
};
template <>
struct ByName<FetchRequest> : FetchRequest {
  static constexpr std::int16_t kHighestVersion = 12;
};
template <>
struct ByName<OffsetCommitRequest> : OffsetCommitRequest {
  static constexpr std::int16_t kHighestVersion = 9;
};

}  // namespace penstock::kafka
