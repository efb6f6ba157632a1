#include "cli/mirror/mirror_changes.h"

#include <unistd.h>

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/uuid.h"
#include "cli/framework/output.h"
#include "cli/framework/refuse.h"
#include "cli/framework/words.h"
#include "cli/mirror/mirror_dry_run.h"
#include "cli/mirror/mirror_options.h"
#include "cli/mirror/mirror_status.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Result;

constexpr base::Duration kMirrorCheckTimeout = base::seconds(120);
constexpr std::int64_t kPromotionWaitSeconds = 600;

const std::string& mirror_name(const Asked& asked) { return asked.options.positional().front(); }

// The operator would revert a change to a mirror that it manages.
Result<mirror::Spec> editable_spec(const MirrorStatus& status, const Options& options) {
  if (!status.spec)
    return refuse(fmt::format("the mirror {} was deleted or is invalid. Create it again", status.name));
  if (status.spec->managed_by.empty() || options.has("force") || options.has("dry-run")) return *status.spec;
  return refuse(fmt::format(
      "{} manages this mirror, so edit that resource. If its operator is not running, pass --force",
      status.spec->managed_by));
}

// Writes the spec, and returns the status once the cluster has checked it.
Task<Result<MirrorStatus>> apply_spec(Asked asked, mirror::Spec spec,
                                      std::optional<MirrorSource> source = {}) {
  if (source) {
    base::SystemRandom random;
    spec.source = source->addresses;
    spec.source_revision = base::Uuid::random(random).to_string();
  }
  CO_TRY(co_await mirror::write_mirror(asked.admin, mirror_name(asked), spec,
                                       source ? std::optional(source->settings) : std::nullopt));
  const std::string revision = mirror::spec_revision(mirror::spec_text(spec));
  const auto is_checked = [&revision](const MirrorStatus& status) {
    return status.revision == revision && status.is_current();
  };
  auto status = co_await wait_for_mirror(asked, mirror_name(asked), kMirrorCheckTimeout, is_checked);
  if (status && is_checked(*status)) co_return status;
  co_return base::fail(base::Errc::kUnavailable,
                       fmt::format("the change is stored, but the cluster has not reported its result{}. "
                                   "Check that all brokers run a release with mirrors, and run {}",
                                   status ? "" : " (" + status.error().what() + ")",
                                   command_line("mirror status " + mirror_name(asked))));
}

Answer checked_answer(const MirrorStatus& status) {
  Answer answer = mirror_answer(status);
  if (const std::int64_t problems = std::ssize(status.state.all_problems()); problems > 0)
    answer.failures.emplace_back(
        base::Errc::kConflict,
        fmt::format(
            "the mirror is stored, but has {}. It keeps trying, and `penstock mirror update` changes it",
            counted(problems, "problem")));
  return answer;
}

// A planned cutover leaves such a topic read-only.
bool is_left_behind(const MirrorStatus& status, const std::string& name, const mirror::TopicState& topic) {
  return topic.is_excluded() || (topic.phase == mirror::kStopped && status.spec &&
                                 std::ranges::count(status.spec->accept_missing, "Topic/" + name) > 0);
}

bool has_read_only_topics(const MirrorStatus& status, const mirror::PromotionRule& rule) {
  return std::ranges::any_of(status.state.topics, [&](const auto& topic) {
    return mirror::matches_any(rule.topics, topic.first) && topic.second.phase != mirror::kPromoted &&
           topic.second.phase != mirror::kNotMirrored &&
           (rule.mode != mirror::kPlanned || !is_left_behind(status, topic.first, topic.second));
  });
}

std::string left_out_text(const MirrorStatus& status, const mirror::Patterns& patterns) {
  std::vector<std::string> names;
  for (const auto& [name, topic] : status.state.topics) {
    if (mirror::matches_any(patterns, name) &&
        (topic.phase == mirror::kNotMirrored || is_left_behind(status, name, topic)))
      names.push_back(printable(name));
  }
  return names.empty()
             ? ""
             : fmt::format(
                   "\nThese topics are not mirrored: {}. Those with a copy stay read-only until you "
                   "delete them or fail them over.\n",
                   fmt::join(names, ", "));
}

// A topic that an earlier mirror has promoted is already writable, so the cutover would not wait for it.
Result<> check_earlier_promotions(const MirrorStatus& status, const mirror::PromotionRule& rule,
                                  const mirror::Spec& spec) {
  for (const account::Entry& gap : status.state.account.gaps()) {
    constexpr std::string_view kKind = "Topic/";
    if (!gap.item.starts_with(kKind) ||
        std::ranges::find(spec.accept_missing, gap.item) != spec.accept_missing.end())
      continue;
    const auto topic = status.state.topics.find(gap.item.substr(kKind.size()));
    if (topic != status.state.topics.end() && topic->second.phase == mirror::kPromoted &&
        mirror::matches_any(rule.topics, topic->first))
      return refuse(fmt::format("{} To continue without it, pass --accept-missing {}", printable(gap.message),
                                gap.item));
  }
  return {};
}

Task<Result<Answer>> cancel_promotions(Asked asked, mirror::Spec spec) {
  if (asked.options.has("topic") || asked.options.has("all") || asked.options.has("failover") ||
      asked.options.has("dry-run"))
    co_return refuse("--cancel withdraws all requests, and takes no other choice");
  spec.promote.clear();
  CO_TRY_ASSIGN(const MirrorStatus status, co_await apply_spec(asked, std::move(spec)));
  Answer answer = mirror_answer(status);
  answer.hint =
      "The requests are withdrawn. Topics that were promoted stay writable, and do not follow the source.";
  co_return answer;
}

Task<Result<Answer>> follow_promotion(Asked asked, mirror::PromotionRule rule) {
  CO_TRY_ASSIGN(const auto wait_s, asked.options.number("wait", 0, INT32_MAX));
  std::string told;
  const auto is_done = [&](const MirrorStatus& status) {
    for (const auto& [name, topic] : status.state.topics) {
      if (!topic.waiting_for || !mirror::matches_any(rule.topics, name)) continue;
      if (std::exchange(told, *topic.waiting_for) == *topic.waiting_for) break;
      if (::isatty(STDERR_FILENO) == 1) write_verbatim_to_stderr("\r\x1b[K");
      fmt::print(stderr, "Waiting for {}.\n", printable(told));
      break;
    }
    return !has_read_only_topics(status, rule);
  };
  CO_TRY_ASSIGN(const MirrorStatus status,
                co_await wait_for_mirror(asked, mirror_name(asked),
                                         base::seconds(wait_s.value_or(kPromotionWaitSeconds)), is_done));
  Answer answer = mirror_answer(status);
  if (has_read_only_topics(status, rule)) {
    answer.hint =
        (status.state.account.gaps().empty()
             ? ""
             : "To continue without an item that is Missing or Unknown, add --accept-missing ITEM. ") +
        fmt::format("The request stays in effect. To withdraw all promotions of this mirror, run {}.",
                    command_line("mirror promote " + status.name + " --cancel"));
    if (wait_s != 0)
      answer.failures.emplace_back(base::Errc::kConflict, "the promotion has not completed yet");
    co_return answer;
  }
  answer.text = promotion_table(status, rule.topics) + left_out_text(status, rule.topics);
  answer.hint = "The topics accept records. Restart their clients with this cluster's address.";
  if (rule.mode == mirror::kFailover)
    answer.hint +=
        " Records that the source received after the time in COMPLETE UNTIL may be missing, and open "
        "transactions were aborted.";
  co_return answer;
}

}  // namespace

Task<Result<Answer>> create_mirror(Asked asked) {
  const std::string& name = mirror_name(asked);
  CO_TRY(mirror::validate_mirror_name(name));
  CO_TRY_ASSIGN(const mirror::Spec spec, apply_spec_options({}, asked.options));
  CO_TRY_ASSIGN(const auto source, mirror_source_of(asked.options));
  if (!source)
    co_return refuse("pass --source HOST:PORT, and --source-config FILE if the source needs TLS or SASL");
  CO_TRY_ASSIGN(const auto specs, co_await mirror::read_specs(asked.admin));
  if (specs.contains(name))
    co_return refuse(fmt::format("the mirror {} exists. To change it, run {}", name,
                                 command_line("mirror update " + name)));
  if (specs.size() >= mirror::kMirrorsMax)
    co_return refuse(fmt::format("a cluster has at most {} mirrors", mirror::kMirrorsMax));
  if (asked.options.has("dry-run")) co_return co_await dry_run_mirror(asked, name, spec, *source);
  CO_TRY_ASSIGN(const MirrorStatus status, co_await apply_spec(asked, spec, source));
  if (status.state.problems.empty() || !status.state.topics.empty()) co_return checked_answer(status);
  CO_TRY(co_await mirror::delete_mirror(asked.admin, name));
  const mirror::Problem& problem = status.state.problems.front();
  const bool may_need_login = problem.reason == "SourceUnreachable" && !asked.options.has("source-config");
  co_return base::fail(
      base::Errc::kConflict,
      fmt::format("the mirror was not created ({}): {}{}", problem.reason, printable(problem.message),
                  may_need_login ? ". If the source needs TLS or SASL, pass --source-config FILE" : ""));
}

Task<Result<Answer>> update_mirror(Asked asked) {
  CO_TRY_ASSIGN(const MirrorStatus before, co_await read_mirror(asked.admin, mirror_name(asked)));
  CO_TRY_ASSIGN(mirror::Spec spec, editable_spec(before, asked.options));
  CO_TRY_ASSIGN(spec, apply_spec_options(std::move(spec), asked.options));
  CO_TRY_ASSIGN(const auto source, mirror_source_of(asked.options, spec.source));
  if (asked.options.has("dry-run") && !source)
    co_return refuse(
        "the cluster never returns the source's credentials, so a dry run needs --source or --source-config");
  if (asked.options.has("dry-run"))
    co_return co_await dry_run_mirror(asked, before.name, std::move(spec), *source);
  CO_TRY_ASSIGN(const MirrorStatus status, co_await apply_spec(asked, std::move(spec), source));
  co_return checked_answer(status);
}

Task<Result<Answer>> pause_mirror(Asked asked) {
  CO_TRY_ASSIGN(const MirrorStatus before, co_await read_mirror(asked.admin, mirror_name(asked)));
  CO_TRY_ASSIGN(mirror::Spec spec, editable_spec(before, asked.options));
  spec.paused = true;
  CO_TRY_ASSIGN(const MirrorStatus status, co_await apply_spec(asked, std::move(spec)));
  Answer answer = mirror_answer(status);
  answer.hint = "Resume the mirror before the source's retention deletes records that it has not copied.";
  co_return answer;
}

Task<Result<Answer>> resume_mirror(Asked asked) {
  CO_TRY_ASSIGN(MirrorStatus status, co_await read_mirror(asked.admin, mirror_name(asked)));
  if (!status.spec || status.spec->paused) {
    CO_TRY_ASSIGN(mirror::Spec spec, editable_spec(status, asked.options));
    spec.paused = false;
    CO_TRY_ASSIGN(status, co_await apply_spec(asked, std::move(spec)));
  }
  Answer answer{fmt::format("The mirror {} is running.\n", status.name),
                {{"name", status.name}, {"restarted", nlohmann::json::array()}}};
  for (const mirror::Problem& problem : status.state.problems)
    answer.failures.emplace_back(base::Errc::kConflict, printable(problem.message));
  for (const auto& [name, topic] : status.state.topics) {
    if (topic.phase != mirror::kStopped || topic.is_excluded()) continue;
    CO_TRY(co_await mirror::restart_topic(asked.admin, name));
    answer.text +=
        fmt::format("The stopped topic {} is checked again, and stops again if the cause remains.\n", name);
    answer.json["restarted"].push_back(name);
  }
  co_return answer;
}

Task<Result<Answer>> promote_mirror(Asked asked) {
  const Options& options = asked.options;
  CO_TRY_ASSIGN(MirrorStatus status, co_await read_mirror(asked.admin, mirror_name(asked)));
  // The topics of a deleted mirror can still fail over.
  if (status.revision.empty() && options.has("failover")) status.spec = mirror::Spec{.paused = true};
  CO_TRY_ASSIGN(mirror::Spec spec, editable_spec(status, options));
  if (options.has("cancel")) co_return co_await cancel_promotions(asked, std::move(spec));
  if (options.has("all") == options.has("topic")) co_return refuse("choose either --all or --topic");
  const mirror::PromotionRule rule{
      options.has("all") ? mirror::Patterns{"*"} : patterns_of(options, "topic"),
      std::string(options.has("failover") ? mirror::kFailover : mirror::kPlanned)};
  for (std::string& item : whole_values_of(options, "accept-missing")) {
    if (std::ranges::find(spec.accept_missing, item) == spec.accept_missing.end())
      spec.accept_missing.push_back(std::move(item));
  }
  status.spec = spec;
  for (const std::string& pattern : rule.topics) {
    const auto is_match = [&](const auto& topic) {
      return mirror::matches_any({pattern}, topic.first) && topic.second.phase != mirror::kNotMirrored;
    };
    if (std::ranges::none_of(status.state.topics, is_match))
      co_return refuse(fmt::format("no mirrored topic matches '{}'", printable(pattern)));
    const auto is_promotable = [&](const auto& topic) {
      return is_match(topic) && !is_left_behind(status, topic.first, topic.second);
    };
    if (rule.mode == mirror::kPlanned && std::ranges::none_of(status.state.topics, is_promotable))
      co_return refuse(fmt::format(
          "every topic that matches '{}' is excluded or has stopped, so only a failover can promote it",
          printable(pattern)));
  }
  if (rule.mode == mirror::kPlanned && spec.paused)
    co_return refuse("a planned cutover needs the source, so resume the mirror first");
  if (options.has("dry-run")) {
    Answer answer = dry_run_promotion(status, rule, spec.accept_missing);
    if (rule.mode == mirror::kPlanned) answer.text += left_out_text(status, rule.topics);
    co_return answer;
  }
  if (rule.mode == mirror::kPlanned) CO_TRY(check_earlier_promotions(status, rule, spec));
  if (rule.mode == mirror::kFailover && !options.has("yes")) {
    co_return refuse(
        promotion_table(status, rule.topics)
            .insert(0, "a failover cannot be undone, and leaves behind what was not copied:\n\n") +
        left_out_text(status, rule.topics) +
        (status.state.account.is_empty() ? "" : "\n" + status.state.account.text()) +
        "\nPass --yes to continue.");
  }
  if (std::ranges::find(spec.promote, rule) == spec.promote.end()) spec.promote.push_back(rule);
  CO_TRY(co_await mirror::write_mirror(asked.admin, status.name, std::move(spec), std::nullopt));
  co_return co_await follow_promotion(asked, rule);
}

Task<Result<Answer>> remove_mirror(Asked asked) {
  CO_TRY_ASSIGN(const MirrorStatus status, co_await read_mirror(asked.admin, mirror_name(asked)));
  if (status.spec) CO_TRY(editable_spec(status, asked.options));
  const bool leaves_read_only = has_read_only_topics(status, {{"*"}, std::string(mirror::kFailover)});
  if (leaves_read_only && !asked.options.has("force"))
    co_return refuse(
        "the mirror has topics that were not promoted. Promote them, or pass --force to leave them "
        "read-only");
  CO_TRY(co_await mirror::delete_mirror(asked.admin, status.name));
  co_return Answer{
      fmt::format(
          "Deleted the mirror {} and its credentials. Its topics keep their records{}.\n", status.name,
          leaves_read_only ? ", and stay read-only until you create the mirror again and promote them" : ""),
      {{"deleted", status.name}}};
}

}  // namespace penstock::cli
