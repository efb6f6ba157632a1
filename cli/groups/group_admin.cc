#include "cli/groups/group_admin.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "cli/client/kafka_tool.h"
#include "cli/framework/output.h"
#include "cli/view/gap.h"
#include "cli/view/group_state.h"
#include "kafka/error_codes.h"
#include "kafka/messages/delete_groups_request.h"
#include "kafka/messages/delete_groups_response.h"
#include "kafka/messages/offset_delete_request.h"
#include "kafka/messages/offset_delete_response.h"

namespace penstock::cli {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using kafka::AdminClient;
using kafka::ErrorCode;

namespace {

Task<Result<>> print_groups(AdminClient& admin, GroupRequest request) {
  const auto groups =
      co_await view::list_consumer_groups(admin, std::move(request.states), std::move(request.types));
  if (!groups) co_return fail(groups.error());
  if (!request.shows_type && !request.shows_state) {
    for (const view::ListedGroup& group : *groups) print_out("{}\n", output_name(group.id));
    co_return Result<>{};
  }
  std::size_t width = 15;
  for (const view::ListedGroup& group : *groups) width = std::max(width, group.id.size());
  const auto print_row = [&](std::string_view id, std::string_view type, std::string_view state) {
    print_out("{:<{}}", id, width + 10);
    if (request.shows_type) print_out(" {:<20}", type);
    if (request.shows_state) print_out(" {:<20}", state);
    print_out("\n");
  };
  print_row("GROUP", "TYPE", "STATE");
  for (const view::ListedGroup& group : *groups) print_row(output_name(group.id), group.type, group.state);
  co_return Result<>{};
}

Task<Result<>> remove_groups(AdminClient& admin, GroupRequest request) {
  const auto groups = co_await groups_of(admin, std::move(request));
  if (!groups) co_return fail(groups.error());
  std::vector<std::string> deleted;
  std::vector<std::pair<std::string, std::string>> failed;
  for (const std::string& group : *groups) {
    if (const auto done = co_await delete_group(admin, group)) {
      deleted.push_back(fmt::format("'{}'", group));
    } else {
      failed.emplace_back(group, done.error().what());
    }
  }
  if (failed.empty()) {
    print_out("Deletion of requested consumer groups ({}) was successful.\n", fmt::join(deleted, ", "));
    co_return Result<>{};
  }
  print_group_error("Deletion of some consumer groups failed:");
  for (const auto& [group, why] : failed)
    print_out("* Group '{}' could not be deleted due to: {}\n", group, why);
  if (!deleted.empty())
    print_out("\nThese consumer groups were deleted successfully: {}\n", fmt::join(deleted, ", "));
  co_return Result<>{};
}

// What became of each partition; -1 stands for a topic that is not there.
using DeletionErrors = std::map<TopicPartition, std::int16_t>;

void print_deletions(const DeletionErrors& errors) {
  std::size_t width = 15;
  for (const auto& [where, code] : errors) width = std::max(width, where.topic.size());
  print_out("\n{:<{}} {:<10} {:<15}", "TOPIC", width, "PARTITION", "STATUS");
  for (const auto& [where, code] : errors) {
    const std::string status = code == 0 ? "Successful" : "Error: " + view::group_error_text(code);
    print_out("\n{:<{}} {:<10} {:<15}", where.topic, width,
              where.partition < 0 ? "-" : std::to_string(where.partition), status);
  }
  print_out("\n");
}

Task<Result<>> delete_offsets(AdminClient& admin, GroupRequest request) {
  const std::string group = request.groups.front();
  DeletionErrors errors;
  std::set<TopicPartition> partitions;
  for (TopicScope& topic : request.topics) {
    const std::string name = topic.topic;
    auto found = co_await partitions_of(admin, {std::move(topic)});
    if (found) {
      partitions.merge(*found);
    } else if (found.error().code() == Errc::kNotFound) {
      errors[{name, -1}] = kafka::to_wire(ErrorCode::kUnknownTopicOrPartition);
    } else {
      co_return fail(found.error());
    }
  }
  kafka::OffsetDeleteRequest message;
  message.group_id = group;
  for (const TopicPartition& where : partitions) {
    if (message.topics.empty() || message.topics.back().name != where.topic) {
      message.topics.emplace_back().name = where.topic;
    }
    message.topics.back().partitions.emplace_back().partition_index = where.partition;
    errors[where] = 0;
  }
  const auto response = co_await admin.ask_coordinator(group, std::move(message));
  if (!response) co_return fail(response.error());
  bool has_failed = response->error_code != 0;
  for (const auto& where : partitions) errors[where] = response->error_code;
  for (const auto& topic : response->topics) {
    for (const auto& one : topic.partitions) {
      has_failed = has_failed || one.error_code != 0;
      errors[{topic.name, one.partition_index}] = one.error_code;
    }
  }
  if (response->error_code != 0) {
    print_group_error(view::group_error_text(response->error_code));
  } else if (has_failed) {
    print_group_error("Encountered some partition-level error, see the follow-up details.");
  } else {
    print_out("Request succeeded for deleting offsets from group {}.\n", group);
  }
  print_deletions(errors);
  co_return Result<>{};
}

}  // namespace

void print_group_error(std::string_view text) { print_out("\nError: {}\n", text); }

Task<Result<>> delete_group(AdminClient& admin, std::string group) {
  kafka::DeleteGroupsRequest message;
  message.groups_names = {group};
  CO_TRY_ASSIGN(const auto response, co_await admin.ask_coordinator(group, std::move(message)));
  const auto code = response.results.empty() ? std::int16_t{-1} : response.results[0].error_code;
  if (code != 0)
    co_return fail(view::refusal(code, java_exception_prefix(code) + view::group_error_text(code)));
  co_return Result<>{};
}

Task<Result<std::vector<std::string>>> groups_of(AdminClient& admin, GroupRequest request) {
  if (!request.all_groups) co_return std::move(request.groups);
  const auto listed = co_await view::list_consumer_groups(admin, {}, {});
  if (!listed) co_return fail(listed.error());
  std::vector<std::string> groups;
  for (const view::ListedGroup& group : *listed) groups.push_back(group.id);
  co_return groups;
}

Task<Result<std::set<TopicPartition>>> partitions_of(AdminClient& admin, std::vector<TopicScope> topics) {
  std::set<std::string> whole;
  std::set<TopicPartition> partitions;
  for (const TopicScope& topic : topics) {
    if (topic.partitions.empty()) whole.insert(topic.topic);
    for (const std::int32_t partition : topic.partitions) partitions.insert({topic.topic, partition});
  }
  if (whole.empty()) co_return partitions;
  const auto known = co_await view::known_partitions(admin, whole);
  if (!known) co_return fail(known.error());
  for (const auto& [where, has_leader] : *known) {
    partitions.insert(where);
    whole.erase(where.topic);
  }
  if (!whole.empty()) {
    co_return fail(Errc::kNotFound,
                   view::group_error_text(kafka::to_wire(ErrorCode::kUnknownTopicOrPartition)));
  }
  co_return partitions;
}

Task<Result<>> execute(AdminClient& admin, GroupRequest request, ResetPlan plan) {
  switch (request.action) {
    case GroupAction::kList:
      co_return co_await print_groups(admin, std::move(request));
    case GroupAction::kDescribe:
      co_return co_await describe_groups(admin, std::move(request));
    case GroupAction::kDelete:
      co_return co_await remove_groups(admin, std::move(request));
    case GroupAction::kResetOffsets:
      co_return co_await reset_offsets(admin, std::move(request), std::move(plan));
    case GroupAction::kDeleteOffsets:
      co_return co_await delete_offsets(admin, std::move(request));
    case GroupAction::kValidateRegex:
      break;  // Needs no cluster.
  }
  co_return fail(Errc::kInternal, "internal error: unknown action");
}

}  // namespace penstock::cli
