#include "operator/cluster/attention.h"

#include <nlohmann/json.hpp>

#include "operator/doctor/rules/forms.h"
#include "operator/kube/object/conditions.h"
#include "operator/kube/object/rfc3339.h"

namespace penstock::reconcile {

std::vector<diagnosis::Finding> LastingFindings::take(const diagnosis::Report& report) {
  const std::set<std::string> before = std::exchange(seen_, {});
  std::vector<diagnosis::Finding> lasting;
  for (const diagnosis::Finding& finding : report.findings) {
    if (finding.severity == diagnosis::Severity::kNote) continue;
    const std::string key = finding.reason + " " + finding.subject;
    seen_.insert(key);
    if (before.contains(key)) lasting.push_back(finding);
  }
  return lasting;
}

void set_attention(Json& status, const Attention& attention, std::int64_t generation, std::int64_t wall_ms) {
  const Json whole = {{"status", status}};
  const Json& last = kube::find_condition(whole, diagnosis::kNeedsAttention);
  kube::Condition condition{diagnosis::kNeedsAttention, "False", "NothingFound", ""};
  if (!attention) return;
  if (const auto& findings = attention->findings; !findings.empty()) {
    condition = {condition.type, "True", findings.front().reason, diagnosis::condition_message(findings)};
  } else if (attention->has_too_many_topics) {
    condition = {condition.type, "Unknown", "TooManyTopics",
                 "The cluster has too many topics for the operator to check its partitions, consumer groups "
                 "and traffic. To check them, run 'kubectl penstock doctor'."};
  } else if (last.empty()) {
    return;
  }
  kube::set_condition(status["conditions"], condition, generation, kube::rfc3339(wall_ms));
}

}  // namespace penstock::reconcile
