#include "cli/groups/group_tool.h"

#include <optional>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/clock.h"
#include "cli/client/client_config.h"
#include "cli/client/kafka_tool.h"
#include "cli/client/session.h"
#include "cli/framework/output.h"
#include "cli/groups/group_admin.h"
#include "kafka/error_codes.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

namespace {

// As the library in Kafka's brokers says it.
std::string regex_error(const RE2& regex) {
  switch (regex.error_code()) {
    case RE2::ErrorBadEscape:
      return "invalid escape sequence";
    case RE2::ErrorBadCharClass:
    case RE2::ErrorBadCharRange:
      return "invalid character class range";
    case RE2::ErrorMissingBracket:
      return "missing closing ]";
    case RE2::ErrorMissingParen:
      return "missing closing )";
    case RE2::ErrorTrailingBackslash:
      return "trailing backslash at end of expression";
    case RE2::ErrorRepeatArgument:
      return "missing argument to repetition operator";
    case RE2::ErrorRepeatSize:
      return "invalid repeat count";
    case RE2::ErrorRepeatOp:
      return "invalid nested repetition operator";
    default:
      return regex.error();
  }
}

int validate_regex(const std::string& text) {
  const RE2 regex(text, RE2::Quiet);
  if (regex.ok()) {
    print_out("The regular expression `{}` is valid.\n", text);
  } else {
    print_out("The regular expression `{}` is invalid: {}.\n", text, regex_error(regex));
  }
  return 0;
}

}  // namespace

Result<ResetPlan> read_reset_plan_file(const GroupRequest& request) {
  if (request.plan_file.empty()) return ResetPlan();
  TRY_ASSIGN(const std::string text, read_file_up_to(request.plan_file, kPartitionFileBytesMax));
  auto plan = parse_reset_plan(
      text, request.groups.size() == 1 ? std::optional(request.groups.front()) : std::nullopt);
  if (!plan) return fail(plan.error().context(request.plan_file));
  return plan;
}

Result<int> run_group_tool(const Options& options, GroupKind kind) {
  const UnusedOptions unused = is_kafka_tool_mode() ? UnusedOptions::kIgnore : UnusedOptions::kRefuse;
  TRY_ASSIGN(const GroupRequest request,
             read_group_request(options, base::SystemClock().wall_ms(), unused, kind));
  for (const std::string& option : request.ignored_options)
    fmt::print(stderr, "WARN: Ignoring --{}, which has no effect in this command.\n", option);
  if (request.action == GroupAction::kValidateRegex) return validate_regex(request.regex);
  TRY_ASSIGN(const ResetPlan plan, read_reset_plan_file(request));
  TRY_ASSIGN(auto client, admin_options_of(options));
  client.call_timeout = base::milliseconds(request.timeout_ms);
  if (request.action == GroupAction::kResetOffsets && !request.executes && !options.has("dry-run")) {
    fmt::print(stderr, "WARN: No action will be performed as the --execute option is missing.\n");
  }
  Result<int> done = 0;
  run_with_admin(std::move(client), [&](kafka::AdminClient& admin) -> aio::Task<int> {
    done = co_await execute(admin, request, plan);
    co_return 0;
  });
  if (done) return *done;
  if (done.error().code() == Errc::kInvalidArgument) return fail(done.error());
  const bool is_group_missing =
      request.action == GroupAction::kDescribe && done.error().code() == Errc::kNotFound;
  const std::string exception =
      is_group_missing ? java_exception_prefix(kafka::to_wire(kafka::ErrorCode::kGroupIdNotFound)) : "";
  print_group_error(fmt::format("Executing {} group command failed due to {}{}", group_noun(kind), exception,
                                done.error().what()));
  // That a group does not exist is a valid description, except to Kafka's tool for streams groups.
  return is_group_missing && kind != GroupKind::kStreams ? 0 : 1;
}

}  // namespace penstock::cli
