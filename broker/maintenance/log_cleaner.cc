#include "broker/maintenance/log_cleaner.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/aio/backoff.h"
#include "base/aio/cross_reactor.h"
#include "base/aio/sleep.h"
#include "base/aio/time_slice.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/saturating.h"
#include "broker/maintenance/background_steps.h"
#include "broker/maintenance/io_pace.h"
#include "broker/replication/sweep_pace.h"
#include "broker/storage/cleaner/cleaning_run.h"

namespace penstock::replication {

namespace {

using base::Errc;
using storage::CleaningRun;

constexpr base::Logger cleaner_log("cleaner");

base::Counter runs("penstock_cleaner_runs_total", "Completed log compaction runs.");
base::Counter bytes_read("penstock_cleaner_read_bytes_total", "Bytes read by the log cleaner.");
base::Counter bytes_written("penstock_cleaner_written_bytes_total", "Bytes written by the log cleaner.");
base::Counter failures_total("penstock_cleaner_failures_total", "Failed log compaction runs.");
base::Gauge uncleanable(
    "penstock_uncleanable_partitions",
    "Number of compacted partitions that keep growing because compaction fails or makes no progress.");
base::Gauge dirty_percent("penstock_cleaner_dirty_percent_max",
                          "Uncompacted percentage of the dirtiest log that is waiting for compaction.");

// A log is reported when this many cleanings in a row were interrupted.
constexpr int kInterruptionsMax = 5;
// The workers share the blocking pool, so more of them would only wait.
constexpr std::int32_t kCleanerThreadsMax = 256;
// A broker with a full disk refuses records, so only the metadata log needs space beside the cleaner.
constexpr std::int64_t kFullDiskHeadroomBytes = 1 << 20;

// Records what a run that reached its end has achieved. ERRORS: kNoSpace (it made no progress).
base::Result<> finish_cleaning(Partition& partition, const CleaningRun& run) {
  partition.log().set_cleaned_until(run.cleaned_until());
  if (run.shortage()) {
    if (run.stats().bytes_freed <= 0) return base::fail(*run.shortage());
    cleaner_log.warn("Cleaned only part of {} and freed {} bytes: {}", partition.name(),
                     run.stats().bytes_freed, run.shortage()->what());
    return {};
  }
  runs.add();
  cleaner_log.info("Cleaned log {} up to offset {}: {} bytes read, {} bytes written", partition.name(),
                   run.cleaned_until(), run.stats().bytes_read, run.stats().bytes_written);
  return {};
}

bool is_candidate(const Partition& partition) {
  const storage::Log& of = partition.log();
  return of.config().is_compacted && !of.is_poisoned() && !of.is_truncating();
}

// Returns the lowest offset that a live follower of this replica has yet to fetch.
kafka::Offset first_unfetched_offset(const Partition& partition, base::MonoTime now) {
  const Leader* leader = partition.as_leader();
  return leader == nullptr ? kafka::Offset{INT64_MAX} : leader->slowest_follower_offset(now);
}

// Deletions stay while a follower has yet to fetch them, so a cleaning would be in vain until then.
bool have_deletions_expired(const Partition& partition, CleaningSchedule& schedule, aio::Reactor& reactor) {
  const storage::Log& log = partition.log();
  const auto expire_ms = schedule.entry(partition.key(), log, reactor.wall_ms()).deletions_expire_ms;
  return expire_ms && *expire_ms <= reactor.wall_ms() && log.cleaned_until() &&
         first_unfetched_offset(partition, reactor.now()) >= *log.cleaned_until();
}

// The segment's age is measured by the broker's clock. By the timestamps of its records, a log that receives
// old event times would be rolled at every check.
aio::Task<> roll_when_due(PartitionSet& set, CleaningSchedule& schedule, PartitionKey key) {
  aio::Reactor& reactor = set.reactor();
  Partition* partition = set.find(key);
  const storage::Log* log = &std::as_const(*partition).log();
  const storage::LogOffsetMetadata end = log->log_end();
  if (end.position > 0 && schedule.entry(key, *log, reactor.wall_ms()).active_base != end.segment_base) {
    const std::int64_t now_ms = reactor.wall_ms();
    auto stat = [files = log->view().active->log_files(), base = end.segment_base] {
      return files->disk.modified_ms(files->path(base, ".log")).value_or(0);
    };
    const std::int64_t modified_ms = co_await aio::run_blocking(reactor, std::move(stat));
    partition = set.find(key);
    if (partition == nullptr || !is_candidate(*partition)) co_return;
    log = &std::as_const(*partition).log();
    CleaningSchedule::Entry& entry = schedule.entry(key, *log, now_ms);
    entry.active_base = end.segment_base;
    entry.active_since_ms = modified_ms > 0 ? std::min(modified_ms, now_ms) : now_ms;
  }
  if (set.disk_admission().is_exhausted() ||
      reactor.wall_ms() < schedule.entry(key, *log, reactor.wall_ms()).roll_ms(*log))
    co_return;
  if (const auto rolled = partition->log().roll(reactor.wall_ms()); !rolled) {
    cleaner_log.warn("Failed to roll the active segment of {}: {}", partition->name(), rolled.error().what());
    if (partition->log().is_poisoned()) partition->fail(rolled.error());
    co_return;
  }
  set.start_background_work(*partition);
}

}  // namespace

CleanerLimits::CleanerLimits(const CleanerConfig& config)
    : threads(config.enable() ? static_cast<std::size_t>(std::min(config.threads(), kCleanerThreadsMax)) : 0),
      backoff(base::saturating_ms(config.backoff_ms())),
      map_load_max(std::fmax(std::fmin(config.map_load_max(), 0.95), 0.1)) {
  const std::size_t shares = std::max<std::size_t>(threads, 1);
  map_bytes_max = static_cast<std::size_t>(std::max<std::int64_t>(config.map_bytes_max(), 0)) / shares;
  // Kafka accepts NaN for both doubles. fmin() drops it above, and here it leaves the rate unlimited.
  if (std::isnan(config.io_bytes_per_second())) return;
  io_bytes_per_second = std::max(config.io_bytes_per_second(), 1.0) / static_cast<double>(shares);
}

LogCleaner::LogCleaner(ReplicaManager& replicas, aio::Reactor& home, const CleanerLimits& limits,
                       const base::Hash128& hash_key, Hooks hooks)
    : replicas_(replicas), home_(home), limits_(limits), hash_key_(hash_key), hooks_(std::move(hooks)) {}

void LogCleaner::start() {
  is_started_ = true;
  set_limits(limits_);
}

void LogCleaner::set_limits(const CleanerLimits& limits) {
  limits_ = limits;
  io_bytes_per_second_ = limits.io_bytes_per_second;
  if (!is_started_) return;
  for (std::size_t i = 0; i < limits_.threads; ++i) {
    if (workers_.insert(i).second) aio::spawn(gate_, "log cleaner", work(i));
  }
}

aio::Task<> LogCleaner::stop() {
  is_stopping_ = true;
  stopping_.cancel();
  co_await gate_.close();
}

// --- On home -----------------------------------------------------------------------------------------------

aio::Task<> LogCleaner::work(std::size_t worker) {
  while (!is_stopping_ && worker < limits_.threads) {
    const bool is_paused = hooks_.is_paused(home_.now());
    if (due_.empty() && !is_paused) co_await find_dirty();
    const std::optional<Candidate> next = is_paused ? std::nullopt : take_next();
    if (!next) {
      std::ignore = co_await aio::sleep_for(home_, std::max<base::Duration>(limits_.backoff, kRestMax),
                                            stopping_.token());
      continue;
    }
    at_work_.insert(next->key);
    PartitionSet& set = replicas_.set_of(next->key);
    const Assignment assignment{
        .set = set, .schedule = schedules_[&set], .key = next->key, .limits = limits_};
    const base::Result<> outcome =
        co_await aio::call_on(home_, set.reactor(), [&] { return clean(assignment); });
    at_work_.erase(next->key);
    note_outcome(next->key, outcome);
    if (!outcome && is_passing(outcome.error()))
      std::ignore = co_await aio::sleep_for(home_, kPassingPause, stopping_.token());
  }
  workers_.erase(worker);
}

std::optional<LogCleaner::Candidate> LogCleaner::take_next() {
  while (!due_.empty()) {
    const Candidate next = due_.back();
    due_.pop_back();
    const auto failure = failures_.find(next.key);
    if (failure != failures_.end() && home_.now() < failure->second.retry_at) continue;
    if (!at_work_.contains(next.key)) return next;
  }
  return std::nullopt;
}

aio::Task<> LogCleaner::find_dirty() {
  std::vector<Candidate> found;
  for (std::size_t i = 0; i < replicas_.reactor_count() && !is_stopping_; ++i) {
    PartitionSet& set = replicas_.set(i);
    CleaningSchedule& schedule = schedules_[&set];
    const auto of_one =
        co_await aio::call_on(home_, set.reactor(), [&] { return find_dirty_of(set, schedule); });
    found.insert(found.end(), of_one.begin(), of_one.end());
  }
  // A log that is gone, or no longer needs cleaning, is not failing.
  std::erase_if(failures_, [&](const auto& failure) {
    return std::ranges::find(found, failure.first, &Candidate::key) == found.end();
  });
  count_uncleanable();
  std::erase_if(found, [](const Candidate& candidate) { return candidate.is_busy; });
  std::ranges::sort(found, {}, &Candidate::dirty_ratio);
  dirty_percent.set(found.empty() ? 0 : static_cast<std::int64_t>(100 * found.back().dirty_ratio));
  if (found.size() > kDueMax) found.erase(found.begin(), found.end() - kDueMax);
  due_ = std::move(found);
}

void LogCleaner::note_outcome(const PartitionKey& key, const base::Result<>& outcome) {
  if (outcome) {
    failures_.erase(key);
    return count_uncleanable();
  }
  const base::Error& error = outcome.error();
  Failure& failure = failures_[key];
  failure.interruptions = is_passing(error) ? std::min(failure.interruptions + 1, kInterruptionsMax) : 0;
  if (is_passing(error) && failure.interruptions < kInterruptionsMax) return;
  // Disk space may become free, and interruptions may stop, at any time.
  const bool may_end_soon = is_passing(error) || error.code() == Errc::kNoSpace;
  if (may_end_soon) failure.retries = 0;
  failure.pause = aio::Backoff(kFirstPause, kPauseMax).after(failure.retries++);
  failure.retry_at = home_.now() + failure.pause;
  failures_total.add();
  cleaner_log.warn("Log cleaning {}: {}; the log keeps growing; retrying in {} s",
                   is_passing(error) ? "makes no progress because it is interrupted repeatedly" : "failed",
                   error.what(), std::chrono::duration_cast<std::chrono::seconds>(failure.pause).count());
  if (error.code() == Errc::kCorrupt) hooks_.on_damage(key);
  count_uncleanable();
}

void LogCleaner::count_uncleanable() const {
  uncleanable.set(std::ranges::count_if(
      failures_, [](const auto& failure) { return failure.second.pause > base::Duration::zero(); }));
}

// --- On the reactor of a log -------------------------------------------------------------------------------

aio::Task<std::vector<LogCleaner::Candidate>> LogCleaner::find_dirty_of(PartitionSet& set,
                                                                        CleaningSchedule& schedule) const {
  std::vector<PartitionKey> keys = schedule.due(
      set.reactor().wall_ms(), [&set](const PartitionKey& key) { return set.find(key) == nullptr; });
  const std::set<PartitionKey> due(keys.begin(), keys.end());
  for (const PartitionKey& key : set.keys(Sweep::kCleaner)) {
    if (!due.contains(key)) keys.push_back(key);
  }
  SweepPace pace(set.reactor());
  std::vector<Candidate> found;
  for (const PartitionKey& key : keys) {
    if (pace.is_turn_over()) co_await pace.yield();
    Partition* partition = set.find(key);
    if (is_stopping_) break;
    if (partition == nullptr) continue;
    if (!is_candidate(*partition)) {
      if (!std::as_const(*partition).log().config().is_compacted) schedule.remove(key);
      partition->mark_swept(Sweep::kCleaner);
      continue;
    }
    co_await roll_when_due(set, schedule, key);
    if (const auto candidate = co_await inspect(set, schedule, key)) found.push_back(*candidate);
  }
  co_return found;
}

aio::Task<std::optional<LogCleaner::Candidate>> LogCleaner::inspect(PartitionSet& set,
                                                                    CleaningSchedule& schedule,
                                                                    PartitionKey key) const {
  Partition* partition = set.find(key);
  if (partition == nullptr || !is_candidate(*partition)) co_return std::nullopt;
  const storage::Log& stored = std::as_const(*partition).log();
  CleaningSchedule::Entry& entry = schedule.entry(key, stored, set.reactor().wall_ms());
  entry.visit_ms = std::min(entry.roll_ms(stored), entry.deletions_expire_ms.value_or(INT64_MAX));
  // A segment that began during roll_when_due() is not scheduled yet.
  const bool is_scheduled =
      stored.log_end().position == 0 || entry.active_base == stored.log_end().segment_base;
  const bool is_busy = stored.view().active->log_files()->is_rewritten;
  const bool has_expired = have_deletions_expired(*partition, schedule, set.reactor());
  const storage::CompactionConfig config = stored.config().compaction;
  const bool needs_times = storage::needs_times(config) && stored.segment_count() > 1;
  auto facts = [view = stored.view(), until = stored.cleaned_until(), config] {
    return storage::read_facts(view, until, config);
  };
  auto known = needs_times ? co_await aio::run_blocking(set.reactor(), facts) : facts();
  // clean() meets the error again and reports it.
  if (!known) co_return Candidate{.key = key, .is_busy = is_busy};
  known->have_deletions_expired = has_expired;
  const storage::CleaningPlan plan = storage::plan_cleaning(*known, config, set.reactor().wall_ms());
  if (plan.is_due(config))
    co_return Candidate{.key = key, .dirty_ratio = plan.dirty_ratio(), .is_busy = is_busy};
  // Without a compaction lag, the facts were read in this turn. Only a change or the schedule makes it due.
  if (!needs_times && is_scheduled) partition->mark_swept(Sweep::kCleaner);
  co_return std::nullopt;
}

aio::Task<base::Result<>> LogCleaner::clean(Assignment assignment) const {
  PartitionSet& set = assignment.set;
  Partition* partition = set.find(assignment.key);
  // The log's view is taken in this same turn, so it has nothing that was appended during a pause.
  if (partition == nullptr || !is_candidate(*partition) || hooks_.is_paused(set.reactor().now()))
    co_return base::Result<>{};
  const std::string name = partition->name();
  const auto turn = storage::begin_rewriting(partition->log().view().active->log_files());
  if (!turn) co_return base::fail(Errc::kUnavailable, name + " is being rewritten");
  if (!set.disk_admission().is_low()) partition->pause_retention();
  const base::Result<> outcome = co_await plan_and_clean(assignment, *partition);
  partition = set.find(assignment.key);
  if (partition != nullptr) {
    if (const auto resumed = partition->resume_retention(set.reactor().wall_ms()); !resumed)
      cleaner_log.warn("Failed to apply retention to {}: {}", name, resumed.error().what());
    set.start_background_work(*partition);
  }
  if (!outcome) co_return base::fail(outcome.error().context(name));
  co_return base::Result<>{};
}

// `partition` is valid only until the first suspension.
aio::Task<base::Result<>> LogCleaner::plan_and_clean(const Assignment& assignment,
                                                     Partition& partition) const {
  PartitionSet& set = assignment.set;
  const storage::LogConfig config = partition.log().config();
  storage::LogView view = partition.log().view();
  // Replay knows again who had expired before a restart, and the last batch of each would stay.
  partition.log().expire_producers(set.reactor().wall_ms());
  storage::CleaningOptions options{
      .config = config,
      .producers = partition.log().last_of_producers(),
      .now_ms = set.reactor().wall_ms(),
      .map_bytes_max = assignment.limits.map_bytes_max,
      .map_load_max = assignment.limits.map_load_max,
      .hash_key = hash_key_,
      .retain_deletions_from = first_unfetched_offset(partition, set.reactor().now()),
      .free_bytes = hooks_.free_bytes};
  // The cleaner's copy may take half of the margin, so that it can shrink a topic that has been refused.
  const DiskAdmission& admission = set.disk_admission();
  options.headroom_bytes_max =
      admission.is_exhausted() ? kFullDiskHeadroomBytes : admission.margin_bytes() / 2;
  const std::uint64_t generation = view.generation;
  // What it holds is let go of where it may block, too.
  auto begin = [&, until = partition.log().cleaned_until(),
                has_expired =
                    have_deletions_expired(partition, assignment.schedule,
                                           set.reactor())]() -> base::Result<std::unique_ptr<CleaningRun>> {
    TRY_ASSIGN(auto facts, storage::read_facts(view, until, config.compaction));
    facts.have_deletions_expired = has_expired;
    const auto plan = storage::plan_cleaning(facts, config.compaction, options.now_ms);
    if (!plan.is_due(config.compaction)) return nullptr;
    return std::make_unique<CleaningRun>(std::move(view), plan, std::move(options));
  };
  auto run = co_await aio::run_blocking(set.reactor(), std::move(begin));
  if (!run) co_return base::fail(run.error());
  if (*run == nullptr) co_return base::Result<>{};
  const base::Result<> outcome = co_await run_cleaning(assignment, **run, generation);
  bytes_read.add(static_cast<std::uint64_t>((*run)->stats().bytes_read));
  bytes_written.add(static_cast<std::uint64_t>((*run)->stats().bytes_written));
  co_await aio::run_blocking(set.reactor(), [&] {
    run->reset();
    return true;
  });
  co_return outcome;
}

aio::Task<base::Result<>> LogCleaner::run_cleaning(const Assignment& assignment, CleaningRun& run,
                                                   std::uint64_t generation) const {
  PartitionSet& set = assignment.set;
  // The partition, while its log is what it was and still to be compacted.
  const auto find = [&]() -> Partition* {
    Partition* partition = set.find(assignment.key);
    if (partition == nullptr || partition->log().generation() != generation) return nullptr;
    return partition->log().config().is_compacted ? partition : nullptr;
  };
  const auto gone = [] {
    return base::fail(Errc::kConflict, "the log was truncated, replaced or removed in the meantime");
  };
  while (!run.is_done()) {
    if (is_stopping_) co_return base::fail(Errc::kUnavailable, "interrupted");
    const base::MonoTime since = set.reactor().now();
    const std::int64_t before = run.stats().bytes_read + run.stats().bytes_written;
    auto step = co_await aio::run_blocking(set.reactor(), [&run] {
      const aio::LongTimeSlice slice;
      return run.advance(kStepBytes);
    });
    Partition* partition = find();
    if (partition == nullptr) co_return gone();
    CO_TRY_ASSIGN(auto replacement, std::move(step));
    if (replacement) {
      CO_TRY_ASSIGN(storage::BackgroundJob job,
                    partition->log().replace(replacement->old, std::move(replacement->by),
                                             storage::DeletionReason::kCompaction));
      const base::Result<> lasting = co_await aio::run_blocking(set.reactor(), [&job] { return job.run(); });
      partition = find();
      if (partition == nullptr) co_return gone();
      if (!lasting) partition->fail(lasting.error().context(job.what));
      CO_TRY(lasting);
    }
    co_await keep_pace(set.reactor(), run.stats().bytes_read + run.stats().bytes_written - before,
                       io_bytes_per_second_, since, is_stopping_);
  }
  Partition* partition = find();
  if (partition == nullptr) co_return gone();
  const base::Result<> finished = finish_cleaning(*partition, run);
  auto& entry = assignment.schedule.entry(assignment.key, partition->log(), set.reactor().wall_ms());
  if (finished && !run.shortage()) {
    entry.deletions_expire_ms = run.deletions_expire_ms();
    entry.delete_retention_ms = run.config().compaction.delete_retention_ms;
  }
  co_return finished;
}

}  // namespace penstock::replication
