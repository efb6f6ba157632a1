#include "broker/storage/log.h"

#include <algorithm>
#include <utility>

#include "broker/storage/active_file.h"
#include "broker/storage/log_state.h"
#include "broker/storage/truncation.h"

namespace penstock::storage {

Log::Log(std::unique_ptr<LogState> state) : state_(std::move(state)) {}
Log::~Log() {
  // A job that still waits must not write: the directory may be another topic's of the same name by then.
  const std::lock_guard lock(state_->files->mutex);
  state_->files->is_log_gone = true;
}

base::Result<std::unique_ptr<Log>> Log::open(LogOptions options) {
  auto state = std::make_unique<LogState>(std::move(options));
  TRY(state->load());
  std::unique_ptr<Log> log(new Log(std::move(state)));
  // What a killed run appended and did not flush is answered for as of now. flush.ms counts anew.
  constexpr std::int64_t kNoTime = 0;
  if (log->is_flush_due(kNoTime)) TRY(log->flush());
  if (log->state_->options.is_quorum_log) {
    TRY(log->flush());
    TRY(log->state_->save_manifest({}, true).run());
  }
  return log;
}

const RecoveryReport& Log::recovery() const { return state_->report; }
bool Log::is_missing_records() const { return state_->is_missing_records; }

void Log::forget_missing_records() {
  if (!std::exchange(state_->is_missing_records, false)) return;
  auto remove = [files = state_->files]() -> base::Result<> {
    const std::lock_guard lock(files->mutex);
    if (files->is_log_gone) return {};
    TRY(files->disk.remove(files->directory + "/" + std::string(kMissingRecordsFile)));
    return files->disk.sync_directory(files->directory);
  };
  state_->jobs.push_back({"failed to remove the missing-records file of " + directory(), std::move(remove)});
}

const std::string& Log::directory() const { return state_->options.directory; }
const LogConfig& Log::config() const { return state_->config; }
void Log::set_config(const LogConfig& config) {
  state_->config = config;
  state_->files->index_interval_bytes = config.index_interval_bytes;
}

LogView Log::view() const { return state_->view(); }
std::uint64_t Log::generation() const { return state_->files->generation; }
std::uint64_t Log::committed_generation() const { return state_->committed_generation; }

void Log::renew_committed_generation() { state_->committed_generation = next_log_generation(); }

Offset Log::log_start_offset() const { return state_->log_start; }
Offset Log::local_start_offset() const { return state_->local_start; }
Offset Log::log_end_offset() const { return state_->log_end; }
LogOffsetMetadata Log::log_end() const {
  return {state_->log_end, state_->active.base(), state_->active.size_bytes()};
}
Offset Log::high_watermark() const { return state_->high_watermark; }

void Log::set_high_watermark(Offset high_watermark) {
  state_->high_watermark = std::clamp(high_watermark, state_->local_start, state_->log_end);
  state_->producers.on_high_watermark(state_->high_watermark);
}

Offset Log::last_stable_offset() const { return state_->last_stable(); }
Offset Log::recovery_point() const { return state_->flushed.recovery_point(); }
std::int64_t Log::bytes_to_recover() const { return state_->flushed.bytes_since_restart_point(); }
std::size_t Log::segment_count() const { return state_->sealed.size() + 1; }
bool Log::has_unflushed_segments() const { return !state_->flushed.segments().empty(); }
std::int64_t Log::size_bytes() const { return state_->sealed.size_bytes() + state_->active.size_bytes(); }

const LeaderEpochCache& Log::epochs() const { return state_->epochs.all(); }
std::optional<LeaderEpoch> Log::latest_epoch() const { return state_->epochs.all().latest(); }
std::optional<LeaderEpoch> Log::epoch_at(Offset offset) const {
  return state_->epochs.all().epoch_at(offset);
}
EpochEndOffset Log::end_offset_for_epoch(LeaderEpoch epoch) const {
  return state_->epochs.all().end_offset_for(epoch, state_->log_end);
}

std::optional<Offset> Log::cleaned_until() const { return state_->cleaned_until; }
void Log::set_cleaned_until(std::optional<Offset> offset) { state_->cleaned_until = offset; }
LastOfProducers Log::last_of_producers() const { return state_->producers.last_of_each(); }

void Log::expire_producers(std::int64_t now_ms) { state_->producers.expire(now_ms); }
bool Log::fit_producer_budget(std::int64_t now_ms) {
  const std::size_t queued = state_->jobs.size();
  state_->eviction.maintain(now_ms);
  return state_->jobs.size() > queued;
}
bool Log::has_producer(kafka::ProducerId producer_id) const {
  return state_->producers.find(producer_id) != nullptr;
}
std::size_t Log::producer_count() const { return state_->producers.size(); }
bool Log::has_open_transaction(kafka::ProducerId producer_id) const {
  return state_->producers.has_open_transaction(producer_id);
}
std::optional<OpenTransaction> Log::oldest_transaction() const {
  return state_->producers.oldest_transaction();
}
VerificationStart Log::begin_verification(kafka::ProducerId producer_id, kafka::ProducerEpoch epoch,
                                          std::int32_t sequence, std::int64_t now_ms) {
  return state_->producers.begin_verification(producer_id, epoch, sequence, now_ms);
}
void Log::forget_verification(kafka::ProducerId producer_id) {
  state_->producers.forget_verification(producer_id);
}
std::vector<ActiveProducer> Log::producers() const { return state_->producers.all(); }
void Log::drop_tail_cache() { state_->tail.clear(); }

bool Log::is_flushed() const {
  const LogState& s = *state_;
  return s.log_end == s.flushed.recovery_point() && s.flushed.segments().empty() &&
         !s.flushed.is_directory_dirty() && !s.active.is_aborted_unsaved();
}

bool Log::rest() {
  LogState& s = *state_;
  if (!is_flushed() || s.truncation || s.poison) return false;
  drop_tail_cache();
  s.active.rest();
  return true;
}

bool Log::is_resting() const { return state_->active.resting_file() != nullptr; }

bool Log::is_cold(std::int64_t now_ms) const { return is_resting() || state_->active.is_cold(now_ms); }

BackgroundJob Log::wake() const {
  auto warm = [resting = state_->active.resting_file(), file = state_->active.file(),
               size = state_->active.size_bytes()]() -> base::Result<> {
    if (resting) resting->wake();
    if (size == 0 || (resting && !resting->is_open())) return {};
    std::uint8_t last = 0;
    std::ignore = file->read_at(size - 1, {&last, 1});
    return {};
  };
  return {"reopen the idle log " + directory(), std::move(warm)};
}

void Log::finish_wake(std::int64_t now_ms) { state_->active.note_warm(now_ms); }

base::Result<> Log::close(FileBatch* batch) {
  LogState& s = *state_;
  TRY(s.check_usable());
  TRY(finish_truncation());
  TRY(run_jobs());
  const auto save_derived = [&s]() -> base::Result<> {
    TRY(s.active.close_indexes());
    if (!s.options.has_producer_state || s.snapshots.is_saved(s.log_end)) return {};
    s.producers.set_end_offset(s.log_end);
    return s.save_producers(s.log_end).run();
  };
  if (batch == nullptr) TRY(save_derived());
  TRY(s.active.trim());
  TRY(flush());
  TRY(s.save_manifest({}, true).run());
  // This comes last, because a flush may write the same files.
  if (batch != nullptr) {
    const auto use = [&s](FileBatch* current) {
      const std::lock_guard lock(s.files->mutex);
      s.files->batch = current;
    };
    use(batch);
    const base::Result<> saved = save_derived();
    use(nullptr);
    TRY(saved);
  }
  s.poison = base::Error(base::Errc::kShuttingDown, "closed");
  return {};
}

}  // namespace penstock::storage
