// Finds and reads Kafka Connect's status topics for one call, as the session's user.
//
// Bounds:   one reader has a budget of topics, bytes, statuses and time. It checks the budget before each
//           Fetch request, and the session's client bounds the time of each request.
// Threads:  the reactor. Records are parsed on the blocking pool.
// Lifetime: the call outlives it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/console/calls.h"
#include "cli/console/connect_status.h"

namespace penstock::console {

struct StatusTopicCandidates {
  std::vector<view::Topic> topics{};  // The likeliest come first.
  std::size_t unchecked = 0;          // This many more have a matching name, but exceed the limit.
};

struct StatusTopic {
  ConnectStatusTable table{};
  bool is_foreign = false;  // The topic is empty, or its first records have other keys.
  // If this is set, the topic was not read to its end, and the table's states must not be shown.
  std::string problem{};
};

class ConnectStatusReader {
 public:
  explicit ConnectStatusReader(const Call& call);

  // Returns the topics that have a status topic's name, except those known not to be compacted.
  // ERRORS: those of a Metadata request.
  aio::Task<base::Result<StatusTopicCandidates>> find_candidates();

  // The metadata must include the authorized operations, and outlive the task.
  aio::Task<StatusTopic> read(const view::Topic& metadata);

 private:
  // The progress within one topic.
  struct Progress {
    StatusTopic topic{};
    std::size_t bytes = 0;
    std::size_t records = 0;
  };

  base::Result<> check_budget(const Progress& progress) const;
  aio::Task<base::Result<>> read_partition(const view::Topic& metadata, std::size_t position,
                                           Progress& progress);

  const Call& call_;
  base::MonoTime deadline_;
  std::size_t bytes_ = 0;     // This covers the topics that are finished.
  std::size_t statuses_ = 0;  // This covers the topics that are finished.
};

}  // namespace penstock::console
