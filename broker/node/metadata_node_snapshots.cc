// Snapshots of the metadata: written when they are due, and loaded when the log begins anew at one.
#include <utility>

#include "base/aio/sleep.h"
#include "broker/metadata/batch_replay.h"
#include "broker/metadata/features.h"
#include "broker/metadata/logger.h"
#include "broker/node/metadata_node.h"
#include "broker/raft/snapshot.h"

namespace penstock::metadata {
namespace {

// Of one batch of a snapshot.
constexpr std::size_t kBatchRecordsMax = 1024;
constexpr std::size_t kSnapshotBatchBytesMax = 1 << 20;
constexpr base::Duration kPurgeRetry = base::seconds(1);

base::Result<> write_image(const MetadataImage& image, raft::SnapshotWriter& writer) {
  std::vector<base::Bytes> batch;
  std::size_t bytes = 0;
  const std::int16_t level = image.feature_level(kMetadataVersion);
  const auto take = [&](const Record& record) -> base::Result<> {
    TRY_ASSIGN(auto encoded, encode_record(record, level));
    bytes += encoded.size();
    batch.push_back(std::move(encoded));
    if (batch.size() < kBatchRecordsMax && bytes < kSnapshotBatchBytesMax) return {};
    bytes = 0;
    return writer.add_batch(std::exchange(batch, {}));
  };
  TRY(ImageBuilder::take_apart(image, take));
  return writer.add_batch(batch);
}

}  // namespace

void MetadataNode::write_snapshot_if_due() {
  const base::MonoTime now = options_.reactor->now();
  const bool is_purge = is_purge_due_ && raft_->end_offset() == images_.current()->last_offset() + 1;
  if (is_writing_snapshot_ || is_failed_ || !(is_purge || snapshot_schedule_.is_due(now))) return;
  // Half a transaction is in no image, but the offset would be behind it.
  if (!controller_.is_active() && committed_.is_in_transaction()) return;
  snapshot_schedule_.restart(now);
  is_writing_snapshot_ = true;
  if (is_purge) is_purge_due_ = false;
  aio::spawn(gate_, "metadata snapshot", write_snapshot(images_.current(), last_timestamp_ms_, is_purge));
}

aio::Task<> MetadataNode::write_snapshot(ImagePtr image, std::int64_t last_timestamp_ms, bool is_purge) {
  const raft::OffsetAndEpoch id{image->last_offset() + 1, image->last_epoch()};
  auto write = [image](raft::SnapshotWriter& writer) { return write_image(*image, writer); };
  base::Result<bool> written = true;
  if (is_purge) written = co_await raft_->purge_before(id.offset);
  const bool may_write = written.value_or(false);
  if (may_write) written = co_await raft_->write_snapshot(id, last_timestamp_ms, std::move(write));
  // The log has everything still.
  if (!written)
    log.error("Failed to write a metadata snapshot at offset {}: {}", id.offset, written.error().what());
  if (is_purge && !(may_write && written)) {
    is_purge_due_ = true;
    (void)co_await aio::sleep_for(*options_.reactor, kPurgeRetry);
  }
  is_writing_snapshot_ = false;
  if (is_purge_due_) write_snapshot_if_due();
}

void MetadataNode::on_snapshot(const raft::OffsetAndEpoch& id) {
  if (is_failed_) return;
  const bool is_loading = loading_.has_value();
  loading_ = id;
  if (!is_loading) aio::spawn(gate_, "load snapshot", load_snapshots());
}

aio::Task<> MetadataNode::load_snapshots() {
  while (loading_) {
    const raft::OffsetAndEpoch id = *loading_;
    const bool is_loaded = co_await load_snapshot(id);
    if (!is_loaded || is_failed_) co_return;
    if (loading_ == id) loading_.reset();
  }
  follow_log(raft_->high_watermark());
  activate_if_due();
}

aio::Task<bool> MetadataNode::load_snapshot(raft::OffsetAndEpoch id) {
  struct Loaded {
    MetadataImage image;
    std::int64_t last_timestamp_ms = 0;
  };
  // Decoded where nothing waits for it.
  auto read = [disk = options_.disk, path = raft_->snapshot_path(), id]() -> base::Result<Loaded> {
    ImageBuilder builder;
    raft::QuorumRecords quorum;
    const auto replay = [&](const kafka::RecordBatchView& batch) { return replay_batch(batch, builder); };
    TRY(raft::read_snapshot(*disk, path, quorum, replay));
    builder.set_position(id.offset - 1, id.epoch);
    TRY_ASSIGN(const auto timestamp, raft::read_snapshot_timestamp(*disk, path));
    return Loaded{builder.image(), timestamp};
  };
  const auto loaded = co_await aio::run_blocking(*options_.reactor, std::move(read));
  if (is_failed_) co_return false;
  if (loading_ != id) co_return true;  // The log begins at another by now.
  if (!loaded) {
    fail(loaded.error().context("failed to load a metadata snapshot"));
    co_return false;
  }
  committed_.become(loaded->image);
  next_to_replay_ = id.offset;
  last_timestamp_ms_ = loaded->last_timestamp_ms;
  snapshot_schedule_.restart(options_.reactor->now());
  log.info("Loaded metadata snapshot {}", raft::snapshot_file_name(id));
  co_return true;
}

}  // namespace penstock::metadata
