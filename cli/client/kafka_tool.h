// How this program behaves under the name of one of Kafka's tools, so that scripts written for those work.
//
// Kafka's tools ignore some mistakes in their arguments, and exit with 0 after some failures. Under their
// names this program does the same and prints a warning. As `penstock`, or with PENSTOCK_STRICT_TOOLS=1 in
// the environment, it reports all of these as errors.
//
// Threads: the mode is set once, before a command runs.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cli/framework/command.h"

namespace penstock::cli {

// What --version prints: the release of Apache Kafka whose tools these replace.
inline constexpr std::string_view kKafkaToolsVersion = "4.4.0";

// Also ignores SIGPIPE, as a JVM does. Does nothing when PENSTOCK_STRICT_TOOLS is 1.
void enter_kafka_tool_mode();
bool is_kafka_tool_mode();

struct ToolArguments {
  std::vector<std::string> accepted;  // For Options::parse().
  std::vector<std::string> ignored;   // Words that belong to no option.
  bool asks_for_version = false;
};

// Rewrites what the option parser of Kafka's tool accepts and ours does not: `-list` for `--list`, repeated
// options, abbreviations and stray words. Everything else is left for Options::parse() to judge.
ToolArguments translate_tool_arguments(const Command& command, std::span<const std::string> args);

// Returns "org.apache.kafka.common.errors.TopicExistsException: " and the like, which scripts search the
// output for. Empty outside the tool mode, and for errors that topic and group commands do not cause.
std::string java_exception_prefix(std::int16_t error_code);

}  // namespace penstock::cli
