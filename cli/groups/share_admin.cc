#include "cli/groups/share_admin.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/framework/output.h"
#include "cli/groups/tool_table.h"
#include "kafka/client/gap.h"
#include "kafka/error_codes.h"
#include "kafka/messages/alter_share_group_offsets_request.h"
#include "kafka/messages/alter_share_group_offsets_response.h"
#include "kafka/messages/delete_share_group_offsets_request.h"
#include "kafka/messages/delete_share_group_offsets_response.h"

namespace penstock::cli {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using kafka::AdminClient;

namespace {

std::string share_number_cell(std::int64_t number) { return number < 0 ? "-" : std::to_string(number); }

std::string share_error_text(std::int16_t code, const std::optional<std::string>& message) {
  return message && !message->empty() ? *message : view::group_error_text(code);
}

void report_inactive_share_group(const view::DescribedGroup& group) {
  if (group.state == "Dead") print_group_error(fmt::format("Share group '{}' does not exist.", group.id));
  (void)flush_output();
  if (group.state == "Empty") fmt::print(stderr, "\nShare group '{}' has no active members.\n", group.id);
}

Task<Result<>> print_share_offsets(AdminClient& admin, std::string group, bool is_verbose) {
  CO_TRY_ASSIGN(const auto offsets, co_await view::committed_offsets(admin, group, GroupKind::kShare));
  if (offsets.empty()) {
    print_out("\nShare group '{}' has no offset information.\n", output_name(group));
    co_return Result<>{};
  }
  ToolTable table({{"GROUP", 15, true},
                   {"TOPIC", 15, true},
                   {"PARTITION", 10},
                   {"LEADER-EPOCH", 13, false, is_verbose},
                   {"START-OFFSET", 13},
                   {"LAG"}});
  for (const auto& [where, start] : offsets) {
    table.add({group, where.topic, std::to_string(where.partition), share_number_cell(start.leader_epoch),
               share_number_cell(start.offset), share_number_cell(start.share_lag.value_or(-1))});
  }
  print_out("\n{}", table.text());
  co_return Result<>{};
}

void print_share_members(const view::DescribedGroup& group, bool is_verbose) {
  report_inactive_share_group(group);
  if (group.members.empty()) return;
  std::map<std::string_view, const view::GroupMember*> by_id;
  for (const view::GroupMember& member : group.members) by_id[member.id] = &member;
  ToolTable table({{"GROUP", 15, true},
                   {"CONSUMER-ID", 15, true},
                   {"HOST", 15, true},
                   {"CLIENT-ID", 15, true},
                   {"#PARTITIONS", 12},
                   {"MEMBER-EPOCH", 13, false, is_verbose},
                   {"ASSIGNMENT"}});
  for (const auto& [id, member] : by_id) {
    table.add({group.id, member->id, member->host, member->client_id, std::to_string(member->assigned.size()),
               std::to_string(member->epoch.value_or(-1)),
               member->assigned.empty() ? "" : assignment_text(member->assigned)});
  }
  print_out("\n{}", table.text());
}

Task<Result<>> print_share_state(AdminClient& admin, view::DescribedGroup group, bool is_verbose) {
  CO_TRY_ASSIGN(const auto coordinator, co_await view::find_group_coordinator(admin, group.id));
  report_inactive_share_group(group);
  ToolTable table({{"GROUP", 15, true},
                   {"COORDINATOR (ID)", 25, true},
                   {"STATE", 15},
                   {"GROUP-EPOCH", 12, false, is_verbose},
                   {"ASSIGNMENT-EPOCH", 17, false, is_verbose},
                   {"#MEMBERS"}});
  table.add({group.id, fmt::format("{}  ({})", coordinator.address, coordinator.id), group.state,
             std::to_string(group.epoch.value_or(-1)), std::to_string(group.target_epoch.value_or(-1)),
             std::to_string(group.members.size())});
  print_out("\n{}", table.text());
  co_return Result<>{};
}

}  // namespace

Task<Result<>> describe_share_groups(AdminClient& admin, GroupRequest request) {
  CO_TRY_ASSIGN(const auto ids, co_await groups_of(admin, request));
  // Nothing is printed if one of the groups is missing.
  std::vector<view::DescribedGroup> groups;
  for (const std::string& id : ids) {
    CO_TRY_ASSIGN(auto group, co_await view::describe_group(admin, id, GroupKind::kShare));
    groups.push_back(std::move(group));
  }
  for (const view::DescribedGroup& group : groups) {
    if (request.view == GroupView::kMembers) {
      print_share_members(group, request.is_verbose);
    } else if (request.view == GroupView::kState) {
      CO_TRY(co_await print_share_state(admin, group, request.is_verbose));
    } else {
      CO_TRY(co_await print_share_offsets(admin, group.id, request.is_verbose));
    }
  }
  co_return Result<>{};
}

Task<Result<int>> delete_share_offsets(AdminClient& admin, GroupRequest request) {
  std::map<std::string, std::string> statuses;
  kafka::DeleteShareGroupOffsetsRequest message;
  message.group_id = request.groups.front();
  for (const TopicScope& scope : request.topics) {
    if (statuses.emplace(scope.topic, "Error: The response has no result for this topic.").second)
      message.topics.push_back({.topic_name = scope.topic});
  }
  CO_TRY_ASSIGN(const auto response,
                co_await admin.ask_coordinator(request.groups.front(), std::move(message)));
  if (response.error_code != 0) {
    const std::string error = share_error_text(response.error_code, response.error_message);
    print_group_error(error);
    for (auto& [topic, status] : statuses) status = "Error: " + error;
  }
  for (const auto& topic : response.responses) {
    statuses[topic.topic_name] = topic.error_code == 0
                                     ? "Successful"
                                     : "Error: " + share_error_text(topic.error_code, topic.error_message);
  }
  ToolTable table({{"TOPIC", 15, true}, {"STATUS"}});
  for (const auto& [topic, status] : statuses) table.add({topic, status});
  print_out("\n{}", table.text());
  if (response.error_code == kafka::to_wire(kafka::ErrorCode::kGroupIdNotFound)) co_return 0;
  co_return std::ranges::all_of(statuses, [](const auto& one) { return one.second == "Successful"; }) ? 0 : 1;
}

Task<Result<>> alter_share_offsets(AdminClient& admin, std::string group, Offsets offsets) {
  kafka::AlterShareGroupOffsetsRequest request;
  request.group_id = group;
  for (const auto& [where, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().topic_name != where.topic)
      request.topics.emplace_back().topic_name = where.topic;
    request.topics.back().partitions.push_back({.partition_index = where.partition, .start_offset = offset});
  }
  CO_TRY_ASSIGN(const auto response, co_await admin.ask_coordinator(group, std::move(request)));
  std::string error;
  std::vector<std::string> failed;
  if (response.error_code != 0) {
    error = share_error_text(response.error_code, response.error_message);
    for (const auto& [where, offset] : offsets) failed.push_back(where.to_string());
  }
  for (const auto& topic : response.responses) {
    for (const auto& one : topic.partitions) {
      if (one.error_code == 0 || response.error_code != 0) continue;
      if (failed.empty()) error = share_error_text(one.error_code, one.error_message);
      failed.push_back(TopicPartition{topic.topic_name, one.partition_index}.to_string());
    }
  }
  if (failed.empty()) co_return Result<>{};
  co_return fail(Errc::kConflict,
                 fmt::format("{} Failed altering group offsets for the following partitions: [{}]", error,
                             fmt::join(failed, ", ")));
}

}  // namespace penstock::cli
