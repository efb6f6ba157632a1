#include "cli/groups/streams_admin.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "cli/client/kafka_tool.h"
#include "cli/framework/output.h"
#include "cli/groups/tool_table.h"
#include "cli/groups/topology_text.h"
#include "kafka/client/gap.h"
#include "kafka/messages/delete_topics_request.h"
#include "kafka/messages/delete_topics_response.h"
#include "kafka/messages/streams_group_describe_request.h"

namespace penstock::cli {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using kafka::AdminClient;

namespace {

// These are the values of TopologyDescriptionStatus in a StreamsGroupDescribe response.
constexpr std::int8_t kTopologyNotStored = 1;
constexpr std::int8_t kTopologyFetchFailed = 2;

constexpr std::int32_t kInternalTopicDeletionTimeoutMs = 30'000;

std::string labeled_tasks(const view::StreamsTasks& tasks, std::string_view prefix) {
  std::string text;
  for (const auto& [label, list] : {std::pair("ACTIVE", &tasks.active), std::pair("STANDBY", &tasks.standby),
                                    std::pair("WARMUP", &tasks.warmup)}) {
    if (!list->empty()) text += fmt::format("{}{}: ", prefix, label);
    for (const view::SubtopologyTasks& one : *list)
      text += fmt::format("{}:[{}]; ", one.subtopology, fmt::join(one.partitions, ","));
  }
  return text;
}

void print_streams_members(const view::DescribedGroup& group, bool is_verbose) {
  ToolTable table({{"GROUP", 15, true},
                   {"TARGET-ASSIGNMENT-EPOCH", 25, false, is_verbose},
                   {"TOPOLOGY-EPOCH", 14, false, is_verbose},
                   {"MEMBER", 15, true},
                   {"MEMBER-PROTOCOL", 15, false, is_verbose},
                   {"MEMBER-EPOCH", 15, false, is_verbose},
                   {"PROCESS", 15, true},
                   {"CLIENT-ID", 15, true},
                   {"ASSIGNMENTS"}});
  for (const view::GroupMember& member : group.members) {
    const view::StreamsMember streams = member.streams.value_or(view::StreamsMember{});
    table.add({group.id, std::to_string(group.target_epoch.value_or(-1)),
               std::to_string(group.topology ? group.topology->epoch : -1), member.id,
               member.is_upgraded.value_or(true) ? "streams" : "classic",
               std::to_string(member.epoch.value_or(-1)), streams.process_id, member.client_id,
               labeled_tasks(streams.tasks, "") +
                   (is_verbose ? labeled_tasks(streams.target_tasks, "TARGET-") : "")});
  }
  write_output(table.text());
}

Task<Result<>> print_streams_state(AdminClient& admin, view::DescribedGroup group, bool is_verbose) {
  CO_TRY_ASSIGN(const auto coordinator, co_await view::find_group_coordinator(admin, group.id));
  if (group.state == "Dead") print_group_error(fmt::format("Streams group '{}' does not exist.", group.id));
  if (group.state == "Empty")
    print_group_error(fmt::format("Streams group '{}' has no active members.", group.id));
  ToolTable table({{"GROUP", 15, true},
                   {"COORDINATOR (ID)", 25, true},
                   {"ASSIGNOR", 15, true},
                   {"STATE", 25},
                   {"GROUP-EPOCH", 15, false, is_verbose},
                   {"TARGET-ASSIGNMENT-EPOCH", 25, false, is_verbose},
                   {"#MEMBERS"}});
  table.add({group.id, fmt::format("{} ({})", coordinator.address, coordinator.id), group.assignor,
             group.state, std::to_string(group.epoch.value_or(-1)),
             std::to_string(group.target_epoch.value_or(-1)), std::to_string(group.members.size())});
  write_output(table.text());
  co_return Result<>{};
}

// Returns the input partitions of the active tasks. A task need not have a partition in each of its topics.
Task<Result<view::KnownPartitions>> active_task_partitions(AdminClient& admin, view::DescribedGroup group) {
  std::set<TopicPartition> assigned;
  for (view::GroupMember& member : group.members) assigned.merge(member.assigned);
  std::set<std::string> topics;
  for (const TopicPartition& where : assigned) topics.insert(where.topic);
  CO_TRY_ASSIGN(auto known, co_await view::known_partitions(admin, std::move(topics)));
  std::erase_if(known, [&](const auto& entry) { return !assigned.contains(entry.first); });
  co_return known;
}

Task<Result<>> print_streams_offsets(AdminClient& admin, view::DescribedGroup group, bool is_verbose) {
  CO_TRY_ASSIGN(const auto partitions, co_await active_task_partitions(admin, group));
  std::set<TopicPartition> online;
  for (const auto& [where, has_leader] : partitions)
    if (has_leader) online.insert(where);
  CO_TRY_ASSIGN(const auto committed, co_await view::committed_offsets(admin, group.id));
  CO_TRY_ASSIGN(Offsets starts, co_await view::log_offsets(admin, online, kafka::kEarliestTimestamp));
  CO_TRY_ASSIGN(const Offsets ends, co_await view::log_offsets(admin, online, kafka::kLatestTimestamp));
  ToolTable table({{"GROUP", 15, true},
                   {"TOPIC", 15, true},
                   {"PARTITION", 10},
                   {"CURRENT-OFFSET", 15, false, is_verbose},
                   {"LEADER-EPOCH", 15, false, is_verbose},
                   {"LOG-END-OFFSET", 15, false, is_verbose},
                   {"OFFSET-LAG", is_verbose ? 15U : 0U}});
  for (const auto& [where, has_leader] : partitions) {
    const auto offset = committed.find(where);
    const auto end = ends.find(where);
    const bool has_offset = offset != committed.end();
    const bool has_end = end != ends.end();
    const std::int64_t position = has_offset ? offset->second.offset : starts[where];
    table.add(
        {group.id, where.topic, std::to_string(where.partition), has_offset ? std::to_string(position) : "-",
         has_offset && offset->second.leader_epoch >= 0 ? std::to_string(offset->second.leader_epoch) : "-",
         has_end ? std::to_string(end->second) : "-",
         has_end ? std::to_string(end->second - position) : "-"});
  }
  write_output(table.text());
  co_return Result<>{};
}

// Returns whether the broker had a description to print.
Task<Result<bool>> print_streams_topology(AdminClient& admin, std::string group) {
  kafka::StreamsGroupDescribeRequest request;
  request.group_ids = {group};
  request.include_topology_description = true;
  CO_TRY_ASSIGN(const auto response, co_await admin.ask_coordinator(group, std::move(request)));
  if (response.groups.size() != 1)
    co_return fail(Errc::kCorrupt, "the coordinator returned no result for group " + group);
  const auto& found = response.groups.front();
  if (found.error_code != 0) co_return fail(kafka::response_error(found.error_code, found.error_message));
  if (found.topology_description) {
    print_out("{}\n", topology_text(*found.topology_description));
  } else if (found.topology_description_status == kTopologyNotStored) {
    print_group_error(fmt::format("No topology description is stored for streams group '{}'.", group));
  } else if (found.topology_description_status == kTopologyFetchFailed) {
    print_group_error(
        fmt::format("The broker failed to fetch the topology description for streams group '{}'. See the "
                    "broker logs for details.",
                    group));
  } else {
    print_group_error(fmt::format(
        "No topology description is available for streams group '{}' (status: NOT_REQUESTED).", group));
  }
  co_return found.topology_description.has_value();
}

}  // namespace

Task<Result<int>> describe_streams_groups(AdminClient& admin, GroupRequest request) {
  CO_TRY_ASSIGN(const auto ids, co_await groups_of(admin, request));
  int status = 0;
  for (const std::string& id : ids) {
    if (request.view == GroupView::kTopology) {
      CO_TRY_ASSIGN(const bool is_printed, co_await print_streams_topology(admin, id));
      if (!is_printed) status = 1;
      continue;
    }
    CO_TRY_ASSIGN(const auto group, co_await view::describe_group(admin, id, GroupKind::kStreams));
    if (request.view == GroupView::kState) {
      CO_TRY(co_await print_streams_state(admin, group, request.is_verbose));
    } else if (group.members.empty()) {
      (void)flush_output();
      fmt::print(stderr, "Streams group '{}' has no active members.\n", id);
    } else if (request.view == GroupView::kMembers) {
      print_streams_members(group, request.is_verbose);
    } else {
      CO_TRY(co_await print_streams_offsets(admin, group, request.is_verbose));
    }
  }
  co_return status;
}

Task<Result<std::set<TopicPartition>>> committed_input_partitions(AdminClient& admin, std::string group) {
  CO_TRY_ASSIGN(const auto described, co_await view::describe_group(admin, group, GroupKind::kStreams));
  CO_TRY_ASSIGN(const auto committed, co_await view::committed_offsets(admin, group));
  std::set<TopicPartition> partitions;
  for (const auto& [where, offset] : committed)
    if (described.topology && described.topology->source_topics.contains(where.topic))
      partitions.insert(where);
  co_return partitions;
}

bool has_internal_topic_name(std::string_view topic, std::string_view group) {
  static const RE2 suffix(R"(-(changelog|repartition|subscription-(registration|response)-topic|)"
                          R"(KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic)$)");
  return topic.starts_with(fmt::format("{}-", group)) && RE2::PartialMatch(std::string(topic), suffix);
}

Result<std::vector<std::string>> select_internal_topics(const view::DescribedGroup& group,
                                                        const GroupRequest& request) {
  const view::StreamsTopology topology = group.topology.value_or(view::StreamsTopology{});
  std::vector<std::string> selected;
  if (request.all_internal_topics) {
    for (const std::string& topic : topology.internal_topics) {
      if (has_internal_topic_name(topic, group.id)) {
        selected.push_back(topic);
      } else {
        print_group_error(
            fmt::format("The internal topic '{}' is not inferred as internal and thus will not be deleted "
                        "with the group '{}'.",
                        topic, group.id));
      }
    }
    return selected;
  }
  for (const std::string& topic : std::set(request.internal_topics.begin(), request.internal_topics.end())) {
    const bool is_internal =
        topology.internal_topics.contains(topic) || has_internal_topic_name(topic, group.id);
    if (!is_internal || topology.source_topics.contains(topic)) {
      return fail(Errc::kInvalidArgument,
                  fmt::format("Topic '{}' is not an internal topic of streams group '{}', so nothing was "
                              "changed. Use kafka-topics.sh to delete other topics.",
                              topic, group.id));
    }
    selected.push_back(topic);
  }
  return selected;
}

Task<std::vector<std::pair<std::string, base::Error>>> delete_internal_topics(
    AdminClient& admin, std::vector<std::string> topics) {
  std::vector<std::pair<std::string, base::Error>> failed;
  if (topics.empty()) co_return failed;
  kafka::DeleteTopicsRequest request;
  request.timeout_ms = kInternalTopicDeletionTimeoutMs;
  request.topic_names = topics;
  for (const std::string& topic : topics) request.topics.emplace_back().name = topic;
  const auto response = co_await admin.delete_topics(std::move(request));
  if (!response) {
    for (const std::string& topic : topics) failed.emplace_back(topic, response.error());
    co_return failed;
  }
  for (const auto& result : response->responses) {
    if (result.error_code == 0) continue;
    const std::string message = result.error_message.value_or(view::group_error_text(result.error_code));
    failed.emplace_back(
        result.name.value_or(""),
        kafka::response_error(result.error_code, java_exception_prefix(result.error_code) + message));
  }
  co_return failed;
}

}  // namespace penstock::cli
