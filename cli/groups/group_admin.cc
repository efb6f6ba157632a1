#include "cli/groups/group_admin.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "cli/client/kafka_tool.h"
#include "cli/framework/output.h"
#include "cli/groups/share_admin.h"
#include "cli/groups/streams_admin.h"
#include "cli/groups/tool_table.h"
#include "cli/view/group_state.h"
#include "kafka/client/gap.h"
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

Task<Result<std::vector<view::ListedGroup>>> list_groups_of_kind(AdminClient& admin,
                                                                 const GroupRequest& request) {
  if (request.kind == GroupKind::kConsumer)
    return view::list_consumer_groups(admin, request.states, request.types);
  return view::list_groups(admin, request.states, {request.kind == GroupKind::kShare ? "Share" : "Streams"});
}

Task<Result<>> print_groups(AdminClient& admin, GroupRequest request) {
  const auto groups = co_await list_groups_of_kind(admin, request);
  if (!groups) co_return fail(groups.error());
  if (!request.shows_type && !request.shows_state) {
    for (const view::ListedGroup& group : *groups) print_out("{}\n", output_name(group.id));
    co_return Result<>{};
  }
  if (request.kind != GroupKind::kConsumer) {
    ToolTable table({{"GROUP", 15, true}, {"STATE"}});
    for (const view::ListedGroup& group : *groups) table.add({group.id, group.state});
    write_output(table.text());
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

// Returns why a share group or streams group must not be deleted, or nothing. DeleteGroups accepts a group of
// any type, so the tools check the type first.
std::string deletion_obstacle(const std::vector<view::ListedGroup>& listed, const std::string& id,
                              GroupKind kind) {
  const bool is_share = kind == GroupKind::kShare;
  const auto found = std::ranges::find(listed, id, &view::ListedGroup::id);
  if (found == listed.end() && is_share) {
    return fmt::format("{}Group '{}' is not a share group.",
                       java_exception_prefix(kafka::to_wire(ErrorCode::kGroupIdNotFound)), id);
  }
  if (found == listed.end()) return fmt::format("Group '{}' does not exist or is not a streams group.", id);
  if (found->state == "Empty") return {};
  return fmt::format("{}{} group '{}' is not EMPTY.",
                     java_exception_prefix(kafka::to_wire(ErrorCode::kNonEmptyGroup)),
                     is_share ? "Share" : "Streams", id);
}

void print_group_deletions(GroupKind kind, const std::vector<std::string>& deleted,
                           const std::map<std::string, std::string>& failed) {
  const std::string names = deleted.empty() ? "" : fmt::format("'{}'", fmt::join(deleted, "', '"));
  if (failed.empty())
    return print_out("Deletion of requested {} groups ({}) was successful.\n", group_noun(kind), names);
  print_group_error(fmt::format("Deletion of some {} groups failed:", group_noun(kind)));
  for (const auto& [group, why] : failed)
    print_out("* Group '{}' could not be deleted due to: {}\n", group, why);
  if (deleted.empty()) return;
  print_out("\nThese {} groups were deleted successfully: {}{}\n", group_noun(kind), names,
            kind == GroupKind::kStreams ? "." : "");
}

// Deletes the internal topics of deleted streams groups, and returns the lines that report the outcome. Sets
// `status` to 1 if a topic remains.
Task<std::string> remove_internal_topics(AdminClient& admin,
                                         std::map<std::string, std::vector<std::string>> topics_by_group,
                                         int& status) {
  std::vector<std::string> groups;
  std::string failures;
  for (const auto& [group, topics] : topics_by_group) {
    groups.push_back(group);
    const auto failed = co_await delete_internal_topics(admin, topics);
    for (const auto& [topic, error] : failed) {
      print_out("Failed to delete internal topic: {}\n", topic);
      if (error.code() != Errc::kNotFound) status = 1;
    }
    if (failed.empty()) continue;
    failures += fmt::format("* Internal topics of the streams group '{}' could not be deleted due to: {}\n",
                            group, failed.front().second.what());
  }
  if (groups.empty()) co_return std::string();
  if (!failures.empty()) co_return "Deletion of some associated internal topics failed:\n" + failures;
  co_return fmt::format(
      "Deletion of associated internal topics of the streams groups ('{}') was successful.\n",
      fmt::join(groups, "', '"));
}

// Returns the internal topics that are to be deleted next. Only the group records which topics those are.
Task<Result<std::vector<std::string>>> remove_group(AdminClient& admin, std::string id,
                                                    GroupRequest request) {
  std::vector<std::string> topics;
  if (request.all_internal_topics) {
    CO_TRY_ASSIGN(const auto group, co_await view::describe_group(admin, id, GroupKind::kStreams));
    CO_TRY_ASSIGN(topics, select_internal_topics(group, request));
  }
  CO_TRY(co_await delete_group(admin, id));
  co_return topics;
}

// Returns the exit status, which is 0 if none of the groups exists any longer.
Task<Result<int>> remove_groups(AdminClient& admin, GroupRequest request) {
  CO_TRY_ASSIGN(const auto groups, co_await groups_of(admin, request));
  const bool checks_type = request.kind != GroupKind::kConsumer;
  std::vector<view::ListedGroup> listed;
  if (checks_type) {
    CO_TRY_ASSIGN(listed, co_await list_groups_of_kind(admin, request));
  }
  int status = 0;
  std::vector<std::string> deleted;
  std::map<std::string, std::string> failed;
  std::map<std::string, std::vector<std::string>> internal_topics;
  for (const std::string& group : groups) {
    const std::string obstacle = checks_type ? deletion_obstacle(listed, group, request.kind) : "";
    if (!obstacle.empty()) {
      failed[group] = obstacle;
      CO_TRY_ASSIGN(const auto of_all_types, co_await view::list_groups(admin, {}, {}));
      if (std::ranges::find(of_all_types, group, &view::ListedGroup::id) != of_all_types.end()) status = 1;
    } else if (const auto topics = co_await remove_group(admin, group, request)) {
      deleted.push_back(group);
      if (!topics->empty()) internal_topics[group] = *topics;
    } else {
      failed[group] = topics.error().what();
      if (topics.error().code() != Errc::kNotFound) status = 1;
    }
  }
  const std::string topics_report =
      co_await remove_internal_topics(admin, std::move(internal_topics), status);
  print_group_deletions(request.kind, deleted, failed);
  write_output(topics_report);
  co_return status;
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

Task<Result<int>> delete_offsets(AdminClient& admin, GroupRequest request) {
  const std::string group = request.groups.front();
  DeletionErrors errors;
  std::set<TopicPartition> partitions;
  if (request.kind == GroupKind::kStreams && request.all_topics) {
    CO_TRY_ASSIGN(partitions, co_await committed_input_partitions(admin, group));
    request.topics.clear();
  }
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
  if (response->error_code == kafka::to_wire(ErrorCode::kGroupIdNotFound)) co_return 0;
  co_return has_failed || std::ranges::any_of(errors, [](const auto& one) { return one.second != 0; }) ? 1
                                                                                                       : 0;
}

}  // namespace

void print_group_error(std::string_view text) { print_out("\nError: {}\n", text); }

Task<Result<>> delete_group(AdminClient& admin, std::string group) {
  kafka::DeleteGroupsRequest message;
  message.groups_names = {group};
  CO_TRY_ASSIGN(const auto response, co_await admin.ask_coordinator(group, std::move(message)));
  const auto code = response.results.empty() ? std::int16_t{-1} : response.results[0].error_code;
  if (code == 0) co_return Result<>{};
  std::string text = response.results.empty() ? "" : response.results[0].error_message.value_or("");
  if (text.empty()) text = view::group_error_text(code);
  co_return fail(kafka::response_error(code, java_exception_prefix(code) + text));
}

Task<Result<std::vector<std::string>>> groups_of(AdminClient& admin, GroupRequest request) {
  if (!request.all_groups) co_return std::move(request.groups);
  const auto listed = co_await list_groups_of_kind(admin, request);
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

Task<Result<int>> execute(AdminClient& admin, GroupRequest request, ResetPlan plan) {
  const GroupKind kind = request.kind;
  switch (request.action) {
    case GroupAction::kList:
      CO_TRY(co_await print_groups(admin, std::move(request)));
      co_return 0;
    case GroupAction::kDescribe: {
      if (kind == GroupKind::kStreams) co_return co_await describe_streams_groups(admin, std::move(request));
      auto describing =
          kind == GroupKind::kShare ? describe_share_groups(admin, request) : describe_groups(admin, request);
      CO_TRY(co_await std::move(describing));
      co_return 0;
    }
    case GroupAction::kDelete:
      co_return co_await remove_groups(admin, std::move(request));
    case GroupAction::kResetOffsets:
      co_return co_await reset_offsets(admin, std::move(request), std::move(plan));
    case GroupAction::kDeleteOffsets: {
      auto deleting =
          kind == GroupKind::kShare ? delete_share_offsets(admin, request) : delete_offsets(admin, request);
      co_return co_await std::move(deleting);
    }
    case GroupAction::kValidateRegex:
      break;  // Needs no cluster.
  }
  co_return fail(Errc::kInternal, "internal error: unknown action");
}

}  // namespace penstock::cli
