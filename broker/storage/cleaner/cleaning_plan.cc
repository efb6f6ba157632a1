#include "broker/storage/cleaner/cleaning_plan.h"

#include <algorithm>

#include "base/saturating.h"
#include "broker/storage/batch_scanner.h"

namespace penstock::storage {

namespace {

constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

Offset first_dirty(const CleaningFacts& log) {
  const Offset cleaned = log.cleaned_until.value_or(log.log_start);
  // Past the end only after a loss that nobody told of: then nothing is known to be clean.
  return cleaned < log.log_start || cleaned > log.log_end ? log.log_start : cleaned;
}

Offset end_of(const CleaningFacts& log, std::size_t segment) {
  return segment + 1 < log.sealed.size() ? log.sealed[segment + 1].base : log.active;
}

}  // namespace

double CleaningPlan::dirty_ratio() const {
  if (dirty_bytes == 0) return 0;
  return static_cast<double>(dirty_bytes) / static_cast<double>(clean_bytes + dirty_bytes);
}

bool CleaningPlan::is_due(const CompactionConfig& config) const {
  return removes_deletions || (dirty_bytes > 0 && (overdue_ms > 0 || dirty_ratio() > config.dirty_ratio_min));
}

bool needs_times(const CompactionConfig& config) {
  return config.lag_min_ms > 0 || config.lag_max_ms != kNever;
}

base::Result<CleaningFacts> read_facts(const LogView& view, std::optional<Offset> cleaned_until,
                                       const CompactionConfig& config) {
  CleaningFacts facts{.sealed = {},
                      .active = view.active->base(),
                      .log_start = view.local_start,
                      .log_end = view.log_end,
                      .last_stable = view.last_stable,
                      .cleaned_until = cleaned_until};
  const Offset clean = first_dirty(facts);
  facts.sealed.reserve(view.sealed().size());
  for (std::size_t i = 0; i < view.sealed().size(); ++i) {
    const Segment& segment = *view.segment(i);
    CleaningFacts::Sealed& fact = facts.sealed.emplace_back();
    fact.base = segment.base();
    fact.size_bytes = segment.size_bytes();
    if (!needs_times(config) || view.end_of(i) <= clean) continue;
    // As in Kafka, a segment without a timestamp after 1970 is as old as its file.
    TRY_ASSIGN(fact.largest_ms, segment.newest_ms());
    TRY_ASSIGN(const OpenSegmentPtr open, segment.open());
    BatchScanner scanner(*open->file, 0, segment.size_bytes(), BatchScanner::kLookupBytes);
    TRY_ASSIGN(const auto first, scanner.next());
    if (first) fact.first_ms = first->max_timestamp();
  }
  return facts;
}

CleaningPlan plan_cleaning(const CleaningFacts& log, const CompactionConfig& config, std::int64_t now_ms) {
  CleaningPlan plan{.from = first_dirty(log), .end = log.log_start};
  std::int64_t oldest_dirty_ms = kNever;
  bool is_open = true;  // Whether everything up to here may be cleaned.
  for (std::size_t i = 0; i < log.sealed.size(); ++i) {
    const CleaningFacts::Sealed& segment = log.sealed[i];
    const Offset end = end_of(log, i);
    const bool is_dirty = end > plan.from;
    if (is_dirty && segment.first_ms > 0) oldest_dirty_ms = std::min(oldest_dirty_ms, segment.first_ms);
    const bool is_young = is_dirty && config.lag_min_ms > 0 &&
                          segment.largest_ms > base::saturating_sub(now_ms, config.lag_min_ms);
    is_open = is_open && end <= log.last_stable && !is_young;
    if (!is_open) continue;
    plan.end = end;
    plan.segments = i + 1;
    (is_dirty ? plan.dirty_bytes : plan.clean_bytes) += segment.size_bytes;
  }
  plan.removes_deletions = log.have_deletions_expired && plan.clean_bytes > 0 && log.last_stable >= plan.from;
  plan.end = std::max(plan.end, plan.from);
  if (oldest_dirty_ms != kNever && config.lag_max_ms != kNever)
    plan.overdue_ms = std::max<std::int64_t>(
        base::saturating_sub(now_ms, base::saturating_add(oldest_dirty_ms, config.lag_max_ms)), 0);
  return plan;
}

}  // namespace penstock::storage
