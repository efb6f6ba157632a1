// `--reset-offsets` of the group tools: first all new offsets are found, then they are committed.
#include <algorithm>

#include <fmt/format.h>

#include "cli/client/tool_rules.h"
#include "cli/framework/output.h"
#include "cli/groups/group_admin.h"
#include "cli/groups/share_admin.h"
#include "cli/groups/streams_admin.h"
#include "cli/groups/tool_table.h"
#include "cli/view/group_state.h"
#include "kafka/messages/offset_commit_request.h"
#include "kafka/messages/offset_commit_response.h"

namespace penstock::cli {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using kafka::AdminClient;

namespace {

std::string join_names(const std::vector<TopicPartition>& partitions) {
  std::string text;
  for (const TopicPartition& where : partitions) text += (text.empty() ? "" : ",") + where.to_string();
  return text;
}

Task<Result<>> check_partitions(AdminClient& admin, std::set<TopicPartition> partitions) {
  std::set<std::string> topics;
  for (const TopicPartition& where : partitions) topics.insert(where.topic);
  const auto known = co_await view::known_partitions(admin, std::move(topics));
  if (!known) co_return fail(known.error());
  std::vector<TopicPartition> missing;
  std::vector<TopicPartition> leaderless;
  for (const TopicPartition& where : partitions) {
    const auto found = known->find(where);
    if (found == known->end()) {
      missing.push_back(where);
    } else if (!found->second) {
      leaderless.push_back(where);
    }
  }
  if (!missing.empty()) {
    co_return fail(Errc::kNotFound, fmt::format("The partitions \"{}\" do not exist", join_names(missing)));
  }
  if (!leaderless.empty()) {
    co_return fail(Errc::kUnavailable,
                   fmt::format("The partitions \"{}\" have no leader", join_names(leaderless)));
  }
  co_return Result<>{};
}

// No offset outside of the log.
Task<Result<Offsets>> within_logs(AdminClient& admin, Offsets wanted) {
  std::set<TopicPartition> partitions;
  for (const auto& [where, offset] : wanted) partitions.insert(where);
  const auto starts = co_await view::log_offsets(admin, partitions, kafka::kEarliestTimestamp);
  if (!starts) co_return fail(starts.error());
  const auto ends = co_await view::log_offsets(admin, std::move(partitions), kafka::kLatestTimestamp);
  if (!ends) co_return fail(ends.error());
  for (auto& [where, offset] : wanted) {
    const std::int64_t start = starts->at(where);
    const std::int64_t end = ends->at(where);
    if (offset >= start && offset <= end) continue;
    const std::int64_t nearest = offset > end ? end : start;
    fmt::print(stderr, "WARN New offset ({}) is {} offset for topic partition {}. Value will be set to {}\n",
               offset, offset > end ? "higher than latest" : "lower than earliest", where.to_string(),
               nearest);
    offset = nearest;
  }
  co_return wanted;
}

Task<Result<Offsets>> since(AdminClient& admin, std::set<TopicPartition> partitions, std::int64_t time_ms,
                            bool is_quiet) {
  auto found = co_await view::log_offsets(admin, std::move(partitions), time_ms);
  if (!found) co_return fail(found.error());
  std::set<TopicPartition> without;
  for (const auto& [where, offset] : *found) {
    if (offset >= 0) continue;
    without.insert(where);
    if (is_quiet) continue;
    print_out("\nWarn: Partition {} from topic {} is empty. Falling back to latest known offset.\n",
              where.partition, where.topic);
  }
  const auto ends = co_await view::log_offsets(admin, std::move(without), kafka::kLatestTimestamp);
  if (!ends) co_return fail(ends.error());
  for (const auto& [where, offset] : *ends) (*found)[where] = offset;
  co_return found;
}

// Where the group is, moved by `shift`; at the end where it has no offset and nothing is to be moved.
Task<Result<Offsets>> from_committed(AdminClient& admin, std::string group, GroupKind kind,
                                     std::set<TopicPartition> partitions, std::optional<std::int64_t> shift) {
  const auto committed = co_await view::committed_offsets(admin, std::move(group), kind);
  if (!committed) co_return fail(committed.error());
  Offsets offsets;
  std::set<TopicPartition> without;
  for (const TopicPartition& where : partitions) {
    const auto found = committed->find(where);
    if (found == committed->end() || found->second.offset < 0) {
      without.insert(where);
    } else if (__builtin_add_overflow(found->second.offset, shift.value_or(0), &offsets[where])) {
      offsets[where] = *shift < 0 ? INT64_MIN : INT64_MAX;
    }
  }
  if (shift && !without.empty()) {
    co_return fail(
        Errc::kInvalidArgument,
        fmt::format("Cannot shift offset for partition {} since there is no current committed offset",
                    without.begin()->to_string()));
  }
  if (shift) co_return co_await within_logs(admin, std::move(offsets));
  // A broker reports a start offset that it failed to read as missing, so the log end could skip records.
  if (kind == GroupKind::kShare) {
    for (const TopicPartition& where : without)
      fmt::print(stderr, "WARN The start offset of topic partition {} is unknown, so it is not changed\n",
                 where.to_string());
    co_return offsets;
  }
  const auto ends = co_await view::log_offsets(admin, std::move(without), kafka::kLatestTimestamp);
  if (!ends) co_return fail(ends.error());
  offsets.insert(ends->begin(), ends->end());
  co_return offsets;
}

Task<Result<std::set<TopicPartition>>> scope_of(AdminClient& admin, std::string group, GroupRequest request) {
  const bool is_streams = request.kind == GroupKind::kStreams;
  if (request.all_topics && is_streams)
    co_return co_await committed_input_partitions(admin, std::move(group));
  std::set<TopicPartition> partitions;
  if (request.all_topics) {
    CO_TRY_ASSIGN(const auto committed,
                  co_await view::committed_offsets(admin, std::move(group), request.kind));
    for (const auto& [where, offset] : committed)
      if (offset.offset >= 0 || request.reset_to != ResetTo::kShifted) partitions.insert(where);
    co_return partitions;
  }
  CO_TRY_ASSIGN(partitions, co_await partitions_of(admin, std::move(request.topics)));
  if (!is_streams || request.is_quiet) co_return partitions;
  // `kafka-streams-groups` resets only partitions that have a committed offset.
  CO_TRY(co_await check_partitions(admin, partitions));
  CO_TRY_ASSIGN(const auto committed, co_await view::committed_offsets(admin, group));
  if (std::ranges::all_of(partitions, [&](const TopicPartition& where) { return committed.contains(where); }))
    co_return partitions;
  print_group_error(fmt::format("One or more topics are not part of the group '{}'.", group));
  co_return std::set<TopicPartition>();
}

// A group that does not exist is described as dead. Setting its offsets creates it.
Task<Result<view::DescribedGroup>> describe_for_reset(AdminClient& admin, std::string id, GroupKind kind) {
  auto group = co_await view::describe_group(admin, id, kind);
  if (!group && group.error().code() == Errc::kNotFound)
    co_return view::DescribedGroup{.id = id, .state = "Dead"};
  co_return group;
}

// Returns whether the topics are gone.
Task<bool> delete_topics_after_reset(AdminClient& admin, std::string group, std::vector<std::string> topics) {
  const auto failed = co_await delete_internal_topics(admin, std::move(topics));
  if (failed.empty()) co_return true;
  const base::Error& error = failed.front().second;
  print_group_error(fmt::format(
      "Deleting internal topics for group '{}' failed {}", group,
      error.code() == Errc::kNotFound ? "because the topics do not exist." : "due to " + error.what()));
  co_return std::ranges::all_of(failed, [](const auto& one) { return one.second.code() == Errc::kNotFound; });
}

// A file may deliberately cover more groups than --group selects. Returns whether it has rows that
// --all-groups should have applied.
bool warn_of_unused_rows(const ResetPlan& from_file, const std::vector<std::string>& groups,
                         bool is_for_all) {
  const std::set<std::string> selected(groups.begin(), groups.end());
  bool has_unused = false;
  for (const auto& [group, offsets] : from_file) {
    if (selected.contains(group)) continue;
    fmt::print(stderr, "WARN Ignoring {} row(s) of group '{}', which {}\n", offsets.size(), group,
               is_for_all ? "does not exist. To create it, select it with --group" : "is not selected");
    has_unused = true;
  }
  return has_unused && is_for_all;
}

void print_plan(const ResetPlan& plan, GroupKind kind) {
  const bool is_streams = kind == GroupKind::kStreams;
  std::size_t group_width = is_streams ? 30 : 15;
  for (const auto& [group, offsets] : plan)
    if (!is_streams) group_width = std::max(group_width, group.size());
  ToolTable table({{"GROUP", group_width},
                   {"TOPIC", is_streams ? 30U : 15U, !is_streams},
                   {"PARTITION", 10},
                   {"NEW-OFFSET", is_streams ? 15U : 0U}});
  for (const auto& [group, offsets] : plan) {
    for (const auto& [where, offset] : offsets)
      table.add({group, where.topic, std::to_string(where.partition), std::to_string(offset)});
  }
  const bool is_empty = plan.empty() || (kind == GroupKind::kShare && plan.begin()->second.empty());
  print_out("\n{}", is_empty ? "" : table.text());
}

}  // namespace

Task<Result<Offsets>> new_offsets(AdminClient& admin, std::string group, GroupRequest request,
                                  Offsets planned) {
  if (request.reset_to == ResetTo::kFile) {
    std::set<TopicPartition> partitions;
    for (const auto& [where, offset] : planned) partitions.insert(where);
    CO_TRY(co_await check_partitions(admin, std::move(partitions)));
    co_return co_await within_logs(admin, std::move(planned));
  }
  auto scope = co_await scope_of(admin, group, request);
  if (!scope) co_return fail(scope.error());
  CO_TRY(co_await check_partitions(admin, *scope));
  switch (request.reset_to) {
    case ResetTo::kEarliest:
      co_return co_await view::log_offsets(admin, std::move(*scope), kafka::kEarliestTimestamp);
    case ResetTo::kLatest:
      co_return co_await view::log_offsets(admin, std::move(*scope), kafka::kLatestTimestamp);
    case ResetTo::kTime:
      co_return co_await since(admin, std::move(*scope), request.number, request.is_quiet);
    case ResetTo::kCurrent:
      co_return co_await from_committed(admin, std::move(group), request.kind, std::move(*scope),
                                        std::nullopt);
    case ResetTo::kShifted:
      co_return co_await from_committed(admin, std::move(group), request.kind, std::move(*scope),
                                        request.number);
    case ResetTo::kOffset: {
      Offsets offsets;
      for (const TopicPartition& where : *scope) offsets[where] = request.number;
      co_return co_await within_logs(admin, std::move(offsets));
    }
    case ResetTo::kFile:
    case ResetTo::kNothing:
      break;
  }
  co_return fail(Errc::kInternal, "internal error: unknown reset scenario");
}

Task<Result<>> commit_offsets(AdminClient& admin, std::string group, GroupKind kind, Offsets offsets) {
  if (offsets.empty()) co_return Result<>{};
  if (kind == GroupKind::kShare)
    co_return co_await alter_share_offsets(admin, std::move(group), std::move(offsets));
  kafka::OffsetCommitRequest request;
  request.group_id = group;
  for (const auto& [where, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().name != where.topic) {
      request.topics.emplace_back().name = where.topic;
    }
    auto& one = request.topics.back().partitions.emplace_back();
    one.partition_index = where.partition;
    one.committed_offset = offset;
    one.committed_metadata = "";
  }
  const auto response = co_await admin.ask_coordinator(group, std::move(request));
  if (!response) co_return fail(response.error());
  std::vector<TopicPartition> failed;
  std::int16_t first = 0;
  for (const auto& topic : response->topics) {
    for (const auto& one : topic.partitions) {
      if (one.error_code == 0) continue;
      failed.push_back({topic.name, one.partition_index});
      if (first == 0) first = one.error_code;
    }
  }
  if (failed.empty()) co_return Result<>{};
  co_return fail(Errc::kConflict,
                 fmt::format("Failed altering group offsets for the following partitions: [{}]: {}",
                             join_names(failed), view::group_error_text(first)));
}

Task<Result<int>> reset_offsets(AdminClient& admin, GroupRequest request, ResetPlan from_file) {
  const auto groups = co_await groups_of(admin, request);
  if (!groups) co_return fail(groups.error());
  bool is_incomplete = warn_of_unused_rows(from_file, *groups, request.all_groups);
  ResetPlan plan;
  std::map<std::string, std::vector<std::string>> internal_topics;
  for (const std::string& group : *groups) {
    Offsets& offsets = plan[group];
    auto found = co_await describe_for_reset(admin, group, request.kind);
    if (!found && request.kind == GroupKind::kShare) co_return exit_status(fail(found.error()));
    CO_TRY_ASSIGN(const auto described, std::move(found));
    if (described.state != "Empty" && described.state != "Dead") {
      if (request.kind == GroupKind::kShare) {
        fmt::print(stderr, "Share group '{}' is not empty.\n", group);
        co_return 1;
      }
      print_group_error(fmt::format(
          "Assignments can only be reset if the group '{}' is inactive, but the current state is {}.", group,
          described.state));
      is_incomplete = is_incomplete || request.reset_to != ResetTo::kFile || !request.all_groups ||
                      from_file.contains(group);
      continue;
    }
    if (request.reset_to == ResetTo::kFile && !from_file.contains(group)) {
      print_group_error(fmt::format("No reset plan for group {} found.", group));
      is_incomplete = is_incomplete || !request.all_groups;
      continue;
    }
    CO_TRY_ASSIGN(offsets, co_await new_offsets(admin, group, request, from_file[group]));
    if (offsets.empty() && described.state == "Dead" && request.all_topics && !request.all_groups) {
      fmt::print(stderr, "ERROR Group '{}' does not exist, so it has no offsets to reset\n", group);
      is_incomplete = true;
    }
    // If --input-topic was rejected, the offsets stay, and the state that belongs to them must stay too.
    const bool is_rejected = request.kind == GroupKind::kStreams && offsets.empty() && !request.all_topics;
    is_incomplete = is_incomplete || is_rejected;
    if (!described.topology || is_rejected) continue;
    CO_TRY_ASSIGN(internal_topics[group], select_internal_topics(described, request));
  }
  std::optional<base::Error> error;
  for (auto next = plan.begin(); request.executes && next != plan.end(); ++next) {
    const auto done = co_await commit_offsets(admin, next->first, request.kind, next->second);
    if (done) {
      const bool are_gone =
          co_await delete_topics_after_reset(admin, next->first, internal_topics[next->first]);
      is_incomplete = is_incomplete || !are_gone;
      continue;
    }
    if (request.kind == GroupKind::kShare) co_return fail(done.error());
    error = done.error().context("group " + next->first);
    plan.erase(next, plan.end());  // What is shown was done.
    break;
  }
  if (request.exports) {
    print_out("{}\n", to_csv(plan, request.groups.size() != 1));
  } else {
    print_plan(plan, request.kind);
  }
  if (error) co_return fail(*error);
  co_return is_incomplete ? 1 : 0;
}

}  // namespace penstock::cli
