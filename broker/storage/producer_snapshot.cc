// Producer snapshots: what ProducerState keeps across restarts.
#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "base/crc32c.h"
#include "base/saturating.h"
#include "broker/storage/producer_state.h"

namespace penstock::storage {

namespace {

using base::Errc;

constexpr std::int16_t kSnapshotVersion = 1;
constexpr std::size_t kCrcAt = 2;
constexpr std::size_t kCheckedFrom = 6;  // The CRC covers what comes after it.
constexpr std::size_t kEntryBytes = 8 + 2 + 4 + 8 + 4 + 8 + 4 + 8;

// An entry has one timestamp, from which the producer expires after a restart. It is the record's, as in
// Kafka, unless the record arrived more than this much later. Then it is the time of that arrival.
std::int64_t timestamp_lag_max_ms(std::int64_t expiration_ms) { return expiration_ms / 100; }

void write_entry(base::ByteWriter& out, kafka::ProducerId id, const ProducerEntry& entry,
                 std::int64_t timestamp) {
  const ProducerBatch last = entry.has_batches() ? entry.last_batch() : ProducerBatch{};
  out.write_int64(id.value());
  out.write_int16(entry.epoch.value());
  out.write_int32(last.last_sequence);
  out.write_int64(last.last_offset.value());
  out.write_int32(last.offset_delta);
  out.write_int64(timestamp);
  out.write_int32(entry.coordinator_epoch);
  out.write_int64(entry.transaction_first_offset.value());
}

ProducerEntry read_entry(base::ByteReader& in) {
  ProducerEntry entry;
  ProducerBatch last;
  entry.epoch = kafka::ProducerEpoch(in.read_int16());
  last.last_sequence = in.read_int32();
  last.last_offset = Offset(in.read_int64());
  last.offset_delta = in.read_int32();
  entry.last_timestamp = in.read_int64();
  last.timestamp = entry.last_timestamp;
  entry.coordinator_epoch = in.read_int32();
  entry.transaction_first_offset = Offset(in.read_int64());
  if (last.last_offset >= Offset{0}) entry.add(last);
  return entry;
}

}  // namespace

base::Bytes ProducerState::encode_snapshot() const {
  base::ByteWriter out;
  out.reserve(10 + producers_.size() * kEntryBytes);
  out.write_int16(kSnapshotVersion);
  out.write_int32(0);
  out.write_int32(static_cast<std::int32_t>(producers_.size()));
  for (const auto& [id, entry] : producers_) {
    const std::int64_t active_ms = idle_since_ms(entry);
    const bool is_backdated =
        entry.transaction_first_offset < Offset{0} &&
        base::saturating_sub(active_ms, entry.last_timestamp) > timestamp_lag_max_ms(expiration_ms_);
    write_entry(out, id, entry, is_backdated ? active_ms : entry.last_timestamp);
  }
  out.patch_int32(kCrcAt, static_cast<std::int32_t>(base::crc32c(out.span().subspan(kCheckedFrom))));
  return out.take();
}

base::Result<> ProducerState::load_snapshot(base::ByteSpan file, Offset end_offset,
                                            const std::function<void()>& on_added) {
  clear();
  base::ByteReader in(file);
  const std::int16_t version = in.read_int16();
  const std::uint32_t crc = in.read_uint32();
  if (in.failed()) return base::fail(Errc::kCorrupt, "producer snapshot is truncated");
  if (base::crc32c(in.rest()) != crc)
    return base::fail(Errc::kCorrupt, "producer snapshot is corrupt: CRC mismatch");
  const std::int32_t count = in.read_int32();
  const bool has_known_layout = count >= 0 && static_cast<std::size_t>(count) * kEntryBytes == in.remaining();
  if (version != kSnapshotVersion) {
    // The CRC does not cover the version.
    const bool is_flipped_bit =
        has_known_layout && std::has_single_bit(static_cast<std::uint16_t>(version ^ kSnapshotVersion));
    if (version < kSnapshotVersion || is_flipped_bit)
      return base::fail(Errc::kCorrupt,
                        fmt::format("producer snapshot is corrupt: invalid version {}", version));
    return base::fail(Errc::kUnsupported, fmt::format("unsupported producer snapshot version {}", version));
  }
  if (!has_known_layout) {
    return base::fail(
        Errc::kCorrupt,
        fmt::format("producer snapshot is corrupt: its entry count {} does not match its size", count));
  }
  for (std::int32_t i = 0; i < count; ++i) {
    const kafka::ProducerId id(in.read_int64());
    ProducerEntry entry = read_entry(in);
    entry.active_ms =
        std::min(base::saturating_add(entry.last_timestamp, timestamp_lag_max_ms(expiration_ms_)), now_ms_);
    entry.last_offset = entry.has_batches() ? entry.last_batch().last_offset : end_offset - 1;
    has_loaded_markers_ |= entry.coordinator_epoch >= 0;
    const bool is_open = entry.transaction_first_offset >= Offset{0};
    if (is_open)
      open_[entry.transaction_first_offset] = {.producer_id = id, .begun_ms = entry.last_timestamp};
    if (is_open || !has_only_open_transactions_) find_or_add(id) = entry;
    if (on_added) on_added();
  }
  end_offset_ = end_offset;
  return {};
}

}  // namespace penstock::storage
