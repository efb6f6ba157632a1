#include "broker/storage/log_state.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/storage/segment_cache.h"

namespace penstock::storage {

namespace {
constexpr std::size_t kOwnSegmentCache = 8;
}  // namespace

LogState::LogState(LogOptions o)
    : options(std::move(o)),
      files(std::make_shared<LogFiles>(
          *options.disk, options.directory,
          options.segment_cache ? options.segment_cache : std::make_shared<SegmentCache>(kOwnSegmentCache),
          options.active_files)),
      changes(std::make_shared<SegmentChanges>(files)),
      config(options.config),
      epochs(files),
      producers(options.producer_id_expiration_ms, options.producer_budget, options.opened_ms),
      snapshots(files),
      tail(options.tail_cache_bytes_max, options.tail_cache_budget) {
  files->index_interval_bytes = config.index_interval_bytes;
  if (options.is_quorum_log) files->manifest.require_all_entries();
}

bool LogState::is_segment_base(Offset offset) const {
  if (offset == active.base()) return true;
  const std::size_t count = sealed.count_until(offset);
  return count > 0 && sealed[count - 1]->base() == offset;
}

LogView LogState::view() const {
  return {.sealed_segments = sealed,
          .active = active.snapshot(),
          .log_start = log_start,
          .local_start = local_start,
          .log_end = log_end,
          .high_watermark = high_watermark,
          .last_stable = last_stable(),
          .generation = files->generation,
          .is_gapless = !may_have_gaps(),
          .epochs = epochs.snapshot()};
}

Offset LogState::last_stable() const {
  const auto unstable = producers.first_unstable_offset();
  return unstable ? std::min(std::max(*unstable, log_start), high_watermark) : high_watermark;
}

base::Result<> LogState::expect_gaps() {
  if (!files->is_gapless) return {};
  TRY(files->expect_gaps());
  flushed.note_names();
  return {};
}

base::Result<> LogState::check_usable() const {
  if (!poison) return {};
  // Corrupt or unsupported content says nothing of the disk, and must not look as if it did.
  const bool is_content =
      poison->code() == base::Errc::kCorrupt || poison->code() == base::Errc::kUnsupported;
  return base::fail(
      is_content ? poison->code() : base::Errc::kIo,
      fmt::format("log {} is unusable after an earlier error: {}", options.directory, poison->what()));
}

base::Result<> LogState::admit(DeletionReason reason, DeletionKind kind, Offset from, Offset to) const {
  const bool needs_repair = report.needs_repair && std::ranges::any_of(sealed.all(), &Segment::needs_repair);
  return admit_deletion(
      {.reason = reason, .kind = kind, .directory = options.directory, .from = from, .to = to},
      {.config = &config,
       .high_watermark = high_watermark,
       .is_quorum_log = options.is_quorum_log,
       .needs_repair = needs_repair});
}

base::Result<> LogState::check_whole() const {
  if (!truncation) return {};
  return base::fail(base::Errc::kUnavailable, fmt::format("{} is being truncated", options.directory));
}

std::unexpected<base::Error> LogState::poisoned_by(const base::Error& error) {
  if (!poison) poison = error;
  return base::fail(error);
}

}  // namespace penstock::storage
