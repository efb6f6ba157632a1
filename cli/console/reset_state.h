// What both steps of an offset reset read: the group, its committed offsets, and the ranges of the logs.
//
// The console keeps nothing between the steps. The preview returns the new and the previous offsets as the
// CSV of cli/groups/reset_plan.h, and the page sends both back.
//
// Threads: the client's reactor. Errors: those of the client, and what a broker refuses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "cli/view/group_state.h"
#include "cli/view/json.h"

namespace penstock::console {

// With the longest topic names, two lists of this length still fit into the body of a request.
inline constexpr std::size_t kResetPartitionsMax = 3000;

// Errors: kNotFound if the group does not exist, and kConflict if it has members.
aio::Task<base::Result<view::DescribedGroup>> describe_inactive_group(kafka::AdminClient& admin,
                                                                      std::string id);

// Unlike view::committed_offsets(), this fails if an offset is unreadable or an open transaction may change
// it, so that an unknown offset is never taken for a missing one.
aio::Task<base::Result<view::CommittedOffsets>> read_stable_offsets(kafka::AdminClient& admin, std::string id,
                                                                    view::GroupKind kind);
std::optional<std::int64_t> offset_in(const view::CommittedOffsets& offsets,
                                      const view::TopicPartition& where);

struct LogRange {
  std::int64_t start = -1;
  std::int64_t end = -1;
  std::string problem{};  // Says why the range is unknown. It is empty if the range is known.
};
using LogRanges = std::map<view::TopicPartition, LogRange>;
// Returns an entry for each partition. Errors: also kInvalidArgument for more than kResetPartitionsMax.
aio::Task<base::Result<LogRanges>> read_log_ranges(kafka::AdminClient& admin,
                                                   std::set<view::TopicPartition> partitions);

// Parses the CSV in the member `name` of a request. Errors: kInvalidArgument.
base::Result<view::Offsets> offsets_in_csv(const view::Json& values, const char* name, const std::string& id);

}  // namespace penstock::console
