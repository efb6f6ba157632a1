#include "operator/doctor/rules/diagnose.h"

#include <algorithm>
#include <numeric>

#include "operator/doctor/rules/rules.h"

namespace penstock::diagnosis {
namespace {

// Causes before what may come of them. Among troubles that are equally bad this is the order too.
constexpr void (*kRules[])(Case&) = {
    check_object_storage, check_disks,          check_logs,        check_certificates,     check_limits,
    check_clocks,         check_resources,      check_brokers,     check_bootstrap,        check_quorum,
    check_moves,          check_limit_delays,   check_replicas,    check_min_isr,          check_acks,
    check_topic_configs,  check_refusals,       check_quotas,      check_dominant_clients, check_transactions,
    check_hot_partitions, check_groups,         check_mirrors,     check_accounts,         check_balance,
    check_rebalance,      check_replica_spread, check_hot_brokers, check_fault_tolerance,  repeat_operator,
};

// A group's id may have 32 KiB.
constexpr std::size_t kTextMax = 1000;

void make_printable(std::string& text) {
  text = printable(text);
  if (text.size() <= kTextMax) return;
  std::size_t end = kTextMax;
  while ((text[end] & 0xc0) == 0x80) --end;  // Not within a character.
  text = text.substr(0, end) + "...";
}

void make_printable(Finding& finding) {
  make_printable(finding.subject);
  make_printable(finding.summary);
  for (std::string& line : finding.evidence) make_printable(line);
  // Half a command might do something else.
  std::erase_if(finding.remedies, [](const Remedy& remedy) { return remedy.command.size() > kTextMax; });
  for (Remedy& remedy : finding.remedies) {
    make_printable(remedy.what);
    remedy.command = printable(remedy.command);
  }
}

// Each step takes, of those whose causes are all told, the one that leads to the worst; of those an effect
// before a new cause, so that a story is told to its end.
std::vector<Finding> in_order(const std::deque<Finding>& findings) {
  std::vector<Severity> worst;
  for (const Finding& finding : findings) worst.push_back(finding.severity);
  for (std::size_t i = findings.size(); i-- > 0;)
    for (const std::size_t cause : findings[i].causes) worst[cause] = std::max(worst[cause], worst[i]);
  std::map<std::size_t, std::size_t> places;
  std::vector<Finding> ordered;
  while (ordered.size() < findings.size()) {
    std::optional<std::size_t> next;
    const auto rank = [&](std::size_t i) { return std::pair(worst[i], !findings[i].causes.empty()); };
    for (std::size_t i = 0; i < findings.size(); ++i) {
      const bool is_due =
          !places.contains(i) &&
          std::ranges::all_of(findings[i].causes, [&](std::size_t cause) { return places.contains(cause); });
      if (is_due && (!next || rank(i) > rank(*next))) next = i;
    }
    places[*next] = ordered.size();
    Finding& finding = ordered.emplace_back(findings[*next]);
    for (std::size_t& cause : finding.causes) cause = places[cause];
    std::ranges::sort(finding.causes);
    make_printable(finding);
  }
  return ordered;
}

// The rules report only what lasts, so a problem that none of them confirms has just begun.
Verdict verdict_of(const Report& report, const ClusterState& state) {
  Verdict verdict = judge(state);
  Level found = Level::kHealthy;
  for (const Finding& finding : report.findings) {
    if (finding.severity != Severity::kNote)
      found = std::max(found, finding.severity == Severity::kCritical ? Level::kCritical : Level::kWarning);
  }
  if (found == Level::kHealthy && verdict.level > Level::kUnknown)
    verdict.statements.emplace_back("This began during the check, so run it again");
  // Without any broker's answer, a warning does not show that nothing worse has happened.
  const bool may_be_worse =
      !report.is_reached && verdict.level == Level::kUnknown && found < Level::kCritical;
  verdict.level = report.is_blind || may_be_worse ? Level::kUnknown
                                                  : std::max(found, std::min(verdict.level, Level::kUnknown));
  for (std::string& statement : verdict.statements) make_printable(statement);
  return verdict;
}

}  // namespace

Finding& Case::add(std::string reason, Severity severity, std::string subject, std::string summary) {
  const bool is_told = ++counts_[reason] <= kOfOneReasonMax;
  left_out_ += !is_told;
  Finding& finding = is_told ? findings_.emplace_back() : spare_;
  finding = {std::move(reason), severity, std::move(subject), std::move(summary)};
  return finding;
}

void Case::blame(Finding& effect, const std::string& subject, std::initializer_list<std::string_view> reasons,
                 std::optional<base::Limit> limit) const {
  for (std::size_t i = 0; i < findings_.size() && &findings_[i] != &effect; ++i) {
    if (findings_[i].subject == subject && std::ranges::count(reasons, findings_[i].reason) > 0 &&
        (!limit || findings_[i].limit == limit) && std::ranges::count(effect.causes, i) == 0)
      effect.causes.push_back(i);
  }
}

bool Case::has(const std::string& subject, std::initializer_list<std::string_view> reasons) const {
  Finding probe;
  blame(probe, subject, reasons);
  return !probe.causes.empty();
}

std::string Case::ask(std::string_view command) const {
  if (const auto& login = now.user_login) {
    if (command.starts_with("penstock ")) command.remove_prefix(command.find(' ') + 1);
    // The doctor takes the cluster as an argument.
    return fmt::format("{} {} --kafka-user {} {}{}{}", login->program, command, login->user,
                       command == "doctor" ? "" : "--kafka ", login->cluster, now.connection);
  }
  const std::string address = now.address_that_answers();
  return fmt::format("{}{}{}", command, address.empty() ? "" : " --bootstrap-server " + shell_word(address),
                     now.connection);
}

std::string Case::kubeconfig() const {
  return kubeconfig_words(now.resource->kubeconfig, now.resource->context);
}

std::string Case::kubectl(std::string_view words) const {
  return fmt::format("kubectl{} -n {} {}", kubeconfig(), shell_word(now.resource->ns), words);
}

std::string Case::log_of(std::int32_t broker, std::string_view pattern) const {
  const ResourceFacts::Pod* pod = now.pod(broker);
  const std::string log =
      pod == nullptr ? "cat BROKER.log" : kubectl("logs " + shell_word(pod->name) + pod->container_option());
  return pattern.empty() ? log + " | tail -n 20"
                         : fmt::format("{} | grep -iE '{}' | tail -n 20", log, pattern);
}

const Gauges* Case::earlier_gauges(std::int32_t broker) const {
  const BrokerFacts* earlier = before.broker(broker);
  return earlier != nullptr && earlier->gauges ? &*earlier->gauges : nullptr;
}

void blame_broker(const Case& found, Finding& effect, std::int32_t broker) {
  found.blame(
      effect, broker_name(broker),
      {"DiskFull", "DiskNearlyFull", "DiskFailed", "DiskSlow", "BrokerDown", "BrokerHangs", "BrokerCutOff",
       "BrokerDemoted", "WrongAdvertisedAddress", "CertificateExpired", "FilesRunOut"});
}

Report diagnose(const Facts& before, const Facts& now) {
  Case found(before, now);
  for (const auto rule : kRules) rule(found);
  Report report{
      .cluster_id = printable(now.is_reached || !now.resource ? now.cluster_id : now.resource->cluster_id),
      .is_blind = !now.is_reached && !now.resource,
      .is_reached = now.is_reached,
      .brokers = now.brokers.size(),
      .topics = now.topics.size(),
      .groups = now.groups.size(),
      .findings = in_order(found.findings()),
      .left_out = found.left_out(),
      .unseen = now.unseen,
      .has_too_many_topics = now.has_too_many_topics};
  for (Unseen& unseen : report.unseen) {
    make_printable(unseen.what);
    make_printable(unseen.why);
  }
  report.verdict = verdict_of(report, state_of(before, now));
  return report;
}

}  // namespace penstock::diagnosis
