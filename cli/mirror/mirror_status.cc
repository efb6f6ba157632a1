#include "cli/mirror/mirror_status.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/aio/sleep.h"
#include "base/clock.h"
#include "base/quantity_words.h"
#include "cli/framework/columns.h"
#include "cli/framework/words.h"
#include "operator/kube/object/rfc3339.h"

namespace penstock::cli {

namespace {

constexpr base::Duration kMirrorPoll = base::milliseconds(200);
constexpr std::int64_t kStaleStatusMs = 120'000;

std::string mirror_span_text(std::int64_t seconds) {
  if (seconds < 120) return fmt::format("{}s", seconds);
  return seconds < 7200 ? fmt::format("{}m", seconds / 60)
                        : fmt::format("{}h{}m", seconds / 3600, seconds / 60 % 60);
}

std::string mirror_time_text(std::int64_t time_ms) { return time_ms > 0 ? kube::rfc3339(time_ms) : "never"; }

std::string copied_text(std::int64_t records, std::int64_t lag) {
  if (lag <= 0 || records <= 0) return "100%";
  return fmt::format("{}%", std::clamp(static_cast<int>(100.0 * static_cast<double>(records - lag) /
                                                        static_cast<double>(records)),
                                       0, 99));
}

std::string mirror_phase(const MirrorStatus& status) {
  if (status.revision.empty()) return "Deleted";
  return status.is_current() ? std::string(status.state.phase()) : "Starting";
}

std::string progress_text(const MirrorStatus& status) {
  const mirror::MirrorState& state = status.state;
  if (state.is_lag_unknown())
    return fmt::format("unknown; up to {} behind, and {} when last measured",
                       mirror_span_text(state.lag_ms(status.time_ms) / 1000),
                       counted(state.lag_records(), "record"));
  std::int64_t records = 0;
  for (const auto& [name, topic] : state.topics) records += topic.is_following() ? topic.records : 0;
  std::string text = fmt::format("{} of {}; {} and {} behind", copied_text(records, state.lag_records()),
                                 counted(records, "record"), counted(state.lag_records(), "record"),
                                 mirror_span_text(state.lag_ms(status.time_ms) / 1000));
  if (state.seconds_left) text += fmt::format("; about {} left", mirror_span_text(*state.seconds_left));
  return text;
}

nlohmann::json mirror_json(const MirrorStatus& status) {
  nlohmann::json json = mirror::state_json(status.state);
  json.update({{"name", status.name},
               {"phase", mirror_phase(status)},
               {"timeMs", status.time_ms},
               {"lagRecords", status.state.lag_records()},
               {"lagUnknown", status.state.is_lag_unknown()},
               {"lagMs", status.state.lag_ms(status.time_ms)}});
  if (status.spec) json["spec"] = nlohmann::json::parse(mirror::spec_text(*status.spec));
  return json;
}

std::string mirror_notes(const MirrorStatus& status) {
  const mirror::MirrorState& state = status.state;
  std::string text;
  for (const mirror::Problem& problem : state.all_problems())
    text += fmt::format("{}: {}\n", problem.reason, printable(problem.message));
  std::set<std::string> waits;
  for (const auto& [name, topic] : state.topics) {
    if (topic.waiting_for && waits.insert(*topic.waiting_for).second)
      text += fmt::format("The promotion waits for {}.\n", printable(*topic.waiting_for));
  }
  for (const std::string& warning : state.warnings) text += fmt::format("Warning: {}\n", printable(warning));
  if (status.time_ms > 0 && base::SystemClock().wall_ms() - status.time_ms > kStaleStatusMs)
    text += fmt::format(
        "Warning: this status is from {}. Check that __penstock_mirror has a leader and enough in-sync "
        "replicas.\n",
        mirror_time_text(status.time_ms));
  return text.empty() ? text : "\n" + text;
}

}  // namespace

aio::Task<base::Result<std::vector<MirrorStatus>>> read_mirrors(kafka::AdminClient& admin) {
  CO_TRY_ASSIGN(const auto specs, co_await mirror::read_specs(admin));
  CO_TRY_ASSIGN(mirror::MirrorStates states, co_await mirror::read_states(admin));
  for (const auto& [name, text] : specs) states.mirrors.try_emplace(name);
  std::vector<MirrorStatus> mirrors;
  for (auto& [name, state] : states.mirrors) {
    MirrorStatus status{.name = name, .state = std::move(state), .time_ms = states.time_ms};
    if (const auto text = specs.find(name); text != specs.end()) {
      status.revision = mirror::spec_revision(text->second);
      if (auto spec = mirror::parse_spec(text->second)) status.spec = std::move(*spec);
    }
    const auto is_read_only = [](const auto& topic) {
      return topic.second.phase != mirror::kPromoted && topic.second.phase != mirror::kNotMirrored;
    };
    if (!status.revision.empty() || std::ranges::any_of(status.state.topics, is_read_only))
      mirrors.push_back(std::move(status));
  }
  co_return mirrors;
}

aio::Task<base::Result<MirrorStatus>> read_mirror(kafka::AdminClient& admin, std::string name) {
  CO_TRY_ASSIGN(auto mirrors, co_await read_mirrors(admin));
  std::vector<std::string> names;
  for (MirrorStatus& status : mirrors) {
    if (status.name == name) co_return std::move(status);
    names.push_back(status.name);
  }
  co_return base::fail(base::Errc::kNotFound,
                       fmt::format("there is no mirror '{}'.{}", printable(name), did_you_mean(name, names)));
}

aio::Task<base::Result<MirrorStatus>> wait_for_mirror(Asked asked, std::string name, base::Duration timeout,
                                                      std::function<bool(const MirrorStatus&)> is_done) {
  const base::MonoTime deadline = asked.reactor.now() + timeout;
  while (true) {
    // An error may come from a broker that lacks the latest change, or from a coordinator that moves.
    auto status = co_await read_mirror(asked.admin, name);
    const bool is_final = status ? is_done(*status) : status.error().code() == base::Errc::kPermissionDenied;
    if (is_final || asked.reactor.now() >= deadline) co_return status;
    CO_TRY(co_await aio::sleep_for(asked.reactor, kMirrorPoll));
  }
}

Answer mirror_list_answer(const std::vector<MirrorStatus>& mirrors) {
  Answer answer{.json = {{"mirrors", nlohmann::json::array()}}};
  Columns table({"NAME", "SOURCE", "PHASE", "TOPICS", "LAG", "BEHIND", "PROBLEMS"});
  for (const MirrorStatus& status : mirrors) {
    table.add({status.name, status.spec ? status.spec->source : "", mirror_phase(status),
               std::to_string(status.state.topics.size()),
               status.state.is_lag_unknown() ? "unknown" : std::to_string(status.state.lag_records()),
               mirror_span_text(status.state.lag_ms(status.time_ms) / 1000),
               std::to_string(status.state.all_problems().size())});
    answer.json["mirrors"].push_back(mirror_json(status));
  }
  answer.text = mirrors.empty() ? "" : table.text();
  if (mirrors.empty()) answer.hint = "This cluster has no mirrors.";
  return answer;
}

Answer mirror_answer(const MirrorStatus& status) {
  const mirror::MirrorState& state = status.state;
  Answer answer{.json = mirror_json(status)};
  answer.text =
      fmt::format("Mirror:        {}\nPhase:         {}\nSource:        {}\nLast contact:  {}\n", status.name,
                  mirror_phase(status), printable(status.spec ? status.spec->source : ""),
                  mirror_time_text(state.last_contact_ms));
  if (std::ranges::any_of(state.topics, [](const auto& topic) { return topic.second.is_following(); }))
    answer.text += fmt::format("Progress:      {}\nGroups:        {} synchronized\n", progress_text(status),
                               state.synced_groups);
  if (status.spec && status.spec->bytes_per_second > 0)
    answer.text +=
        fmt::format("Rate limit:    {}/s for each broker\n", base::bytes_text(status.spec->bytes_per_second));
  if (!state.released_groups.empty())
    answer.text += fmt::format("Local groups:  {} (no longer synchronized, because they have run here)\n",
                               printable(fmt::format("{}", fmt::join(state.released_groups, ", "))));
  Columns table({"TOPIC", "PHASE", "COPIED", "LAG", "COMPLETE UNTIL", "REASON"});
  for (const auto& [name, topic] : state.topics) {
    const bool is_measured = topic.is_following() && !topic.source_ends.empty() && !topic.is_lag_unknown;
    const char* unmeasured = topic.is_following() ? "unknown" : "";
    table.add({name, topic.phase, is_measured ? copied_text(topic.records, topic.lag_records) : unmeasured,
               is_measured ? std::to_string(topic.lag_records) : unmeasured,
               topic.synced_ms > 0 ? mirror_time_text(topic.synced_ms) : "",
               topic.problem ? topic.problem->reason : ""});
  }
  if (!state.topics.empty()) answer.text += "\n" + table.text();
  if (!state.account.is_empty()) answer.text += "\n" + state.account.text();
  answer.text += mirror_notes(status);
  if (status.revision.empty()) {
    answer.hint =
        fmt::format("The mirror was deleted, and its topics are still read-only. Create it again, or run {}.",
                    command_line("mirror promote " + status.name + " --all --failover"));
  }
  return answer;
}

std::string promotion_table(const MirrorStatus& status, const mirror::Patterns& topics) {
  Columns table({"TOPIC", "PHASE", "KNOWN MISSING RECORDS", "COMPLETE UNTIL"});
  for (const auto& [name, topic] : status.state.topics) {
    if (!mirror::matches_any(topics, name) || topic.phase == mirror::kNotMirrored) continue;
    table.add({name, topic.phase,
               std::to_string(topic.promotion ? topic.promotion->missing_records : topic.lag_records),
               mirror_time_text(topic.synced_ms)});
  }
  return table.text();
}

}  // namespace penstock::cli
