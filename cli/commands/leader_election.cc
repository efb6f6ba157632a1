#include <map>

#include <fmt/format.h>

#include "cli/client/admin_command.h"
#include "cli/client/blocking_admin.h"
#include "cli/client/client_config.h"
#include "cli/client/tool_rules.h"
#include "cli/cluster/partition_file.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"
#include "cli/topics/topic_admin.h"
#include "kafka/error_codes.h"
#include "kafka/messages/elect_leaders_request.h"
#include "kafka/messages/elect_leaders_response.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

constexpr OptionSpec kLeaderElectionOptions[] = {
    {"election-type", "TYPE",
     "Election type: preferred (the first replica) or unclean (any live replica, if there is no leader)."},
    {"topic", "TOPIC", "Topic of the partition to elect a leader for. Requires --partition."},
    {"partition", "N", "Partition to elect a leader for. Requires --topic."},
    {"path-to-json-file", "FILE", "JSON file that lists the partitions to elect leaders for."},
    {"all-topic-partitions", "", "Elect leaders for all eligible partitions."},
    kBootstrapServerOption,
    kCommandConfigOption,
    {"admin.config", "FILE", ""},
};

struct Election {
  std::string type;  // As it is said: "PREFERRED".
  kafka::ElectLeadersRequest request;
};

using Partitions = kafka::ElectLeadersRequest::TopicPartitions;

Result<std::vector<Partitions>> read_partitions(const std::string& path) {
  TRY_ASSIGN(const auto entries, parse_json_file(path, parse_partitions));
  std::map<std::string, Partitions> topics;
  for (const auto& [where, fields, line] : entries) {
    Partitions& topic = topics[where.topic];
    topic.topic = where.topic;
    topic.partitions.push_back(where.partition);
  }
  std::vector<Partitions> partitions;
  for (auto& [name, topic] : topics) partitions.push_back(std::move(topic));
  return partitions;
}

Result<Election> read_election(const Options& options) {
  const auto type = options.value("election-type");
  if (!type) return fail(Errc::kInvalidArgument, "Missing required option(s): election-type");
  Election election;
  if (*type == "preferred" || *type == "PREFERRED") {
    election.type = "PREFERRED";
  } else if (*type == "unclean" || *type == "UNCLEAN") {
    election.type = "UNCLEAN";
    election.request.election_type = 1;
  } else {
    return fail(Errc::kInvalidArgument,
                fmt::format("invalid value '{}' for --election-type: expected preferred or unclean", *type));
  }
  const int scopes = static_cast<int>(options.has("topic")) +
                     static_cast<int>(options.has("all-topic-partitions")) +
                     static_cast<int>(options.has("path-to-json-file"));
  if (scopes != 1) {
    return fail(Errc::kInvalidArgument,
                "One and only one of the following options is required: topic, all-topic-partitions, "
                "path-to-json-file");
  }
  if (options.has("topic") && !options.has("partition"))
    return fail(Errc::kInvalidArgument, "Missing required option(s): partition");
  if (!options.has("topic") && options.has("partition"))
    return fail(Errc::kInvalidArgument, "Option partition is only allowed if topic is used");
  TRY_ASSIGN(const auto partition, options.number("partition", 0, INT32_MAX));
  if (const auto topic = options.value("topic")) {
    election.request.topic_partitions = {{*topic, {static_cast<std::int32_t>(*partition)}}};
  } else if (const auto path = options.value("path-to-json-file")) {
    TRY_ASSIGN(election.request.topic_partitions, read_partitions(*path));
  } else {
    election.request.topic_partitions.reset();
  }
  return election;
}

Task<Result<>> elect(kafka::AdminClient& admin, Election election) {
  const auto response = co_await admin.ask_broker(kafka::kNoNode, std::move(election.request));
  if (!response) co_return fail(response.error());
  if (response->error_code != 0) co_return fail(kafka::response_error(response->error_code));
  std::vector<std::string> elected;
  std::vector<std::string> in_place;
  std::map<std::string, std::string> failed;
  for (const auto& topic : response->replica_election_results) {
    for (const auto& one : topic.partition_result) {
      const std::string where = TopicPartition{topic.topic, one.partition_id}.to_string();
      if (one.error_code == 0) {
        elected.push_back(where);
      } else if (one.error_code == kafka::to_wire(kafka::ErrorCode::kElectionNotNeeded)) {
        in_place.push_back(where);
      } else {
        failed[where] = kafka::response_error(one.error_code, one.error_message).what();
      }
    }
  }
  if (!elected.empty()) {
    print_out("Successfully completed leader election ({}) for partitions {}\n", election.type,
              fmt::join(elected, ", "));
  }
  if (!in_place.empty())
    print_out("Valid replica already elected for partitions {}\n", fmt::join(in_place, ", "));
  for (const auto& [where, why] : failed) {
    print_out("Error completing leader election ({}) for partition: {}: {}\n", election.type, where, why);
  }
  if (failed.empty()) co_return Result<>{};
  co_return fail(Errc::kConflict, fmt::format("{} replica(s) could not be elected", failed.size()));
}

Result<int> run_leader_election(const Options& options) {
  TRY_ASSIGN(const Election election, read_election(options));
  TRY_ASSIGN(BlockingAdmin admin, open_with_former_option(options, "admin.config"));
  return exit_status(admin.wait(elect(*admin, election)));
}

}  // namespace

extern const Command leader_election_command;
const Command leader_election_command = {
    .name = "kafka-leader-election",
    .tool_name = "kafka-leader-election",
    .summary = "Run a preferred or unclean leader election.",
    .synopsis =
        "--election-type preferred|unclean  --all-topic-partitions | --topic TOPIC --partition N | "
        "--path-to-json-file FILE",
    .details =
        "Warning: an unclean election permanently loses the records that the new leader does not have.\n\n"
        "File format: {\"partitions\": [{\"topic\": \"orders\", \"partition\": 0}]}",
    .options = kLeaderElectionOptions,
    .run = run_leader_election,
};

}  // namespace penstock::cli
