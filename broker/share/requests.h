// What the handlers request from the share partitions of this broker, and what they get back.
//
// Threads: values.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "broker/replication/types.h"
#include "broker/share/types.h"
#include "kafka/records_ref.h"

namespace penstock::share {

// The sender of a request, with the settings that its group has now.
struct Consumer {
  std::string group_id{};
  Member member{};
  ShareSettings settings{};
};

inline replication::Isolation isolation_of(const ShareSettings& settings) {
  return settings.is_read_committed ? replication::Isolation::kReadCommitted
                                    : replication::Isolation::kReadUncommitted;
}

// What a fetch may still acquire from its remaining partitions.
struct FetchBudget {
  AcquireLimits limits{};
  std::int64_t bytes_max = 0;
  bool has_records = false;  // Only the first batch of a response may exceed bytes_max.
  // The ShareManager sets this. It may be called on any reactor.
  std::function<bool()> is_session_open{};

  bool is_spent() const { return limits.records_max <= 0 || bytes_max <= 0; }
  // A closed session cannot acknowledge records, so acquiring them would only use up a delivery.
  void spend_if_session_closed() {
    if (!is_session_open()) limits.records_max = 0;
  }
};

struct FetchPlan {
  std::vector<replication::PartitionKey> keys{};  // Earlier partitions are served first.
  FetchBudget budget{};
  std::int64_t bytes_min = 0;
  base::MonoTime deadline{};
};

struct FetchResult {
  Status status{};
  kafka::RecordsRef records{};
  std::vector<AcquiredRange> acquired{};

  bool is_empty() const { return status.is_ok() && acquired.empty(); }
};

struct PartitionAcknowledgement {
  replication::PartitionKey key{};
  std::vector<AcknowledgementBatch> batches{};  // They must be well-formed.
};

}  // namespace penstock::share
