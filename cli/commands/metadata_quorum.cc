#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/text.h"
#include "cli/client/admin_command.h"
#include "cli/client/blocking_admin.h"
#include "cli/client/client_config.h"
#include "cli/client/tool_rules.h"
#include "cli/cluster/node_directories.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"
#include "kafka/messages/add_raft_voter_request.h"
#include "kafka/messages/add_raft_voter_response.h"
#include "kafka/messages/describe_cluster_response.h"
#include "kafka/messages/describe_quorum_request.h"
#include "kafka/messages/describe_quorum_response.h"
#include "kafka/messages/remove_raft_voter_request.h"
#include "kafka/messages/remove_raft_voter_response.h"
#include "kafka/messages/unregister_controller_request.h"
#include "kafka/messages/unregister_controller_response.h"

namespace penstock::cli {

namespace {

using base::Errc;
using base::fail;
using base::Result;
using Replica = kafka::DescribeQuorumResponse::ReplicaState;

constexpr OptionSpec kMetadataQuorumOptions[] = {
    {"status", "", "With describe, show the leader, voters, observers and maximum follower lag."},
    {"replication", "", "With describe, show the log end offset and lag of each node."},
    {"human-readable", "", "With --replication, show timestamps as the time elapsed."},
    {"controller-id", "ID", "With remove-controller, the node ID of the voter to remove.", 'i'},
    {"controller-directory-id", "ID",
     "With remove-controller, the voter's directory ID, as shown by describe.", 'd'},
    {"unregister", "", "With remove-controller, also unregister the controller."},
    {"dry-run", "", "Show the controller that would be added or removed, without changing the quorum."},
    kBootstrapServerOption,
    kBootstrapControllerOption,
    {"command-config", "FILE",
     "Properties file for the client. For add-controller, the new controller's config file."},
};

constexpr std::int32_t kAddVoterTimeoutMs = 30'000;

struct Quorum {
  kafka::DescribeQuorumResponse::PartitionData log;
  std::vector<kafka::DescribeQuorumResponse::Node> nodes;
  Replica leader;
};

Result<Quorum> read_quorum(BlockingAdmin& admin) {
  kafka::DescribeQuorumRequest request;
  request.topics.push_back({.topic_name = "__cluster_metadata", .partitions = {{.partition_index = 0}}});
  TRY_ASSIGN(const auto response, admin.answer(admin->describe_quorum(std::move(request))));
  if (response.topics.size() != 1 || response.topics.front().partitions.size() != 1)
    return fail(Errc::kCorrupt,
                "The DescribeQuorum response does not contain exactly one metadata partition.");
  const auto& log = response.topics.front().partitions.front();
  if (log.error_code != 0) return fail(kafka::response_error(log.error_code, log.error_message));
  // Apache Kafka lists a leader that is being removed as an observer.
  for (const auto* replicas : {&log.current_voters, &log.observers}) {
    const auto leader = std::ranges::find(*replicas, log.leader_id, &Replica::replica_id);
    if (leader != replicas->end()) return Quorum{log, response.nodes, *leader};
  }
  return fail(Errc::kUnavailable, "The quorum has no leader.");
}

template <typename Listener>
std::string listener_text(const Listener& listener) {
  return fmt::format("{}://{}", listener.name, kafka::Endpoint{listener.host, listener.port}.to_string());
}

std::string replicas_text(const Quorum& quorum, const std::vector<Replica>& replicas) {
  std::vector<std::string> texts;
  for (const Replica& replica : replicas) {
    std::string text = fmt::format("{{\"id\": {}", replica.replica_id);
    if (!replica.replica_directory_id.is_zero())
      text += fmt::format(", \"directoryId\": \"{}\"", replica.replica_directory_id.to_string());
    std::vector<std::string> endpoints;
    for (const auto& node : quorum.nodes) {
      if (node.node_id != replica.replica_id) continue;
      for (const auto& listener : node.listeners) endpoints.push_back(listener_text(listener));
    }
    if (!endpoints.empty()) text += fmt::format(", \"endpoints\": [\"{}\"]", fmt::join(endpoints, "\", \""));
    texts.push_back(text + "}");
  }
  return fmt::format("[{}]", fmt::join(texts, ", "));
}

void print_status(const std::string& cluster_id, const Quorum& quorum) {
  const Replica& leader = quorum.leader;
  const Replica* last = &leader;
  for (const Replica& voter : quorum.log.current_voters) {
    if (voter.log_end_offset < last->log_end_offset) last = &voter;
  }
  const bool has_times = leader.last_caught_up_timestamp >= 0 && last->last_caught_up_timestamp >= 0;
  const std::int64_t lag_ms = last == &leader ? 0
                              : has_times ? leader.last_caught_up_timestamp - last->last_caught_up_timestamp
                                          : -1;
  print_out(
      "ClusterId:              {}\nLeaderId:               {}\nLeaderEpoch:            {}\n"
      "HighWatermark:          {}\nMaxFollowerLag:         {}\nMaxFollowerLagTimeMs:   {}\n"
      "CurrentVoters:          {}\nCurrentObservers:       {}\n",
      cluster_id, quorum.log.leader_id, quorum.log.leader_epoch, quorum.log.high_watermark,
      leader.log_end_offset - last->log_end_offset, lag_ms, replicas_text(quorum, quorum.log.current_voters),
      replicas_text(quorum, quorum.log.observers));
}

void print_replication(const Quorum& quorum, bool is_for_people) {
  const std::int64_t now_ms = base::SystemClock().wall_ms();
  const auto when = [&](std::int64_t ms) {
    return is_for_people && ms >= 0 ? fmt::format("{} ms ago", now_ms - ms) : std::to_string(ms);
  };
  std::vector<std::vector<std::string>> rows = {{"NodeId", "DirectoryId", "LogEndOffset", "Lag",
                                                 "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"}};
  const auto add = [&](const Replica& one, const char* status) {
    rows.push_back({std::to_string(one.replica_id), one.replica_directory_id.to_string(),
                    std::to_string(one.log_end_offset),
                    std::to_string(quorum.leader.log_end_offset - one.log_end_offset),
                    when(one.last_fetch_timestamp), when(one.last_caught_up_timestamp), status});
  };
  add(quorum.leader, "Leader");
  for (const Replica& voter : quorum.log.current_voters) {
    if (voter.replica_id != quorum.log.leader_id) add(voter, "Follower");
  }
  for (const Replica& observer : quorum.log.observers) add(observer, "Observer");
  std::vector<std::size_t> widths(rows.front().size());
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) print_out("{:<{}}\t", row[i], widths[i]);
    print_out("\n");
  }
}

Result<> describe_quorum(const Options& options) {
  const bool is_status = options.has("status");
  if (is_status == options.has("replication")) {
    return fail(Errc::kInvalidArgument,
                is_status
                    ? "Only one of --status or --replication should be specified with describe sub-command"
                    : "One of --status or --replication must be specified with describe sub-command");
  }
  if (is_status && options.has("human-readable"))
    return fail(Errc::kInvalidArgument,
                "The option --human-readable is only supported along with --replication");
  TRY_ASSIGN(BlockingAdmin admin, BlockingAdmin::open(options));
  TRY_ASSIGN(const Quorum quorum, read_quorum(admin));
  if (!is_status) {
    print_replication(quorum, options.has("human-readable"));
    return {};
  }
  TRY_ASSIGN(const auto cluster, admin.nodes());
  print_status(cluster.cluster_id, quorum);
  return {};
}

auto no_controller(std::string_view why) {
  return fail(Errc::kInvalidArgument, fmt::format("{}. Is this a valid controller configuration file?", why));
}

Result<> read_listeners(base::Properties& server, kafka::AddRaftVoterRequest& request) {
  std::map<std::string, std::string> addresses;
  for (const std::string& text :
       base::split_list(server["listeners"] + "," + server["advertised.listeners"])) {
    const std::size_t end = text.find("://");
    if (end == std::string::npos) return no_controller("Unable to parse listener " + text);
    const std::string address = text.substr(end + 3);
    addresses[base::to_upper(text.substr(0, end))] =
        address.starts_with(':') ? "localhost" + address : address;
  }
  const std::vector<std::string> names =
      base::split_list(base::to_upper(server["controller.listener.names"]));
  if (names.empty()) return no_controller("controller.listener.names was not found");
  for (const std::string& name : names) {
    if (!addresses.contains(name))
      return fail(Errc::kInvalidArgument, "Cannot find information about controller listener name: " + name);
    TRY_ASSIGN(const auto at, kafka::parse_endpoints(addresses[name]));
    request.listeners.push_back({.name = name, .host = at.front().host, .port = at.front().port});
  }
  return {};
}

Result<kafka::AddRaftVoterRequest> read_voter(base::Properties server) {
  kafka::AddRaftVoterRequest request;
  request.timeout_ms = kAddVoterTimeoutMs;
  if (!server.contains("node.id")) return no_controller("node.id not found in configuration file");
  const std::string id(base::trim(server["node.id"], " \t"));
  const auto [end, error] = std::from_chars(id.data(), id.data() + id.size(), request.voter_id);
  if (error != std::errc() || end != id.data() + id.size() || request.voter_id < 0)
    return no_controller(fmt::format("node.id is {} in configuration file", id));
  if (!server["process.roles"].contains("controller"))
    return no_controller("process.roles did not contain 'controller' in configuration file");
  const std::string directory = metadata_directory_of(server);
  auto identity = read_identity(directory);
  if (!identity) return fail(identity.error().context("Unable to read meta.properties from " + directory));
  if (!identity->contains("directory.id"))
    return fail(Errc::kNotFound, "No directory id found in " + directory);
  TRY_ASSIGN(request.voter_directory_id, base::Uuid::parse(identity->at("directory.id")));
  // So that a directory of another cluster never gets a vote in this one.
  request.cluster_id = (*identity)["cluster.id"];
  TRY(read_listeners(server, request));
  return request;
}

Result<> add_controller(const Options& options) {
  if (!options.has("command-config")) {
    return fail(Errc::kInvalidArgument,
                "You must supply the configuration file of the controller you are adding when using "
                "add-controller.");
  }
  TRY_ASSIGN(base::Properties server, properties_of(options, {"command-config"}, {}));
  TRY_ASSIGN(const auto request, read_voter(server));
  if (!options.has("dry-run")) {
    TRY_ASSIGN(AdminOptions client, admin_options_of(options, std::move(server), Unknown::kAreOthers));
    TRY_ASSIGN(BlockingAdmin admin, BlockingAdmin::open(options, std::move(client)));
    TRY(admin.answer(admin->ask_broker(kafka::kNoNode, request)));
  }
  std::vector<std::string> endpoints;
  for (const auto& listener : request.listeners) endpoints.push_back(listener_text(listener));
  print_out("{} controller {} with directory id {} and endpoints: {}\n",
            options.has("dry-run") ? "DRY RUN of adding" : "Added", request.voter_id,
            request.voter_directory_id.to_string(), fmt::join(endpoints, ", "));
  return {};
}

// With a client of its own, for it may be the active controller that was just removed.
Result<> forget_controller(const Options& options, const AdminOptions& client, std::int32_t id) {
  TRY_ASSIGN(BlockingAdmin admin, BlockingAdmin::open(options, client, kafka::NodeId(id)));
  const kafka::UnregisterControllerRequest request{.controller_id = id};
  TRY(admin.answer(admin->ask_broker(kafka::kNoNode, request)));
  return {};
}

Result<> remove_controller(const Options& options) {
  TRY_ASSIGN(const auto number, options.number("controller-id", INT32_MIN, INT32_MAX));
  const auto id = static_cast<std::int32_t>(*number);
  if (id < 0) return fail(Errc::kInvalidArgument, fmt::format("Invalid negative --controller-id: {}", id));
  const auto directory = base::Uuid::parse(*options.value("controller-directory-id"));
  if (!directory) return fail(directory.error().context("Failed to parse --controller-directory-id"));
  const std::string voter =
      fmt::format("KRaft controller {} with directory id {}", id, directory->to_string());
  if (options.has("dry-run")) {
    print_out("DRY RUN of removing {}\n", voter);
    if (options.has("unregister")) print_out("DRY RUN of unregistering KRaft controller {}\n", id);
    return {};
  }
  const auto with_next_step = [id](std::string_view what, const base::Error& error) {
    return fail(error.code(),
                fmt::format("Failed to {} {}: {}. To unregister the controller from the cluster, run "
                            "`kafka-cluster.sh unregister-controller --id {}`.",
                            what, id, error.what(), id));
  };
  TRY_ASSIGN(const AdminOptions client, admin_options_of(options));
  TRY_ASSIGN(BlockingAdmin admin, BlockingAdmin::open(options, client));
  const auto removed = admin.answer(admin->remove_raft_voter(
      {.cluster_id = std::nullopt, .voter_id = id, .voter_directory_id = *directory}));
  if (!removed)
    return options.has("unregister") ? with_next_step("remove KRaft voter", removed.error())
                                     : fail(removed.error());
  print_out("Removed {}\n", voter);
  if (!options.has("unregister")) return {};
  const auto forgotten = forget_controller(options, client, id);
  if (!forgotten) return with_next_step("unregister controller", forgotten.error());
  print_out("Unregistered KRaft controller {}\n", id);
  return {};
}

constexpr Subcommand kMetadataQuorumSubcommands[] = {
    {"describe", "", "status,replication,human-readable", describe_quorum},
    {"add-controller", "", "dry-run", add_controller},
    {"remove-controller", "controller-id,controller-directory-id", "dry-run,unregister", remove_controller},
};

Result<int> run_metadata_quorum(const Options& options) {
  return run_subcommand(options, kMetadataQuorumSubcommands,
                        "bootstrap-server,bootstrap-controller,command-config");
}

}  // namespace

extern const Command metadata_quorum_command;
const Command metadata_quorum_command = {
    .name = "kafka-metadata-quorum",
    .tool_name = "kafka-metadata-quorum",
    .summary = "Describe the KRaft quorum, or add and remove controllers.",
    .synopsis = "describe --status | describe --replication | add-controller | remove-controller [options]",
    .details = "For a KafkaCluster, the operator adds and removes voters automatically.",
    .options = kMetadataQuorumOptions,
    .run = run_metadata_quorum,
};

}  // namespace penstock::cli
