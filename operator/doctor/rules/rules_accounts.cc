// The rules for what mirrors and restores have not carried over.
#include "operator/doctor/rules/rules.h"

namespace penstock::diagnosis {
namespace {

constexpr std::size_t kGapsShownMax = 10;

std::string restores_command(const Case& found) {
  return found.now.resource ? found.kubectl("describe kafkarestores,kafkaclusters")
                            : "curl http://BROKER:9644/v1/backup-jobs";
}

void report_gaps(Case& found, bool is_of_mirror, const std::string& name,
                 const std::vector<AccountGap>& gaps) {
  // The records that a restore lacked do not come back, so nothing is left to repair.
  Finding& finding =
      is_of_mirror
          ? found.add("MirrorIncomplete", Severity::kWarning, "mirror " + name,
                      fmt::format("Mirror {} does not carry over everything that it selects", name))
          : found.add("RestoreIncomplete", Severity::kNote, "backup " + name,
                      fmt::format("The last restore of backup {} did not bring back everything", name));
  for (std::size_t i = 0; i < std::min(gaps.size(), kGapsShownMax); ++i)
    finding.evidence.push_back(fmt::format("{}: {}", gaps[i].state, gaps[i].item));
  if (gaps.size() > kGapsShownMax)
    finding.evidence.push_back("The account lists " +
                               counted(static_cast<std::int64_t>(gaps.size() - kGapsShownMax), "more item"));
  finding.remedies = {
      {"Read the cause of each item",
       is_of_mirror ? found.ask("penstock mirror status " + shell_word(name)) : restores_command(found)}};
}

void report_unfinished(Case& found, const std::string& topic, const std::string& backup) {
  Finding& finding = found.add("TopicRestoreUnfinished", Severity::kWarning, "topic " + topic,
                               fmt::format("Topic {} has only a part of its records", topic));
  finding.evidence = {
      fmt::format("Its restore from backup {} has stopped, and no restore is running", backup)};
  finding.remedies = {
      {"Read why it stopped. Then run the same restore again, or delete the topic", restores_command(found)}};
}

}  // namespace

void check_accounts(Case& found) {
  AccountMetrics accounts;
  for (const auto& [id, broker] : found.now.brokers)
    if (broker.gauges) accounts.add(broker.gauges->accounts);
  std::map<std::pair<bool, std::string>, std::vector<AccountGap>> by_source;
  for (const AccountGap& gap : accounts.gaps) by_source[{gap.is_of_mirror, gap.name}].push_back(gap);
  for (const auto& [source, gaps] : by_source) report_gaps(found, source.first, source.second, gaps);
  // The restore of a whole cluster has a finding of its own.
  if (accounts.is_restore_running || found.has(kCluster, {"RestoreFailed", "RestoreUnfinished"})) return;
  for (const auto& [topic, backup] : accounts.unfinished_topics) report_unfinished(found, topic, backup);
}

}  // namespace penstock::diagnosis
