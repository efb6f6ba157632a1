#include "cli/console/reset_state.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "cli/console/calls.h"
#include "cli/groups/reset_plan.h"
#include "kafka/groups/group_reader.h"

namespace penstock::console {

using base::Errc;
using base::fail;
using base::Result;

aio::Task<Result<view::DescribedGroup>> describe_inactive_group(kafka::AdminClient& admin, std::string id) {
  auto group = co_await view::describe_any_group(admin, std::move(id));
  if (group ? group->state == "Dead" : group.error().code() == Errc::kNotFound)
    co_return fail(Errc::kNotFound, "The group does not exist.");
  if (!group) co_return fail(group.error().context("Failed to describe the group"));
  if (group->state == "Empty" && group->members.empty()) co_return group;
  co_return fail(Errc::kConflict,
                 fmt::format("The group is {} and has {} active member(s), so nothing was reset. Stop its "
                             "consumers, and preview the reset again.",
                             group->state, group->members.size()));
}

aio::Task<Result<view::CommittedOffsets>> read_stable_offsets(kafka::AdminClient& admin, std::string id,
                                                              view::GroupKind kind) {
  const auto send = [&admin, &id](auto request) {
    if constexpr (requires { request.require_stable; }) request.require_stable = true;
    return admin.ask_coordinator(id, std::move(request));
  };
  constexpr const char* kFailure = "Failed to read the group's offsets";
  const std::vector<std::string> ids = {id};
  auto replies = co_await view::read_group_offsets(send, kind == view::GroupKind::kShare, ids);
  if (!replies) co_return fail(replies.error().context(kFailure));
  if (replies->size() != 1) co_return fail(Errc::kCorrupt, "The coordinator returned no offsets.");
  auto& reply = replies->front();
  if (reply.error_code != 0) co_return fail(kafka::response_error(reply.error_code).context(kFailure));
  if (!reply.partition_errors.empty())
    co_return fail(kafka::response_error(*reply.partition_errors.begin()).context(kFailure));
  co_return std::move(reply.value);
}

std::optional<std::int64_t> offset_in(const view::CommittedOffsets& offsets,
                                      const view::TopicPartition& where) {
  const auto found = offsets.find(where);
  if (found == offsets.end() || found->second.offset < 0) return std::nullopt;
  return found->second.offset;
}

aio::Task<Result<LogRanges>> read_log_ranges(kafka::AdminClient& admin,
                                             std::set<view::TopicPartition> partitions) {
  if (partitions.size() > kResetPartitionsMax)
    co_return fail(
        Errc::kInvalidArgument,
        fmt::format("The console resets at most {} partitions at once, but {} are selected. Select "
                    "one topic, or use `penstock groups reset`.",
                    kResetPartitionsMax, partitions.size()));
  std::set<std::string> topics;
  for (const view::TopicPartition& where : partitions) topics.insert(where.topic);
  CO_TRY_ASSIGN(const auto known, co_await view::known_partitions(admin, std::move(topics)));
  LogRanges ranges;
  std::set<view::TopicPartition> led;
  for (const view::TopicPartition& where : partitions) {
    const auto found = known.find(where);
    if (found == known.end()) {
      ranges[where].problem = "The partition does not exist.";
    } else if (!found->second) {
      ranges[where].problem = "The partition has no leader, so its offsets are unknown.";
    } else {
      led.insert(where);
    }
  }
  CO_TRY_ASSIGN(const auto starts, co_await view::log_offsets(admin, led, kafka::kEarliestTimestamp));
  CO_TRY_ASSIGN(const auto ends, co_await view::log_offsets(admin, led, kafka::kLatestTimestamp));
  for (const view::TopicPartition& where : led) {
    LogRange& range = ranges[where];
    if (starts.contains(where)) range.start = starts.at(where);
    if (ends.contains(where)) range.end = ends.at(where);
    if (range.start < 0 || range.end < 0)
      range.problem = "The leader did not report the partition's offsets.";
  }
  co_return ranges;
}

Result<view::Offsets> offsets_in_csv(const view::Json& values, const char* name, const std::string& id) {
  const auto text = text_in(values, name);
  if (!text) return fail(Errc::kInvalidArgument, fmt::format("{} must be a string.", name));
  auto plan = cli::parse_reset_plan(*text, id);
  if (!plan) return fail(plan.error().context("Invalid offsets"));
  view::Offsets offsets = std::move((*plan)[id]);
  if (plan->size() > 1) return fail(Errc::kInvalidArgument, "Invalid offsets: a row names another group.");
  return offsets;
}

}  // namespace penstock::console
