#include <algorithm>
#include <thread>

#include "base/clock.h"
#include "cli/client/admin_command.h"
#include "cli/client/blocking_admin.h"
#include "cli/client/client_config.h"
#include "cli/cluster/partition_file.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"
#include "cli/view/group_state.h"
#include "kafka/client/asking.h"
#include "kafka/client/cluster.h"
#include "kafka/client/retry_policy.h"
#include "kafka/messages/delete_records_request.h"
#include "kafka/messages/delete_records_response.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

constexpr OptionSpec kDeleteRecordsOptions[] = {
    {"offset-json-file", "FILE",
     "JSON file that lists partitions and the offset before which to delete records."},
    kBootstrapServerOption,
    kCommandConfigOption,
};

Result<Offsets> parse_deletion_offsets(std::string_view text) {
  TRY_ASSIGN(const auto entries, parse_partitions(text));
  Offsets offsets;
  for (const PartitionEntry& entry : entries) {
    const auto offset = number_of(entry.fields, "offset");
    if (!offset) return refuse_line(entry.line, offset.error().what());
    offsets[entry.where] = *offset;
  }
  return offsets;
}

struct Deletion {
  std::int64_t before = 0;
  bool is_open = true;  // It is to be asked for, or again.
  bool is_done = false;
  std::string outcome{};

  void end(std::string_view error, bool may_be_tried_again = false) {
    outcome = fmt::format("error: {}", error);
    is_open = may_be_tried_again;
  }
};
using Deletions = std::map<TopicPartition, Deletion>;
using DeletionsByLeader = std::map<std::int32_t, kafka::DeleteRecordsRequest>;

// Of the open ones. Those without a leader get their outcome here.
Result<DeletionsByLeader> sort_by_leader(BlockingAdmin& admin, Deletions& deletions) {
  std::vector<std::string> names;
  for (const auto& [where, one] : deletions) {
    if (one.is_open) names.push_back(where.topic);
  }
  TRY_ASSIGN(const auto cluster, admin.wait(view::describe_topics(*admin, {std::move(names)})));
  DeletionsByLeader requests;
  for (auto& [where, one] : deletions) {
    if (!one.is_open) continue;
    const auto leader = cluster.leader_of(where);
    if (!leader) {
      const std::int16_t error = kafka::to_wire(leader.error());
      one.end(cluster.refused.contains(where.topic) ? view::group_error_text(error)
              : kafka::is_asked_again(error)        ? "the partition has no leader"
                                                    : "the partition does not exist",
              kafka::is_asked_again(error));
    } else {
      auto& topics = requests[leader->value()].topics;
      if (topics.empty() || topics.back().name != where.topic) topics.emplace_back().name = where.topic;
      topics.back().partitions.push_back({where.partition, one.before});
    }
  }
  return requests;
}

// It goes to whoever leads the first partition by then; of others that one may say that they are not his.
Task<> delete_at_leader(kafka::AdminClient& admin, kafka::DeleteRecordsRequest request,
                        Deletions& deletions) {
  const auto& first = request.topics.front();
  const auto response =
      co_await admin.ask_leader(first.name, first.partitions.front().partition_index, request);
  for (const auto& topic : request.topics) {
    for (const auto& one : topic.partitions) {
      deletions[{topic.name, one.partition_index}].end(
          response ? "the DeleteRecords response has no result for the partition" : response.error().what());
    }
  }
  if (!response) co_return;
  for (const auto& topic : response->topics) {
    for (const auto& one : topic.partitions) {
      const auto asked = deletions.find({topic.name, one.partition_index});
      if (asked == deletions.end()) continue;
      asked->second.end(view::group_error_text(one.error_code), kafka::is_asked_again(one.error_code));
      if (one.error_code != 0) admin.forget_leaders(topic.name);
      if (one.error_code != 0) continue;
      asked->second.is_done = true;
      asked->second.outcome = fmt::format("low_watermark: {}", one.low_watermark);
    }
  }
}

// All leaders at once, each with one request: an answer waits until the followers have heard of it.
Result<> delete_open_ones(BlockingAdmin& admin, Deletions& deletions, base::Duration patience) {
  TRY_ASSIGN(DeletionsByLeader requests, sort_by_leader(admin, deletions));
  std::vector<Task<>> tasks;
  for (auto& [leader, request] : requests) {
    // The leader gives up first. Were it sent again, -1 would also delete what has been written since.
    request.timeout_ms = static_cast<std::int32_t>(patience / base::milliseconds(1) * 4 / 5);
    tasks.push_back(delete_at_leader(*admin, std::move(request), deletions));
  }
  admin.run(view::all_of(std::move(tasks)));
  return {};
}

Result<int> run_delete_records(const Options& options) {
  const auto path = options.value("offset-json-file");
  if (!path) return fail(Errc::kInvalidArgument, "Missing required argument \"[offset-json-file]\"");
  TRY_ASSIGN(const Offsets offsets, parse_json_file(*path, parse_deletion_offsets));
  Deletions deletions;
  for (const auto& [where, offset] : offsets) deletions[where].before = offset;
  TRY_ASSIGN(BlockingAdmin admin, BlockingAdmin::open(options));
  const AdminOptions& client = admin.options();
  print_out("Executing records delete operation\nRecords delete operation completed:\n");
  const base::SystemClock clock;
  const base::MonoTime deadline = clock.now() + client.call_timeout;
  while (!deletions.empty()) {
    const auto asked =
        delete_open_ones(admin, deletions, std::min(client.request_timeout, client.call_timeout));
    bool is_done = true;
    for (auto& [where, one] : deletions) {
      if (one.is_open && !asked) one.end(asked.error().what());
      is_done &= !one.is_open;
    }
    if (is_done || clock.now() >= deadline) break;
    std::this_thread::sleep_for(client.backoff_min);
  }
  for (const auto& [where, one] : deletions) print_out("partition: {}\t{}\n", where.to_string(), one.outcome);
  return std::ranges::all_of(deletions, [](const auto& entry) { return entry.second.is_done; }) ? 0 : 1;
}

}  // namespace

extern const Command delete_records_command;
const Command delete_records_command = {
    .name = "kafka-delete-records",
    .tool_name = "kafka-delete-records",
    .summary = "Delete the records of partitions before a given offset.",
    .synopsis = "--offset-json-file FILE [options]",
    .details =
        "File format: {\"partitions\": [{\"topic\": \"orders\", \"partition\": 0, \"offset\": 100}], "
        "\"version\": 1}\n"
        "An offset of -1 deletes all records up to the high watermark.",
    .options = kDeleteRecordsOptions,
    .run = run_delete_records,
};

}  // namespace penstock::cli
