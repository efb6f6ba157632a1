#include "cli/topics/topic_request.h"

#include <algorithm>
#include <charconv>
#include <set>

#include <fmt/format.h>

#include "base/text.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr OptionSpec kTopicOptions[] = {
    {"create", "", "Create a topic."},
    {"list", "", "List topics."},
    {"describe", "", "Show the configs, partitions and replicas of topics."},
    {"alter", "", "Increase the partition count of topics."},
    {"delete", "", "Delete topics."},
    {"topic", "TOPIC", "Topic name. Except with --create, this is a regular expression."},
    {"topic-id", "ID", "With --describe, select the topic by its ID."},
    {"partitions", "N",
     "Partition count for --create (default: the cluster's), or the new total for --alter."},
    {"replication-factor", "N",
     "With --create, the number of replicas of each partition (default: the cluster's)."},
    {"replica-assignment", "B:B,B:B",
     "Broker IDs for each partition. Separate replicas with ':' and partitions with ','."},
    {"config", "NAME=VALUE", "With --create, a topic config to set. Repeatable.", 0, true},
    {"if-not-exists", "", "With --create, succeed if the topic already exists."},
    {"if-exists", "", "With --alter, --delete or --describe, succeed if the topic does not exist."},
    {"exclude-internal", "", "With --list or --describe, exclude internal topics."},
    {"topics-with-overrides", "", "With --describe, show only topics that have config overrides."},
    {"under-replicated-partitions", "", "With --describe, show only under-replicated partitions."},
    {"unavailable-partitions", "", "With --describe, show only partitions whose leader is unavailable."},
    {"under-min-isr-partitions", "",
     "With --describe, show only partitions whose ISR is smaller than min.insync.replicas."},
    {"at-min-isr-partitions", "",
     "With --describe, show only partitions whose ISR size equals min.insync.replicas."},
    {"bootstrap-server", "HOST:PORT",
     "Comma-separated list of brokers to connect to (default localhost:9092)."},
    {"broker-list", "HOST:PORT", "Alias for --bootstrap-server."},
    {"command-config", "FILE", "Properties file for the client, such as TLS and SASL settings."},
    {"partition-size-limit-per-response", "N", ""},
    {"delete-config", "NAME", "", 0, true},
};

struct TopicActionName {
  TopicAction action;
  std::string_view option;
};
constexpr TopicActionName kTopicActions[] = {{TopicAction::kList, "list"},
                                             {TopicAction::kDescribe, "describe"},
                                             {TopicAction::kCreate, "create"},
                                             {TopicAction::kAlter, "alter"},
                                             {TopicAction::kDelete, "delete"}};

// Options that only some actions take.
struct Restriction {
  std::string_view option;
  std::vector<TopicAction> actions;
};

Result<> check_combinations(const Options& options, const TopicActionName& action) {
  using enum TopicAction;
  const Restriction restrictions[] = {
      {"config", {kCreate}},
      {"partitions", {kCreate, kAlter}},
      {"replication-factor", {kCreate}},
      {"replica-assignment", {kCreate, kAlter}},
      {"under-replicated-partitions", {kDescribe}},
      {"under-min-isr-partitions", {kDescribe}},
      {"at-min-isr-partitions", {kDescribe}},
      {"unavailable-partitions", {kDescribe}},
      {"topics-with-overrides", {kDescribe}},
      {"if-exists", {kAlter, kDelete, kDescribe}},
      {"if-not-exists", {kCreate}},
      {"exclude-internal", {kList, kDescribe}},
  };
  const auto conflict = [](std::string_view option, std::string_view other) {
    return fail(Errc::kInvalidArgument,
                fmt::format("Option \"[{}]\" can't be used with option \"[{}]\"", option, other));
  };
  for (const Restriction& restriction : restrictions) {
    const bool is_allowed =
        std::ranges::find(restriction.actions, action.action) != restriction.actions.end();
    if (options.has(restriction.option) && !is_allowed) return conflict(restriction.option, action.option);
  }
  if (action.action == kCreate && options.has("replica-assignment")) {
    for (const std::string_view other : {"partitions", "replication-factor"}) {
      if (options.has(other)) return conflict("replica-assignment", other);
    }
  }
  const bool needs_topic = action.action != kList && action.action != kDescribe;
  if (needs_topic && !options.has("topic"))
    return fail(Errc::kInvalidArgument, "Missing required argument \"[topic]\"");
  if (action.action == kAlter && !options.has("partitions")) {
    return fail(Errc::kInvalidArgument, "Missing required argument \"[partitions]\"");
  }
  return {};
}

Result<std::vector<std::int32_t>> read_brokers(std::string_view text) {
  std::vector<std::int32_t> brokers;
  std::set<std::int32_t> seen;
  for (const std::string_view item : base::split(text, ':')) {
    const std::string_view one = base::trim(item, " ");
    std::int32_t id = 0;
    const auto [end, error] = std::from_chars(one.data(), one.data() + one.size(), id);
    if (error != std::errc() || end != one.data() + one.size()) {
      return fail(Errc::kInvalidArgument,
                  fmt::format("'{}' in --replica-assignment is not a broker id", one));
    }
    if (!seen.insert(id).second) {
      return fail(Errc::kInvalidArgument,
                  fmt::format("Partition replica lists may not contain duplicate entries: {}", id));
    }
    brokers.push_back(id);
  }
  return brokers;
}

Result<std::vector<std::vector<std::int32_t>>> read_assignment(std::string_view text) {
  std::vector<std::vector<std::int32_t>> assignment;
  for (const std::string_view replicas : base::split(text, ',')) {
    TRY_ASSIGN(auto brokers, read_brokers(replicas));
    if (!assignment.empty() && brokers.size() != assignment[0].size()) {
      return fail(Errc::kInvalidArgument, fmt::format("Partition {} has different replication factor: [{}]",
                                                      assignment.size(), fmt::join(brokers, ", ")));
    }
    assignment.push_back(std::move(brokers));
  }
  return assignment;
}

Result<std::pair<std::string, std::string>> read_config(std::string_view text) {
  const std::size_t equals = text.find('=');
  const std::string key(base::trim(text.substr(0, equals), " "));
  if (equals == std::string_view::npos || key.empty()) {
    return fail(
        Errc::kInvalidArgument,
        fmt::format("Invalid topic config '{}': all configs to be added must be in the format \"key=val\".",
                    text));
  }
  return std::pair(key, std::string(base::trim(text.substr(equals + 1), " ")));
}

}  // namespace

std::span<const OptionSpec> topic_options() { return kTopicOptions; }

Result<TopicRequest> read_topic_request(const Options& options) {
  std::vector<TopicActionName> actions;
  std::ranges::copy_if(kTopicActions, std::back_inserter(actions),
                       [&](const TopicActionName& action) { return options.has(action.option); });
  if (actions.size() != 1) {
    return fail(Errc::kInvalidArgument,
                "Command must include exactly one action: --list, --describe, --create, --alter or --delete");
  }
  if (!options.positional().empty()) {
    return fail(Errc::kInvalidArgument, fmt::format("unexpected argument '{}'", options.positional()[0]));
  }
  TRY(check_combinations(options, actions[0]));

  TopicRequest request;
  request.action = actions[0].action;
  request.topic = options.value("topic");
  if (const auto id = options.value("topic-id")) {
    TRY_ASSIGN(const base::Uuid uuid, base::Uuid::parse(*id));
    if (!uuid.is_zero()) request.topic_id = uuid;
  }
  TRY_ASSIGN(const auto partitions, options.number("partitions", INT32_MIN, INT32_MAX));
  TRY_ASSIGN(const auto factor, options.number("replication-factor", INT32_MIN, INT32_MAX));
  if (partitions && *partitions < 1) return fail(Errc::kOutOfRange, "The partitions must be greater than 0");
  if (factor && (*factor < 1 || *factor > INT16_MAX)) {
    return fail(Errc::kOutOfRange, "The replication factor must be between 1 and 32767 inclusive");
  }
  if (partitions) request.partitions = static_cast<std::int32_t>(*partitions);
  if (factor) request.replication_factor = static_cast<std::int16_t>(*factor);
  if (const auto assignment = options.value("replica-assignment")) {
    TRY_ASSIGN(request.assignment, read_assignment(*assignment));
  }
  for (const std::string& text : options.values("config")) {
    TRY_ASSIGN(auto config, read_config(text));
    request.configs.push_back(std::move(config));
  }
  request.if_exists = options.has("if-exists");
  request.if_not_exists = options.has("if-not-exists");
  request.exclude_internal = options.has("exclude-internal");
  request.only_overridden = options.has("topics-with-overrides");
  request.only_under_replicated = options.has("under-replicated-partitions");
  request.only_unavailable = options.has("unavailable-partitions");
  request.only_under_min_isr = options.has("under-min-isr-partitions");
  request.only_at_min_isr = options.has("at-min-isr-partitions");
  if (request.only_overridden && request.is_report()) {
    return fail(Errc::kInvalidArgument,
                "Option \"[topics-with-overrides]\" can't be used with a partition filter such as "
                "--under-replicated-partitions");
  }
  return request;
}

}  // namespace penstock::cli
