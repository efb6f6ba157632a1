#include "cli/client/kafka_tool.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "kafka/error_codes.h"

namespace penstock::cli {

namespace {

using kafka::ErrorCode;

bool is_in_tool_mode = false;

// These parse their arguments with argparse4j, and all others with JOpt Simple.
constexpr auto kArgparseTools =
    std::to_array<std::string_view>({"kafka-cluster", "kafka-features", "kafka-metadata-quorum",
                                     "kafka-producer-perf-test", "kafka-storage", "kafka-transactions"});

constexpr auto kJavaExceptions = std::to_array<std::pair<ErrorCode, std::string_view>>({
    {ErrorCode::kClusterAuthorizationFailed, "ClusterAuthorization"},
    {ErrorCode::kGroupAuthorizationFailed, "GroupAuthorization"},
    {ErrorCode::kGroupIdNotFound, "GroupIdNotFound"},
    {ErrorCode::kInvalidConfig, "InvalidConfiguration"},
    {ErrorCode::kInvalidGroupId, "InvalidGroupId"},
    {ErrorCode::kInvalidPartitions, "InvalidPartitions"},
    {ErrorCode::kInvalidReplicaAssignment, "InvalidReplicaAssignment"},
    {ErrorCode::kInvalidReplicationFactor, "InvalidReplicationFactor"},
    {ErrorCode::kInvalidRequest, "InvalidRequest"},
    {ErrorCode::kInvalidTopicException, "InvalidTopic"},
    {ErrorCode::kNonEmptyGroup, "GroupNotEmpty"},
    {ErrorCode::kPolicyViolation, "PolicyViolation"},
    {ErrorCode::kRequestTimedOut, "Timeout"},
    {ErrorCode::kThrottlingQuotaExceeded, "ThrottlingQuotaExceeded"},
    {ErrorCode::kTopicAlreadyExists, "TopicExists"},
    {ErrorCode::kTopicAuthorizationFailed, "TopicAuthorization"},
    {ErrorCode::kTopicDeletionDisabled, "TopicDeletionDisabled"},
    {ErrorCode::kUnknownTopicOrPartition, "UnknownTopicOrPartition"},
});

// `written` is an option without its "=value". Returns null when it names none.
const OptionSpec* find_tool_option(std::span<const OptionSpec> specs, std::string_view written,
                                   bool is_argparse) {
  const bool has_two_dashes = written.starts_with("--");
  const std::string_view name = written.substr(has_two_dashes ? 2 : 1);
  if (name.empty()) return nullptr;
  const OptionSpec* abbreviated = nullptr;
  int abbreviations = 0;
  for (const OptionSpec& spec : specs) {
    if (!has_two_dashes && name.size() == 1 && name.front() == spec.letter) return &spec;
    if (spec.name == name && (has_two_dashes || !is_argparse)) return &spec;
    if (!is_argparse || !has_two_dashes || !spec.name.starts_with(name)) continue;
    abbreviated = &spec;
    ++abbreviations;
  }
  return abbreviations == 1 ? abbreviated : nullptr;
}

// One option with its value, or one other word.
struct ToolArgument {
  const OptionSpec* spec = nullptr;
  std::vector<std::string> words;
};

// Takes the option at the front of `rest`, and its value as Options::parse() would.
ToolArgument take_tool_option(const OptionSpec& spec, std::span<const std::string>& rest) {
  const std::size_t equals = rest.front().find('=');
  const bool is_attached = equals != std::string::npos;
  ToolArgument option{&spec,
                      {fmt::format("--{}{}", spec.name, is_attached ? rest.front().substr(equals) : "")}};
  rest = rest.subspan(1);
  if (spec.value.empty() || is_attached || rest.empty()) return option;
  if (!spec.value_if_bare.empty() && rest.front().starts_with('-')) return option;
  option.words.push_back(rest.front());
  rest = rest.subspan(1);
  return option;
}

}  // namespace

void enter_kafka_tool_mode() {
  const char* strict = std::getenv("PENSTOCK_STRICT_TOOLS");
  if (strict != nullptr && std::string_view(strict) == "1") return;
  is_in_tool_mode = true;
  std::ignore = std::signal(SIGPIPE, SIG_IGN);
}

bool is_kafka_tool_mode() { return is_in_tool_mode; }

ToolArguments translate_tool_arguments(const Command& command, std::span<const std::string> args) {
  const bool is_argparse = std::ranges::find(kArgparseTools, command.tool_name) != kArgparseTools.end();
  const bool takes_words = is_argparse || !command.arguments.empty();
  ToolArguments translated;
  std::vector<ToolArgument> kept;
  while (!args.empty() && args.front() != "--") {
    const std::string& word = args.front();
    const bool is_option = word.size() > 1 && word.starts_with('-');
    const std::string_view written = std::string_view(word).substr(0, word.find('='));
    const OptionSpec* spec = is_option ? find_tool_option(command.options, written, is_argparse) : nullptr;
    if (spec != nullptr) {
      // A flag may be repeated. Of several values argparse4j takes the last, and JOpt Simple none.
      if (!spec->is_repeatable && (is_argparse || spec->value.empty()))
        std::erase_if(kept, [spec](const ToolArgument& earlier) { return earlier.spec == spec; });
      kept.push_back(take_tool_option(*spec, args));
      continue;
    }
    if (word == "--version" || word == "-version") {
      translated.asks_for_version = true;
    } else if (is_option || takes_words) {
      kept.push_back({.spec = nullptr, .words = {word}});
    } else {
      translated.ignored.push_back(word);
    }
    args = args.subspan(1);
  }
  for (const ToolArgument& argument : kept)
    translated.accepted.insert(translated.accepted.end(), argument.words.begin(), argument.words.end());
  translated.accepted.insert(translated.accepted.end(), args.begin(), args.end());
  return translated;
}

std::string java_exception_prefix(std::int16_t error_code) {
  for (const auto& [code, name] : kJavaExceptions) {
    if (is_in_tool_mode && kafka::to_wire(code) == error_code)
      return fmt::format("org.apache.kafka.common.errors.{}Exception: ", name);
  }
  return {};
}

}  // namespace penstock::cli
