#include <algorithm>
#include <charconv>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text.h"
#include "cli/client/admin_command.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"
#include "cli/groups/reset_plan.h"
#include "cli/topics/topic_admin.h"
#include "cli/view/group_state.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

constexpr OptionSpec kGetOffsetsOptions[] = {
    {"topic", "TOPIC", "Regular expression that selects topics (default: all topics)."},
    {"partitions", "N,N", "Comma-separated partition numbers (default: all partitions)."},
    {"topic-partitions", "T:N,T:N-M",
     "Topic patterns, each with a partition N or a range N-M that excludes M."},
    {"time", "TIME",
     "Offset to get: latest, earliest, max-timestamp, or a Unix time in milliseconds (default latest)."},
    {"exclude-internal-topics", "", "Exclude internal topics."},
    kBootstrapServerOption,
    kCommandConfigOption,
};

constexpr std::pair<std::string_view, std::int64_t> kTimes[] = {
    {"latest", -1},         {"earliest", -2},      {"max-timestamp", -3},
    {"earliest-local", -4}, {"latest-tiered", -5}, {"earliest-pending-upload", -6}};

Result<std::int64_t> read_time(const std::string& text) {
  const auto* known = std::ranges::find(kTimes, text, &std::pair<std::string_view, std::int64_t>::first);
  if (known != std::end(kTimes)) return known->second;
  std::int64_t time = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), time);
  if (error == std::errc() && end == text.data() + text.size()) return time;
  return fail(Errc::kInvalidArgument,
              fmt::format("Malformed time argument {}. Please use -1 or latest / -2 or earliest / -3 or "
                          "max-timestamp / -4 or earliest-local / -5 or latest-tiered / -6 or "
                          "earliest-pending-upload, or a specified long format timestamp",
                          text));
}

// Topics, by a regular expression, and of each the partitions in one of the ranges.
struct Rule {
  struct Range {
    std::int64_t first = 0;
    std::int64_t end = INT64_MAX;
  };
  std::string topics;  // Empty: all.
  std::vector<Range> partitions;

  bool has(std::int32_t partition) const {
    return std::ranges::any_of(
        partitions, [&](const Range& range) { return partition >= range.first && partition < range.end; });
  }
};

Result<Rule> read_rule(const std::string& text) {
  static const RE2 kRule(R"(([^:]*)(?::(?:([0-9]{1,9})|([0-9]{0,9})-([0-9]{0,9})|))?)");
  std::string topics;
  std::string one;
  std::string first;
  std::string end;
  if (!RE2::FullMatch(text, kRule, &topics, &one, &first, &end))
    return fail(Errc::kInvalidArgument, "Invalid rule specification: " + text);
  Rule::Range range;
  if (!one.empty()) {
    range.first = std::stoll(one);
    range.end = range.first + 1;
  }
  if (!first.empty()) range.first = std::stoll(first);
  if (!end.empty()) range.end = std::stoll(end);
  return Rule{topics, {range}};
}

Result<std::vector<Rule>> read_rules(const Options& options) {
  std::vector<Rule> rules;
  if (options.has("topic-partitions")) {
    if (options.has("topic") || options.has("partitions"))
      return fail(Errc::kInvalidArgument, "--topic-partitions cannot be used with --topic or --partitions");
    for (const std::string& part : base::split_list(options.value_or("topic-partitions", ""))) {
      TRY_ASSIGN(Rule rule, read_rule(part));
      rules.push_back(std::move(rule));
    }
    return rules;
  }
  std::vector<Rule::Range> ranges;
  TRY_ASSIGN(const auto partitions, read_numbers(options, "partitions"));
  for (const std::int64_t partition : partitions) ranges.push_back({partition, partition + 1});
  if (ranges.empty()) ranges.emplace_back();
  rules.push_back({options.value_or("topic", ""), std::move(ranges)});
  return rules;
}

struct OffsetsQuestion {
  std::vector<Rule> rules;
  bool has_internal = true;
  std::int64_t time = -1;
};

Task<Result<std::set<TopicPartition>>> find_partitions(kafka::AdminClient& admin, OffsetsQuestion question) {
  std::set<TopicPartition> partitions;
  for (const Rule& rule : question.rules) {
    TopicRequest request;
    request.if_exists = true;
    request.exclude_internal = !question.has_internal;
    if (!rule.topics.empty()) request.topic = rule.topics;
    const auto topics = co_await find_topics(admin, std::move(request));
    if (!topics) co_return fail(topics.error());
    for (const FoundTopic& topic : *topics) {
      for (std::int32_t i = 0; i < topic.partition_count; ++i) {
        if (rule.has(i)) partitions.insert({topic.name, i});
      }
    }
  }
  if (!partitions.empty()) co_return partitions;
  co_return fail(Errc::kNotFound, "Could not match any topic-partitions with the specified filters");
}

Task<Result<>> get_offsets(kafka::AdminClient& admin, OffsetsQuestion question) {
  auto partitions = co_await find_partitions(admin, question);
  if (!partitions) co_return fail(partitions.error());
  const auto offsets = co_await admin.list_offsets(std::move(*partitions), question.time);
  if (!offsets) co_return fail(offsets.error());
  std::map<std::string, std::string> lines;  // In the order of their names: t-10 before t-2.
  for (const auto& [where, offset] : *offsets) {
    if (!offset) {
      fmt::print(stderr, "Skip getting offsets for topic-partition {} due to error: {}\n", where.to_string(),
                 view::group_error_text(kafka::to_wire(offset.error())));
    } else if (*offset >= 0) {
      lines[where.to_string()] = fmt::format("{}:{}:{}\n", where.topic, where.partition, *offset);
    }
  }
  for (const auto& [where, line] : lines) write_output(line);
  co_return Result<>{};
}

Result<int> run_get_offsets(const Options& options) {
  OffsetsQuestion question;
  TRY_ASSIGN(question.rules, read_rules(options));
  question.has_internal = !options.has("exclude-internal-topics");
  TRY_ASSIGN(question.time, read_time(options.value_or("time", "latest")));
  return run_admin(options, [&](kafka::AdminClient& admin) { return get_offsets(admin, question); });
}

}  // namespace

extern const Command get_offsets_command;
const Command get_offsets_command = {
    .name = "kafka-get-offsets",
    .tool_name = "kafka-get-offsets",
    .summary = "Show the latest, earliest or timestamp offsets of partitions.",
    .synopsis = "[--topic TOPIC] [--time TIME] [options]",
    .details =
        "Each line is TOPIC:PARTITION:OFFSET.\n\n"
        "examples:\n"
        "  kafka-get-offsets.sh --topic orders --time earliest\n"
        "  kafka-get-offsets.sh --topic-partitions 'orders:0,payments.*:2-4'",
    .options = kGetOffsetsOptions,
    .run = run_get_offsets,
};

}  // namespace penstock::cli
