// What the cluster says of one group, its offsets and the ends of logs, for who needs all of an answer and
// waits for it: Kafka's tools, and what changes offsets. To look at many groups there is groups.h.
//
// Threads: the client's reactor. ERRORS of all: those of the client; what a broker refused, in Kafka's words.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/aio/task.h"
#include "base/error.h"
#include "cli/view/topic_partition.h"
#include "kafka/client/admin_client.h"

namespace penstock::view {

struct ListedGroup {
  std::string id;
  std::string type;
  std::string state;
};
// Consumer groups, sorted; `states` and `types` select some if they are not empty.
aio::Task<base::Result<std::vector<ListedGroup>>> list_consumer_groups(kafka::AdminClient& admin,
                                                                       std::vector<std::string> states,
                                                                       std::vector<std::string> types);

struct GroupMember {
  std::string id;
  std::string instance_id;  // Empty when it is no static member.
  std::string client_id;
  std::string host;
  std::set<TopicPartition> assigned;
  std::set<TopicPartition> target;  // This and the next only where the group is of type consumer.
  std::optional<std::int32_t> epoch;
  std::optional<bool>
      is_upgraded;  // From the classic protocol to that of type consumer, while both are in use.
};

struct DescribedGroup {
  std::string id;
  std::string state;
  std::string assignor;
  std::vector<GroupMember> members;
  std::optional<std::int32_t> epoch;
  std::optional<std::int32_t> target_epoch;
};
// ERRORS: kNotFound when there is no such group.
aio::Task<base::Result<DescribedGroup>> describe_group(kafka::AdminClient& admin, std::string group);

struct CommittedOffset {
  std::int64_t offset = 0;
  std::int32_t leader_epoch = -1;
};
aio::Task<base::Result<std::map<TopicPartition, CommittedOffset>>> committed_offsets(
    kafka::AdminClient& admin, std::string group);

// Partitions by topic; the value says whether there is a leader. Topics that are missing are left out.
using KnownPartitions = std::map<TopicPartition, bool>;
aio::Task<base::Result<KnownPartitions>> known_partitions(kafka::AdminClient& admin,
                                                          std::set<std::string> topics);

// By timestamp, kLatestTimestamp and kEarliestTimestamp included; -1 where no record is as young.
aio::Task<base::Result<Offsets>> log_offsets(kafka::AdminClient& admin, std::set<TopicPartition> partitions,
                                             std::int64_t timestamp);

// Kafka's sentence for an error that concerns groups.
std::string group_error_text(std::int16_t code);

}  // namespace penstock::view
