// The second step of an offset reset. It commits exactly the previewed offsets, or refuses all of them.
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/log.h"
#include "cli/console/calls.h"
#include "cli/console/reset_state.h"
#include "cli/console/user_actions.h"
#include "cli/groups/group_admin.h"

namespace penstock::console {
namespace reset_apply {
namespace {

std::optional<std::int64_t> previous_of(const view::Offsets& previous, const view::TopicPartition& where) {
  const auto found = previous.find(where);
  return found == previous.end() ? std::nullopt : std::optional(found->second);
}

base::Result<> check_preview_holds(const view::Offsets& plan, const view::Offsets& previous,
                                   const view::CommittedOffsets& committed, const LogRanges& ranges) {
  const auto text = [](std::optional<std::int64_t> offset) {
    return offset ? std::to_string(*offset) : std::string("none");
  };
  for (const auto& [where, to] : plan) {
    const LogRange& range = ranges.at(where);
    const auto from = previous_of(previous, where);
    const auto now = offset_in(committed, where);
    std::string change = range.problem;
    if (change.empty() && now != from)
      change = fmt::format("The group's offset is now {} instead of {}.", text(now), text(from));
    if (change.empty() && (to < range.start || to > range.end))
      change =
          fmt::format("Offset {} is outside the log, which is now {} to {}.", to, range.start, range.end);
    if (!change.empty())
      return base::fail(base::Errc::kConflict,
                        fmt::format("Nothing was reset, because {} has changed since the preview. {} Preview "
                                    "the reset again.",
                                    where.to_string(), change));
  }
  return {};
}

// After a failed commit, the offsets that the coordinator now has show which partitions were reset. A commit
// that got no response may still take effect.
const char* outcome_of(const base::Result<>& commit, const base::Result<view::CommittedOffsets>& after,
                       const view::TopicPartition& where, std::int64_t to) {
  if (commit || (after && offset_in(*after, where) == to)) return "Reset";
  const base::Errc code = commit.error().code();
  const bool is_refused = code == base::Errc::kConflict || code == base::Errc::kPermissionDenied;
  return after && is_refused ? "Failed" : "Unknown";
}

}  // namespace
}  // namespace reset_apply

Answer reset_call(const Call& call) {
  CO_TRY_ASSIGN(const std::string id, needed_text(call.values, "id"));
  CO_TRY_ASSIGN(const view::Offsets plan, offsets_in_csv(call.values, "plan", id));
  CO_TRY_ASSIGN(const view::Offsets previous, offsets_in_csv(call.values, "previous", id));
  if (plan.empty()) co_return base::fail(base::Errc::kInvalidArgument, "The plan has no partitions.");
  std::set<view::TopicPartition> partitions;
  for (const auto& [where, to] : plan) partitions.insert(where);
  CO_TRY_ASSIGN(const LogRanges ranges, co_await read_log_ranges(call.admin, std::move(partitions)));
  // Kafka has no conditional commit, so the group is read last. The coordinator itself rejects the commit if
  // a member has joined by then.
  CO_TRY_ASSIGN(const auto group, co_await describe_inactive_group(call.admin, id));
  CO_TRY_ASSIGN(const auto committed, co_await read_stable_offsets(call.admin, id, group.kind));
  CO_TRY(reset_apply::check_preview_holds(plan, previous, committed, ranges));

  const base::Result<> commit = co_await cli::commit_offsets(call.admin, id, group.kind, plan);
  base::Result<view::CommittedOffsets> after;
  if (!commit) after = co_await read_stable_offsets(call.admin, id, group.kind);
  Json rows = Json::array();
  view::Offsets undo;
  std::size_t reset_count = 0;
  for (const auto& [where, to] : plan) {
    const auto from = reset_apply::previous_of(previous, where);
    const std::string outcome = reset_apply::outcome_of(commit, after, where, to);
    if (outcome == "Reset") ++reset_count;
    if (outcome != "Failed" && from && *from != to) undo[where] = *from;
    rows.push_back({{"topic", where.topic},
                    {"partition", where.partition},
                    {"from", from ? Json(*from) : Json()},
                    {"to", to},
                    {"start", ranges.at(where).start},
                    {"outcome", outcome}});
  }
  log_user_action(fmt::format("User {} reset the offsets of group {} in {} of {} partitions",
                              view::text_of(call.session.user), view::text_of(id), reset_count, plan.size()));
  co_return Json{{"partitions", std::move(rows)},
                 {"error", commit ? Json() : Json(commit.error().what())},
                 {"undo", cli::to_csv({{id, undo}}, false)}};
}

}  // namespace penstock::console
