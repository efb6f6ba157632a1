#include "cli/mirror/mirror_dry_run.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/random.h"
#include "cli/framework/refuse.h"
#include "cli/framework/words.h"

namespace penstock::cli {

namespace {

constexpr base::Duration kDryRunTimeout = base::seconds(120);
constexpr const char* kDryRunHint = "This was a dry run, so nothing was changed.";

Answer account_answer(const account::Account& account, const std::vector<mirror::Problem>& problems) {
  Answer answer{.text = account.is_empty() ? "" : account.text(),
                .json = {{"dryRun", true}, {"account", account}, {"problems", nlohmann::json::array()}},
                .hint = kDryRunHint};
  for (const auto& [reason, message] : problems) {
    answer.json["problems"].push_back({{"reason", reason}, {"message", message}});
    answer.failures.emplace_back(base::Errc::kConflict, fmt::format("{}: {}", reason, printable(message)));
  }
  if (const std::int64_t gaps = std::ssize(account.gaps()); gaps > 0)
    answer.failures.emplace_back(
        base::Errc::kConflict,
        fmt::format("the account has {} that a planned cutover waits for. Correct each, or name "
                    "it with --accept-missing",
                    counted(gaps, "item")));
  return answer;
}

}  // namespace

aio::Task<base::Result<Answer>> dry_run_mirror(Asked asked, std::string name, mirror::Spec spec,
                                               MirrorSource source) {
  CO_TRY_ASSIGN(const auto specs, co_await mirror::read_specs(asked.admin));
  if (specs.size() >= mirror::kMirrorsMax)
    co_return refuse(
        fmt::format("a dry run counts as a mirror, and a cluster has at most {}", mirror::kMirrorsMax));
  const std::string temporary = fmt::format("{}{:016x}", mirror::kDryRunPrefix, base::SystemRandom().next());
  spec.source = source.addresses;
  spec.dry_run_of = std::move(name);
  spec.paused = true;
  spec.managed_by.clear();
  spec.promote.clear();
  CO_TRY(co_await mirror::write_mirror(asked.admin, temporary, spec, source.settings));
  const auto status = co_await wait_for_mirror(asked, temporary, kDryRunTimeout, &MirrorStatus::is_current);
  CO_TRY(co_await mirror::delete_mirror(asked.admin, temporary));
  CO_TRY(status);
  if (!status->is_current() || (status->state.account.is_empty() && status->state.problems.empty()))
    co_return base::fail(
        base::Errc::kUnavailable,
        "the brokers have not reported a result. Check that they all run a release with dry runs");
  co_return account_answer(status->state.account, status->state.problems);
}

Answer dry_run_promotion(const MirrorStatus& status, const mirror::PromotionRule& rule,
                         const std::vector<std::string>& accepted) {
  account::Account account;
  for (account::Entry entry : status.state.account.entries()) {
    const bool is_accepted =
        rule.mode == mirror::kFailover || std::ranges::find(accepted, entry.item) != accepted.end();
    if (account::is_gap(entry.state) && is_accepted) entry.state = account::State::kAccepted;
    account.add(std::move(entry));
  }
  Answer answer = account_answer(
      account, rule.mode == mirror::kPlanned ? status.state.problems : std::vector<mirror::Problem>());
  answer.text.insert(0, promotion_table(status, rule.topics) + "\n");
  if (account.is_empty() && rule.mode == mirror::kPlanned)
    answer.failures.emplace_back(
        base::Errc::kUnavailable,
        "the mirror has no account. Check that it has reached its source, and that all brokers "
        "run a release with accounts");
  return answer;
}

}  // namespace penstock::cli
