// The condition NeedsAttention of a KafkaCluster: what `penstock doctor` would say of it.
//
// A cluster has it only once something has been found or skipped. It has no figures that move, so a problem
// that persists is written once.
// Threads: one reactor.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "operator/controller/deps.h"
#include "operator/controller/step.h"
#include "operator/doctor/rules/finding.h"

namespace penstock::reconcile {

struct CheckupResult {
  std::vector<diagnosis::Finding> findings{};
  bool has_too_many_topics = false;  // Some checks were skipped, so a lack of findings proves nothing.
};
// If it is unset, the condition stays as it is.
using Attention = std::optional<CheckupResult>;

// Which findings of a cluster's examinations are told: those that two in a row have made, so that no restart
// is among them. Notes never are.
class LastingFindings {
 public:
  std::vector<diagnosis::Finding> take(const diagnosis::Report& report);
  bool has_seen_any() const { return !seen_.empty(); }

 private:
  std::set<std::string> seen_;  // By the last one.
};

// `status`: as cluster_status() has made it.
void set_attention(Json& status, const Attention& attention, std::int64_t generation, std::int64_t wall_ms);

// As that of pipeline.h, which knows of no examination.
aio::Task<base::Result<PassOutcome>> reconcile_cluster(Deps& deps, std::string ns, std::string name,
                                                       std::int64_t wall_ms, Attention attention);

}  // namespace penstock::reconcile
