#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "base/crc32c.h"
#include "cli/client/client_config.h"
#include "cli/dump/batch_file.h"
#include "cli/dump/files.h"
#include "cli/framework/output.h"
#include "kafka/codec.h"
#include "kafka/messages/aborted_txn.h"
#include "kafka/messages/producer_snapshot.h"

namespace penstock::dump {

using base::Errc;
using base::fail;
using base::Result;
using cli::print_out;

namespace {

constexpr std::size_t kOffsetEntryBytes = 8;
constexpr std::size_t kTimeEntryBytes = 12;

struct IndexEntry {
  std::int64_t offset;
  std::int64_t value;  // A position or a time.
};

struct Index {
  std::vector<IndexEntry> entries;  // Without the zeros that a file has at its end while it is written.
  std::optional<std::string> flaw;
};

std::string beside(const std::string& path, const char* suffix) {
  return std::filesystem::path(path).replace_extension(suffix);
}

Result<Index> read_index(const std::string& path, std::size_t entry_bytes) {
  TRY_ASSIGN(const std::int64_t base_offset, base_offset_of(path));
  if (base_offset > INT64_MAX - INT32_MAX)
    return fail(Errc::kCorrupt, path + ": the base offset in the file name is too large");
  TRY_ASSIGN(const std::string bytes, cli::read_file(path));
  Index index;
  if (bytes.size() % entry_bytes != 0)
    index.flaw = fmt::format("the file size of {} bytes is not a multiple of the entry size {}", bytes.size(),
                             entry_bytes);
  const bool has_times = entry_bytes == kTimeEntryBytes;
  for (base::ByteReader reader(base::as_bytes(bytes)); reader.remaining() >= entry_bytes;) {
    const std::int64_t time = has_times ? reader.read_int64() : 0;
    const std::int32_t relative = reader.read_int32();
    const IndexEntry entry{base_offset + relative, has_times ? time : reader.read_int32()};
    if (relative == 0 && !index.entries.empty()) break;
    if (relative < 0 || (!index.entries.empty() && entry.value < index.entries.front().value))
      index.flaw =
          fmt::format("entry {} is lower than the base offset or the first entry", index.entries.size());
    index.entries.push_back(entry);
  }
  return index;
}

Result<> check_sanity(const std::string& path, const Index& index) {
  if (index.flaw) return fail(Errc::kCorrupt, fmt::format("Corrupt index found, {}: {}", path, *index.flaw));
  print_out("{} passed sanity check.\n", path);
  return {};
}

// The first batch that ends at the offset or behind it.
Result<std::optional<kafka::RecordBatchView>> find_batch(BatchFile& log, const Index& offsets,
                                                         std::int64_t offset) {
  // Not std::upper_bound: the entries of a damaged index are in no order.
  std::size_t low = 0;
  for (std::size_t high = offsets.entries.size(); low < high;) {
    const std::size_t middle = (low + high) / 2;
    if (offsets.entries[middle].offset <= offset) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  for (std::int64_t position = low == 0 ? 0 : offsets.entries[low - 1].value;;) {
    TRY_ASSIGN(const auto batch, log.read(position));
    if (!batch || batch->last_offset().value() >= offset) return batch;
    position += static_cast<std::int64_t>(batch->size_bytes());
  }
}

}  // namespace

Result<> print_offset_index(const std::string& path, const Wishes& wishes, Oddities& oddities) {
  TRY_ASSIGN(BatchFile log, BatchFile::open(beside(path, ".log")));
  TRY_ASSIGN(const Index index, read_index(path, kOffsetEntryBytes));
  if (index.entries.empty()) {
    print_out("{} is empty.\n", path);
    return {};
  }
  if (wishes.only_checks_sanity) return check_sanity(path, index);
  for (const auto& [offset, position] : index.entries) {
    TRY_ASSIGN(const auto batch, log.read(position));
    if (!batch || static_cast<std::int64_t>(batch->size_bytes()) > wishes.batch_bytes_max) {
      return fail(Errc::kCorrupt, fmt::format("{}: the log has no complete batch within --max-message-size "
                                              "at position {}, which the index gives for offset {}",
                                              path, position, offset));
    }
    if (const std::int64_t found = batch->last_offset().value(); found != offset)
      oddities.add("Mismatches in :" + path,
                   fmt::format("  Index offset: {}, log offset: {}", offset, found));
    if (!wishes.only_verifies) print_out("offset: {} position: {}\n", offset, position);
  }
  return {};
}

Result<> print_time_index(const std::string& path, const Wishes& wishes, Oddities& oddities) {
  TRY_ASSIGN(BatchFile log, BatchFile::open(beside(path, ".log")));
  TRY_ASSIGN(const Index index, read_index(path, kTimeEntryBytes));
  if (wishes.only_checks_sanity) return check_sanity(path, index);
  // Without the other index batches are found all the same, from the log's beginning.
  const Index offsets = read_index(beside(path, ".index"), kOffsetEntryBytes).value_or(Index());
  std::int64_t before = -1;
  for (const auto& [offset, time] : index.entries) {
    TRY_ASSIGN(const auto batch, find_batch(log, offsets, offset));
    if (const std::int64_t found = batch ? batch->last_offset().value() : -1; !batch || found != offset) {
      oddities.add("The following indexed offsets are not found in :" + path,
                   fmt::format("Indexed offset: {}, found log offset: {}", offset, found));
    } else {
      std::int64_t latest = -1;
      TRY(log.each_record(*batch,
                          [&](const kafka::Record& record) { latest = std::max(latest, record.timestamp); }));
      if (latest != time) {
        oddities.add("Found timestamp mismatch in :" + path,
                     fmt::format("  Index timestamp: {}, log timestamp: {}", time, latest));
      }
      if (before >= time) {
        oddities.add("Found out of order timestamp in :" + path,
                     fmt::format("  Index timestamp: {}, Previously indexed timestamp: {}", time, before));
      }
    }
    if (!wishes.only_verifies) print_out("timestamp: {} offset: {}\n", time, offset);
    before = time;
  }
  return {};
}

Result<> print_transaction_index(const std::string& path, const Wishes&, Oddities&) {
  TRY_ASSIGN(const std::string bytes, cli::read_file(path));
  for (base::ByteReader reader(base::as_bytes(bytes)); reader.remaining() > 0;) {
    const std::int16_t version = reader.read_int16();
    const auto aborted = kafka::decode<kafka::AbortedTxn>(reader, version);
    if (!aborted) return fail(aborted.error().context(path));
    print_out("version: {} producerId: {} firstOffset: {} lastOffset: {} lastStableOffset: {}\n", version,
              aborted->producer_id, aborted->first_offset, aborted->last_offset, aborted->last_stable_offset);
  }
  return {};
}

Result<> print_producers(const std::string& path, const Wishes&, Oddities& oddities) {
  constexpr std::size_t kCheckedFrom = 6;  // Behind version and checksum.
  TRY_ASSIGN(const std::string bytes, cli::read_file(path));
  base::ByteReader reader(base::as_bytes(bytes));
  const std::int16_t version = reader.read_int16();
  const auto snapshot = kafka::decode<kafka::ProducerSnapshot>(reader, version);
  if (!snapshot || snapshot->crc != base::crc32c(base::as_bytes(bytes).subspan(kCheckedFrom))) {
    oddities.add("Snapshot is corrupt: " + path,
                 snapshot ? "  CRC is no longer valid" : "  " + snapshot.error().what());
    return {};
  }
  for (const auto& one : snapshot->producer_entries) {
    const std::int64_t open = one.current_txn_first_offset;
    print_out(
        "producerId: {} producerEpoch: {} coordinatorEpoch: {} currentTxnFirstOffset: OptionalLong{} "
        "lastTimestamp: {}",
        one.producer_id, one.epoch, one.coordinator_epoch, open < 0 ? ".empty" : fmt::format("[{}]", open),
        one.timestamp);
    if (one.last_offset >= 0) {
      print_out(" firstSequence: {} lastSequence: {} lastOffset: {} offsetDelta: {} timestamp: {}",
                kafka::decrement_sequence(one.last_sequence, one.offset_delta), one.last_sequence,
                one.last_offset, one.offset_delta, one.timestamp);
    }
    print_out("\n");
  }
  return {};
}

}  // namespace penstock::dump
