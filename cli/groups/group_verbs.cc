// `penstock groups VERB`.
#include <fnmatch.h>

#include <charconv>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/client/answer.h"
#include "cli/framework/columns.h"
#include "cli/framework/time_text.h"
#include "cli/framework/verbs.h"
#include "cli/framework/words.h"
#include "cli/groups/group_admin.h"
#include "cli/groups/group_tool.h"
#include "cli/kube/names.h"
#include "cli/view/json.h"
#include "operator/doctor/rules/words.h"
#include "operator/resources/values/duration.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using nlohmann::json;

// "a,b,c and 4 more"
std::string topics_text(Names topics) {
  constexpr std::size_t kShownMax = 3;
  const std::string more =
      topics.size() > kShownMax ? fmt::format(" and {} more", topics.size() - kShownMax) : "";
  topics.resize(std::min(topics.size(), kShownMax));
  return fmt::format("{}{}", fmt::join(topics, ","), more);
}

// "3m5s", ">2h0m"; empty when it is not known.
std::string behind_text(const std::optional<view::LagTime>& time) {
  return time ? (time->is_least ? ">" : "") + diagnosis::span_text(time->ms) : "";
}

// Returns "12" or ">=12", or an empty string if the lag is unknown. It explains a lower bound in the hint.
std::string total_lag_text(const view::Group& group, Answer& answer) {
  if (!group.lag() || !group.may_have_hidden_lag) return number_text(group.lag());
  answer.hint = "A lag with >= leaves out any topics of the group that you are not authorized to describe.";
  return ">=" + number_text(group.lag());
}

// ERRORS: about the first that is missing.
Task<Result<view::Groups>> read_named_groups(Asked asked) {
  const Names& ids = asked.options.positional();
  CO_TRY_ASSIGN(view::Groups found,
                co_await view::read_groups(asked.admin, {.ids = ids, .patience = asked.patience}));
  for (const std::string& id : ids) {
    if (found.group(id) != nullptr) continue;
    const auto gap = std::ranges::find(found.gaps, "groups", &view::Gap::what);
    if (gap == found.gaps.end()) co_return fail(co_await no_such(asked.admin, "GROUP", id));
    co_return fail(
        gap->why.code(),
        fmt::format("group '{}' was not found, but the list of groups is incomplete: could not read {}",
                    printable(id), gap->to_string()));
  }
  co_return found;
}

Task<Result<Answer>> list_groups_verb(Asked asked) {
  CO_TRY_ASSIGN(view::Groups found, co_await view::read_groups(asked.admin, {.patience = asked.patience}));
  Answer answer{.json = {{"groups", json::array()}}, .gaps = std::move(found.gaps)};
  Columns table({"NAME", "STATE", "MEMBERS", "LAG", "BEHIND", "TOPICS", "TYPE"});
  const Names& patterns = asked.options.positional();
  for (const view::Group& group : found.groups) {
    const auto matches = [&](const std::string& pattern) {
      return ::fnmatch(pattern.c_str(), group.id.c_str(), 0) == 0;
    };
    if (!patterns.empty() && std::ranges::none_of(patterns, matches)) continue;
    if (base::to_lower(asked.options.value_or("type", group.type)) != base::to_lower(group.type)) continue;
    const Names topics = group.topics();
    if (const auto topic = asked.options.value("topic"); topic && !std::ranges::binary_search(topics, *topic))
      continue;
    if (asked.format != Format::kTable) answer.json["groups"].push_back(view::summary_of(group));
    table.add({group.id, group.state, group.is_described ? std::to_string(group.members.size()) : "",
               total_lag_text(group, answer), behind_text(group.lag_time()), topics_text(topics),
               group.type});
  }
  answer.text = table.text();
  if (found.groups.empty() && answer.gaps.empty())
    answer.hint = fmt::format("No groups found that you are authorized to see. To create one, run {}.",
                              command_line("consume TOPIC --group NAME"));
  co_return answer;
}

// Returns the line with the epochs, which classic groups lack, and one with any missing source topics.
std::string group_epochs_text(const view::Group& group) {
  if (!group.epoch) return {};
  std::string text = fmt::format("Group epoch {}, target assignment epoch {}", *group.epoch,
                                 number_text(group.target_epoch));
  if (group.topology) text += fmt::format(", topology epoch {}", group.topology->epoch);
  if (!group.assignor.empty()) text += ", assignor " + printable(group.assignor);
  if (!group.missing_topics.empty())
    text += "\nMissing source topics: " + printable(fmt::format("{}", fmt::join(group.missing_topics, ", ")));
  return text + "\n";
}

std::string group_partitions_text(const view::Group& group) {
  Columns table({"TOPIC", "PARTITION", group.kind == GroupKind::kShare ? "START" : "COMMITTED", "END", "LAG",
                 "BEHIND", "CLIENT", "HOST"});
  for (const view::GroupPartition& one : group.partitions) {
    const view::GroupMember* member = one.member ? &group.members[*one.member] : nullptr;
    const std::string shared = one.member_count > 1 ? fmt::format("({})", one.member_count) : "";
    table.add({one.where.topic, std::to_string(one.where.partition), number_text(one.committed),
               number_text(one.end_offset), number_text(one.lag()),
               !one.lag_time && one.has_lost_records() ? "deleted" : behind_text(one.lag_time),
               member != nullptr ? member->client_id : shared, member != nullptr ? member->host : ""});
  }
  return table.text();
}

// Returns task IDs as Kafka Streams logs them: "active:0_0,0_1;standby:1_0".
std::string task_ids_text(const view::StreamsTasks& tasks) {
  std::vector<std::string> parts;
  for (const auto& [role, list] : {std::pair("active", &tasks.active), std::pair("standby", &tasks.standby),
                                   std::pair("warmup", &tasks.warmup)}) {
    std::vector<std::string> ids;
    for (const view::SubtopologyTasks& one : *list) {
      for (const std::int32_t partition : one.partitions)
        ids.push_back(fmt::format("{}_{}", one.subtopology, partition));
    }
    if (!ids.empty()) parts.push_back(fmt::format("{}:{}", role, fmt::join(ids, ",")));
  }
  return fmt::format("{}", fmt::join(parts, ";"));
}

std::string group_members_text(const view::Group& group) {
  const bool has_target = group.epoch && group.kind != GroupKind::kShare;
  Names titles = {"MEMBER", "INSTANCE", "CLIENT", "HOST", "PARTITIONS"};
  if (group.epoch)
    titles.insert(titles.end(), {"EPOCH", group.kind == GroupKind::kStreams ? "TASKS" : "ASSIGNMENT"});
  if (has_target) titles.emplace_back("TARGET");
  Columns table(titles);
  for (const view::GroupMember& one : group.members) {
    Names row = {one.id,
                 one.instance_id,
                 one.client_id,
                 one.host,
                 std::to_string(one.assigned.size()),
                 number_text(one.epoch),
                 one.streams ? task_ids_text(one.streams->tasks) : assignment_text(one.assigned),
                 one.streams ? task_ids_text(one.streams->target_tasks) : assignment_text(one.target)};
    row.resize(titles.size());
    table.add(std::move(row));
  }
  return table.text();
}

std::string group_text(const view::Group& group, const std::string& lag) {
  std::string text = fmt::format("Group {}: {}, {}, ", printable(group.id), printable(group.state),
                                 counted(std::ssize(group.members), "member"));
  if (group.lag()) text += fmt::format("lag {}, ", lag);
  if (const auto time = group.lag_time()) text += behind_text(time) + " behind, ";
  text += fmt::format("coordinator {}, type {}\n{}", group.coordinator, printable(group.type),
                      group_epochs_text(group));
  if (!group.partitions.empty()) text += "\n" + group_partitions_text(group);
  if (!group.members.empty()) text += "\n" + group_members_text(group);
  return text;
}

Task<Result<Answer>> describe_groups(Asked asked) {
  CO_TRY_ASSIGN(view::Groups found, co_await read_named_groups(asked));
  Answer answer{.gaps = std::move(found.gaps)};
  for (const view::Group& group : found.groups) {
    answer.text += (answer.text.empty() ? "" : "\n") + group_text(group, total_lag_text(group, answer));
    answer.json["groups"].push_back(view::json_of(group));
  }
  co_return answer;
}

Result<> check_empty(const view::DescribedGroup& group) {
  if (group.members.empty()) return {};
  return fail(Errc::kConflict, fmt::format("group '{}' is not empty: it has {}.\n"
                                           "Stop its consumers first. Run {} to see their hosts.",
                                           printable(group.id), counted(std::ssize(group.members), "member"),
                                           command_line("groups describe", group.id)));
}

Task<Result<Answer>> reset(Asked asked, GroupRequest request, Offsets from_file) {
  const std::string& id = asked.options.positional().front();
  const auto group = co_await view::describe_any_group(asked.admin, id);
  const bool is_new = group ? group->state == "Dead" : group.error().code() == Errc::kNotFound;
  if (!group && !is_new) co_return fail(group.error());
  if (is_new && request.all_topics) co_return fail(co_await no_such(asked.admin, "GROUP", id));
  if (group) CO_TRY(check_empty(*group));
  if (group) request.kind = group->kind;
  for (const TopicScope& scope : request.topics) {
    CO_TRY_ASSIGN(const auto known, co_await view::known_partitions(asked.admin, {scope.topic}));
    if (known.empty()) co_return fail(co_await no_such(asked.admin, "TOPIC", scope.topic));
  }
  CO_TRY_ASSIGN(const auto before, co_await view::committed_offsets(asked.admin, id, request.kind));
  // Also the partitions of its topics that it has not come to yet; but those have nothing to be shifted from.
  if (request.all_topics && request.reset_to != ResetTo::kShifted) {
    request.all_topics = false;
    for (const auto& [where, offset] : before) {
      // Repartition topics keep their offsets, because replaying them would count their records twice.
      if (group && group->topology && !group->topology->source_topics.contains(where.topic)) continue;
      if (request.topics.empty() || request.topics.back().topic != where.topic)
        request.topics.push_back({where.topic, {}});
    }
  }
  CO_TRY_ASSIGN(const Offsets after, co_await new_offsets(asked.admin, id, request, std::move(from_file)));
  if (after.empty())
    co_return fail(Errc::kNotFound,
                   "the group has no committed offsets.\n"
                   "Specify the topic to reset with --topic TOPIC.");
  if (request.executes) CO_TRY(co_await commit_offsets(asked.admin, id, request.kind, after));
  Answer answer{.json = {{"group", id}, {"executed", request.executes}}};
  Columns table({"TOPIC", "PARTITION", "FROM", "TO", "EFFECT"});
  for (const auto& [where, to] : after) {
    const auto old = before.find(where);
    const auto from =
        old == before.end() || old->second.offset < 0 ? std::nullopt : std::optional(old->second.offset);
    const std::int64_t step = to - from.value_or(to);
    table.add({where.topic, std::to_string(where.partition), number_text(from), std::to_string(to),
               step == 0  ? ""
               : step > 0 ? fmt::format("skips {}", step)
                          : fmt::format("reads {} again", -step)});
    answer.json["partitions"].push_back({{"topic", where.topic},
                                         {"partition", where.partition},
                                         {"from", from ? json(*from) : json()},
                                         {"to", to}});
  }
  answer.text = table.text();
  if (is_new) answer.hint = "The group did not exist. ";
  answer.hint += request.executes ? "The new offsets were committed."
                                  : "Nothing was changed. Add --execute to commit these offsets.";
  co_return answer;
}

Task<Result<Answer>> erase_groups(Asked asked) {
  CO_TRY_ASSIGN(const view::Groups found, co_await read_named_groups(asked));
  for (const view::Group& group : found.groups) CO_TRY(check_empty(group));
  Answer answer{.json = {{"deleted", json::array()}}};
  for (const view::Group& group : found.groups) {
    const auto done = co_await delete_group(asked.admin, group.id);
    if (!done) answer.failures.push_back(done.error().context("group " + printable(group.id)));
    if (!done) continue;
    answer.text += fmt::format("Deleted group {}.\n", printable(group.id));
    answer.json["deleted"].push_back(group.id);
  }
  co_return answer;
}

Result<> read_target(std::string text, GroupRequest& request) {
  const auto set = [&request](ResetTo to, std::int64_t number) {
    request.reset_to = to;
    request.number = number;
    return Result<>{};
  };
  if (text == "earliest") return set(ResetTo::kEarliest, 0);
  if (text == "latest") return set(ResetTo::kLatest, 0);
  if (const auto time = parse_date_time_ms(text); time && *time >= 0) return set(ResetTo::kTime, *time);
  const bool has_sign = text.starts_with('+') || text.starts_with('-');
  const std::string_view rest = std::string_view(text).substr(has_sign ? 1 : 0);
  std::int64_t number = -1;
  const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), number);
  if (error == std::errc() && end == rest.data() + rest.size() && number >= 0)
    return set(has_sign ? ResetTo::kShifted : ResetTo::kOffset, text.starts_with('-') ? -number : number);
  if (const auto ago = resources::parse_duration_ms(rest); ago && text.starts_with('-'))
    return set(ResetTo::kTime, std::max<std::int64_t>(base::SystemClock().wall_ms() - *ago, 0));
  return fail(Errc::kInvalidArgument,
              "--to must be earliest, latest, an offset, a shift (+N or -N), a time ago (-2h30m) or a "
              "timestamp (2024-02-29T13:00:00Z)");
}

Result<int> run_list_groups(const Options& options) {
  constexpr std::string_view kTypes[] = {"classic", "consumer", "share", "streams"};
  if (std::ranges::count(kTypes, base::to_lower(options.value_or("type", "classic"))) == 0)
    return fail(Errc::kInvalidArgument, "--type must be classic, consumer, share or streams");
  return run_answer(options, "reading groups", list_groups_verb);
}

Result<int> run_reset(const Options& options) {
  GroupRequest request{.executes = options.has("execute"), .is_quiet = true};
  if (const auto path = options.value("from-file")) {
    if (options.has("to") || options.has("topic"))
      return fail(Errc::kInvalidArgument, "--from-file cannot be combined with --to or --topic");
    const std::string& id = options.positional().front();
    request.reset_to = ResetTo::kFile;
    request.groups = {id};
    request.plan_file = *path;
    TRY_ASSIGN(ResetPlan plan, read_reset_plan_file(request));
    if (plan[id].empty())
      return fail(Errc::kInvalidArgument, fmt::format("{} has no rows for group '{}'", *path, printable(id)));
    if (plan.size() > 1)
      fmt::print(stderr, "warning: ignoring the rows of {}\n", counted(std::ssize(plan) - 1, "other group"));
    return run_answer(options, "finding offsets",
                      [&](Asked asked) { return reset(asked, request, plan[id]); });
  }
  TRY(read_target(options.value_or("to", ""), request));
  for (const std::string& text : options.values("topic")) {
    TRY_ASSIGN(TopicScope scope, read_topic_scope(text));
    request.topics.push_back(std::move(scope));
  }
  request.all_topics = request.topics.empty();
  return run_answer(options, "finding offsets", [&](Asked asked) { return reset(asked, request, {}); });
}

constexpr OptionSpec kListGroupsOptions[] = {
    {"topic", "TOPIC", "Show only groups that consume this topic.", 't'},
    {"type", "TYPE", "Show only groups of this type: classic, consumer, share or streams."},
    PENSTOCK_SHOW_OPTIONS};
constexpr OptionSpec kShowGroupsOptions[] = {PENSTOCK_SHOW_OPTIONS};
constexpr OptionSpec kResetOptions[] = {
    {"to", "WHERE",
     "New position: earliest, latest, an offset, +N or -N records, -2h30m, or 2024-02-29T13:00:00Z."},
    {"topic", "TOPIC",
     "Topic, or TOPIC:0,1 for partitions, to reset. Repeatable (default: all with committed offsets).", 't',
     true},
    {"from-file", "FILE",
     "CSV file of new offsets, with the rows TOPIC,PARTITION,OFFSET or GROUP,TOPIC,PARTITION,OFFSET."},
    {"execute", "", "Commit the new offsets. Without this option, they are only shown."},
    PENSTOCK_CHANGE_OPTIONS,
};
constexpr OptionSpec kDeleteGroupsOptions[] = {PENSTOCK_CHANGE_OPTIONS};

constexpr Verb kGroupVerbs[] = {
    {"list", "[GROUP...]", "List groups of all types with their state and lag.",
     "GROUP may contain the wildcards * and ?. LAG is the number of unconsumed records in the partitions "
     "that have a\n"
     "committed offset. BEHIND is the age of the oldest unconsumed record. A leading > marks a lower bound, "
     "because\n"
     "some records were deleted or could not be read. A LAG with >= leaves out any topics that ACLs hide.",
     kListGroupsOptions, run_list_groups},
    {"describe", "GROUP...", "Show a group's offsets, lag, members and assignments.", "", kShowGroupsOptions,
     [](const Options& options) { return run_answer(options, "reading groups", describe_groups); }},
    {"reset", "GROUP", "Reset the offsets of a group that has no active members.",
     "example:\n  penstock groups reset billing --to -1h --execute", kResetOptions, run_reset},
    {"delete", "GROUP...", "Delete groups and their committed offsets.",
     "If any of the groups does not exist or has active members, nothing is deleted.", kDeleteGroupsOptions,
     [](const Options& options) { return run_answer(options, "deleting", erase_groups); }},
};

}  // namespace

std::span<const Verb> group_verbs() { return kGroupVerbs; }

}  // namespace penstock::cli
