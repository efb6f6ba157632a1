// The actions of `kafka-consumer-groups`, `kafka-share-groups` and `kafka-streams-groups`, over the admin
// client. Their output is that of Kafka 4.4's tools.
//
// Threads: the client's reactor.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/aio/task.h"
#include "base/error.h"
#include "cli/groups/group_request.h"
#include "cli/groups/reset_plan.h"
#include "kafka/client/admin_client.h"

namespace penstock::cli {

// Writes to stdout. `plan` is what --from-file named. ERRORS: kInvalidArgument when the request cannot be
// meant as it is; what the cluster said, in its words. Returns the exit status.
aio::Task<base::Result<int>> execute(kafka::AdminClient& admin, GroupRequest request, ResetPlan plan);

aio::Task<base::Result<>> describe_groups(kafka::AdminClient& admin, GroupRequest request);
aio::Task<base::Result<int>> reset_offsets(kafka::AdminClient& admin, GroupRequest request, ResetPlan plan);

// The steps of these, for one group. ERRORS of delete_group(): those of kafka::response_error().
aio::Task<base::Result<>> delete_group(kafka::AdminClient& admin, std::string group);
// Where a reset takes it; `planned` is what --from-file has for it.
aio::Task<base::Result<Offsets>> new_offsets(kafka::AdminClient& admin, std::string group,
                                             GroupRequest request, Offsets planned);
aio::Task<base::Result<>> commit_offsets(kafka::AdminClient& admin, std::string group, GroupKind kind,
                                         Offsets offsets);

// The groups that were named, or all there are.
aio::Task<base::Result<std::vector<std::string>>> groups_of(kafka::AdminClient& admin, GroupRequest request);
// ERRORS: kNotFound naming a topic that is missing.
aio::Task<base::Result<std::set<TopicPartition>>> partitions_of(kafka::AdminClient& admin,
                                                                std::vector<TopicScope> topics);

// Returns "orders:0,1;payments:0", or "-" if there are no partitions.
std::string assignment_text(const std::set<TopicPartition>& partitions);

// Kafka's tool says on stdout what went wrong, and ends with 0 all the same.
void print_group_error(std::string_view text);

}  // namespace penstock::cli
