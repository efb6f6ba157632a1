#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "cli/client/admin_command.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"
#include "cli/groups/reset_plan.h"
#include "cli/topics/topic_admin.h"
#include "kafka/client/cluster.h"
#include "kafka/error_codes.h"
#include "kafka/messages/describe_cluster_request.h"
#include "kafka/messages/describe_cluster_response.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using nlohmann::json;

constexpr OptionSpec kLogDirsOptions[] = {
    {"describe", "", "Describe the log directories of brokers."},
    {"broker-list", "ID,ID", "Comma-separated IDs of the brokers to query (default: all brokers)."},
    {"topic-list", "TOPIC,TOPIC", "Comma-separated topics to show (default: all topics)."},
    kBootstrapServerOption,
    kCommandConfigOption,
};

struct LogDirsQuestion {
  std::set<std::int32_t> brokers;  // Empty: all.
  std::set<std::string> topics;    // Empty: all.
};

json to_json(const view::LogDir& dir, const std::set<std::string>& topics) {
  json partitions = json::array();
  for (const view::ReplicaSize& one : dir.replicas) {
    if (!topics.empty() && !topics.contains(one.where.topic)) continue;
    partitions.push_back({{"partition", one.where.to_string()},
                          {"size", one.bytes},
                          {"offsetLag", one.offset_lag},
                          {"isFuture", one.is_future}});
  }
  json error;
  if (dir.error != kafka::ErrorCode::kNone) error = kafka::error_name(dir.error);
  return {{"logDir", dir.path}, {"error", std::move(error)}, {"partitions", std::move(partitions)}};
}

Task<Result<>> describe_log_dirs(kafka::AdminClient& admin, LogDirsQuestion question) {
  const auto cluster = co_await admin.describe_cluster({});
  if (!cluster) co_return fail(cluster.error());
  std::set<std::int32_t> known;
  for (const auto& broker : cluster->brokers) known.insert(broker.broker_id);
  std::set<std::int32_t> missing;
  std::ranges::set_difference(question.brokers, known, std::inserter(missing, missing.end()));
  if (!missing.empty()) {
    co_return fail(Errc::kNotFound,
                   fmt::format("ERROR: The given brokers do not exist from --broker-list: {}. "
                               "Current existent brokers: {}",
                               fmt::join(missing, ","), fmt::join(known, ",")));
  }
  const std::set<std::int32_t>& brokers = question.brokers.empty() ? known : question.brokers;
  print_out("Querying brokers for log directories information\n");
  json described = json::array();
  for (const std::int32_t id : brokers) {
    CO_TRY_ASSIGN(const auto found, co_await view::describe_log_dirs(admin, id, std::nullopt));
    json dirs = json::array();
    for (const auto& dir : found) dirs.push_back(to_json(dir, question.topics));
    described.push_back({{"broker", id}, {"logDirs", std::move(dirs)}});
  }
  print_out("Received log directory information from brokers {}\n", fmt::join(brokers, ","));
  print_out("{}\n", json{{"version", 1}, {"brokers", std::move(described)}}.dump());
  co_return Result<>{};
}

Result<int> run_log_dirs(const Options& options) {
  if (!options.has("describe"))
    return fail(Errc::kInvalidArgument, "Missing required argument \"[describe]\"");
  LogDirsQuestion question;
  TRY_ASSIGN(const auto brokers, read_numbers(options, "broker-list"));
  question.brokers.insert(brokers.begin(), brokers.end());
  const auto topics = base::split_list(options.value_or("topic-list", ""));
  question.topics.insert(topics.begin(), topics.end());
  return run_admin(options, [&](kafka::AdminClient& admin) { return describe_log_dirs(admin, question); });
}

}  // namespace

extern const Command log_dirs_command;
const Command log_dirs_command = {
    .name = "kafka-log-dirs",
    .tool_name = "kafka-log-dirs",
    .summary = "Show the disk usage of each partition, by broker and log directory.",
    .synopsis = "--describe [options]",
    .details = "",
    .options = kLogDirsOptions,
    .run = run_log_dirs,
};

}  // namespace penstock::cli
