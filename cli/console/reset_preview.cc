// The first step of an offset reset. It plans as `penstock groups reset` does, and changes nothing.
#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "cli/console/calls.h"
#include "cli/console/reset_state.h"
#include "cli/groups/group_admin.h"

namespace penstock::console {
namespace reset_preview {
namespace {

using base::Errc;
using base::fail;
using base::Result;
using cli::ResetTo;
using view::TopicPartition;

// JavaScript cannot send a larger integer exactly.
constexpr std::int64_t kNumberMax = (std::int64_t{1} << 53) - 1;

struct Target {
  ResetTo to = ResetTo::kNothing;
  std::int64_t number = 0;
  view::Offsets listed{};  // These are the offsets of ResetTo::kFile.
};

Result<Target> target_of(const Json& values, const std::string& id) {
  const std::string to = text_in(values, "to").value_or("");
  if (to == "earliest") return Target{ResetTo::kEarliest};
  if (to == "latest") return Target{ResetTo::kLatest};
  if (to == "csv") {
    TRY_ASSIGN(view::Offsets listed, offsets_in_csv(values, "csv", id));
    return Target{ResetTo::kFile, 0, std::move(listed)};
  }
  if (to != "time" && to != "offset" && to != "shift")
    return fail(Errc::kInvalidArgument, "to must be earliest, latest, time, offset, shift or csv.");
  TRY_ASSIGN(const auto number,
             needed_number(values, to.c_str(), to == "shift" ? -kNumberMax : 0, kNumberMax));
  return Target{to == "time"     ? ResetTo::kTime
                : to == "offset" ? ResetTo::kOffset
                                 : ResetTo::kShifted,
                number};
}

// Without `topic`, it selects all partitions of the topics in which the group has offsets. The arguments
// outlive the call.
aio::Task<Result<std::set<TopicPartition>>> selected_partitions(const Call& call, const Target& target,
                                                                const view::DescribedGroup& group,
                                                                const view::CommittedOffsets& committed) {
  std::set<TopicPartition> partitions;
  if (target.to == ResetTo::kFile) {
    for (const auto& [where, offset] : target.listed) partitions.insert(where);
    co_return partitions;
  }
  if (call.values.contains("topic")) {
    CO_TRY_ASSIGN(const std::string text, needed_text(call.values, "topic"));
    CO_TRY_ASSIGN(const cli::TopicScope scope, cli::read_topic_scope(text));
    auto found = co_await cli::partitions_of(call.admin, std::vector(1, scope));
    if (!found && found.error().code() == Errc::kNotFound)
      co_return fail(Errc::kNotFound, "Topic " + scope.topic + " does not exist.");
    co_return found;
  }
  std::set<std::string> topics;
  for (const auto& [where, offset] : committed) {
    // Repartition topics keep their offsets, because replaying them would count their records twice.
    if (group.topology && !group.topology->source_topics.contains(where.topic)) continue;
    partitions.insert(where);
    topics.insert(where.topic);
  }
  CO_TRY_ASSIGN(const auto known, co_await view::known_partitions(call.admin, std::move(topics)));
  for (const auto& [where, has_leader] : known) partitions.insert(where);
  co_return partitions;
}

// Plans the partitions whose range is known. The arguments outlive the call.
aio::Task<Result<view::Offsets>> plan_offsets(kafka::AdminClient& admin, const view::DescribedGroup& group,
                                              const Target& target, const LogRanges& ranges) {
  cli::GroupRequest request;
  request.kind = group.kind;
  request.reset_to = target.to;
  request.number = target.number;
  request.is_quiet = true;
  view::Offsets listed;
  for (const auto& [where, range] : ranges) {
    if (!range.problem.empty()) continue;
    request.topics.push_back({where.topic, {where.partition}});
    if (target.to == ResetTo::kFile) listed[where] = target.listed.at(where);
  }
  CO_TRY_ASSIGN(auto offsets,
                co_await cli::new_offsets(admin, group.id, std::move(request), std::move(listed)));
  std::erase_if(offsets,
                [&](const auto& entry) { return entry.second < 0 || !ranges.contains(entry.first); });
  if (target.to != ResetTo::kTime) co_return offsets;
  // A partition without a later record gets its end offset. The end that was read before the search skips no
  // record that has arrived since.
  for (auto& [where, offset] : offsets) offset = std::min(offset, ranges.at(where).end);
  co_return offsets;
}

// Says why the new offset is not the one that was requested.
std::string note_on(const Target& target, const TopicPartition& where, const LogRange& range,
                    std::optional<std::int64_t> from, std::int64_t to) {
  if (target.to == ResetTo::kTime && to == range.end)
    return "No record is at or after this time, so this is the end offset.";
  const bool is_clamped = (target.to == ResetTo::kOffset && to != target.number) ||
                          (target.to == ResetTo::kShifted && to - from.value_or(0) != target.number) ||
                          (target.to == ResetTo::kFile && to != target.listed.at(where));
  return is_clamped ? "The requested offset is outside the log, so this is the nearest one." : "";
}

Json preview_json(const std::string& id, const Target& target, const LogRanges& ranges,
                  const view::CommittedOffsets& committed, const view::Offsets& planned) {
  Json rows = Json::array();
  view::Offsets previous;
  for (const auto& [where, range] : ranges) {
    const auto from = offset_in(committed, where);
    Json row = {
        {"topic", where.topic}, {"partition", where.partition}, {"from", from ? Json(*from) : Json()}};
    row["start"] = range.start >= 0 ? Json(range.start) : Json();
    if (const auto to = planned.find(where); to != planned.end()) {
      row["to"] = to->second;
      row["note"] = note_on(target, where, range, from, to->second);
      if (from) previous[where] = *from;
    } else {
      row["to"] = nullptr;
      row["note"] = range.problem.empty() ? "The leader did not report the new offset." : range.problem;
    }
    rows.push_back(std::move(row));
  }
  return {{"partitions", std::move(rows)},
          {"plan", cli::to_csv({{id, planned}}, false)},
          {"previous", cli::to_csv({{id, previous}}, false)}};
}

}  // namespace
}  // namespace reset_preview

Answer reset_preview_call(const Call& call) {
  CO_TRY_ASSIGN(const std::string id, needed_text(call.values, "id"));
  CO_TRY_ASSIGN(const auto target, reset_preview::target_of(call.values, id));
  CO_TRY_ASSIGN(const auto group, co_await describe_inactive_group(call.admin, id));
  CO_TRY_ASSIGN(const auto committed, co_await read_stable_offsets(call.admin, id, group.kind));
  CO_TRY_ASSIGN(auto partitions, co_await reset_preview::selected_partitions(call, target, group, committed));
  if (partitions.empty())
    co_return base::fail(base::Errc::kInvalidArgument,
                         target.to == cli::ResetTo::kFile
                             ? "Invalid offsets: the list is empty."
                             : "The group has no offsets in a topic that you may describe. Enter a topic.");
  CO_TRY_ASSIGN(LogRanges ranges, co_await read_log_ranges(call.admin, std::move(partitions)));
  for (auto& [where, range] : ranges) {
    if (target.to == cli::ResetTo::kShifted && range.problem.empty() && !offset_in(committed, where))
      range.problem = "The group has no offset to shift in this partition.";
  }
  CO_TRY_ASSIGN(const auto planned, co_await reset_preview::plan_offsets(call.admin, group, target, ranges));
  co_return reset_preview::preview_json(id, target, ranges, committed, planned);
}

}  // namespace penstock::console
