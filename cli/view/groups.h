// Groups with their members, and how far each is behind.
//
// Bounds:  a few requests for each broker and 500 groups; lag in time as in lag_times.h.
// Threads: values; read_groups() on the client's reactor.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/view/group_state.h"
#include "kafka/client/gap.h"

namespace penstock::view {

// The age, by its timestamp and this machine's clock, of the first record that is not committed.
struct LagTime {
  std::int64_t ms = 0;
  bool is_least = false;  // It may be more: older records are deleted, or of some partitions it is not known.
};

// A partition that a group has committed an offset of, or that one of its members holds.
struct GroupPartition {
  TopicPartition where;
  std::optional<std::int64_t> committed, start_offset, end_offset;
  std::optional<std::size_t> member;  // Its place in the group's members, if exactly one has the partition.
  std::size_t member_count = 0;       // A share group can assign a partition to several members.
  std::optional<LagTime> lag_time;
  // For a share group, `committed` is the start offset, and this is the lag that its coordinator reports.
  std::optional<std::int64_t> share_lag;
  bool is_hidden = false;  // The user may not describe its topic, so only its assignment is known.

  // Never below 0: the two offsets are not read at the same moment.
  std::optional<std::int64_t> lag() const;
  // Returns the offset at which the lag begins. A share group has also completed records after its start
  // offset, and those count as if they came first. REQUIRES: `committed` is known.
  std::int64_t position() const;
  bool has_lost_records() const { return committed && start_offset && position() < *start_offset; }
};

// id, state ("Stable", "Empty", ...), assignor and members are those of DescribedGroup.
struct Group : DescribedGroup {
  std::string type;  // "Classic", "Consumer", ...
  std::int32_t coordinator = -1;
  std::vector<GroupPartition> partitions;   // Sorted.
  bool is_described = false;                // Else only id, type, protocol, state and coordinator are known.
  std::vector<std::string> missing_topics;  // These source topics keep a streams group in the state NotReady.
  // Brokers omit the offsets of topics that ACLs hide, without an error. If this is set, the group has or may
  // have such offsets, so lag() and lag_time() are lower bounds.
  bool may_have_hidden_lag = false;

  // Of the partitions that have a committed offset; unknown when there is none, or the end of one is.
  std::optional<std::int64_t> lag() const;
  // The largest of those. 0 only when that is known of all.
  std::optional<LagTime> lag_time() const;
  std::vector<std::string> topics() const;
};

struct Groups {
  std::vector<Group> groups;  // By id; those that the user may see, of the coordinators that answer.
  Gaps gaps;

  // Null when there is none.
  const Group* group(std::string_view id) const;
};

struct GroupQuery {
  std::optional<std::vector<std::string>> ids{};  // None: all. Those that are missing are left out.
  bool with_details = true;                       // Members, offsets and lag.
  base::Duration patience = kPatience;
};

// ERRORS: as read_cluster().
aio::Task<base::Result<Groups>> read_groups(kafka::AdminClient& admin, GroupQuery query);

}  // namespace penstock::view
