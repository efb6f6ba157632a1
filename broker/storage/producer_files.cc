#include "broker/storage/producer_files.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/crc32c.h"
#include "broker/storage/logger.h"

namespace penstock::storage {

namespace {

using base::Errc;

constexpr std::string_view kProducersSuffix = ".producers";
constexpr std::int16_t kProducerFileVersion = 0;
constexpr std::size_t kProducerPageBytes = 4096;
// A page and the footer both begin with a CRC of their other bytes.
constexpr std::size_t kProducerCrcBytes = 4;
constexpr std::size_t kProducerPageHeaderBytes = kProducerCrcBytes + 2;
constexpr std::size_t kProducerFooterBytes = kProducerCrcBytes + 2 + (5 * sizeof(std::int64_t));

std::int64_t page_position(std::int64_t page) { return page * static_cast<std::int64_t>(kProducerPageBytes); }

void seal_block(base::Bytes& block) {
  base::store_be(block.data(), base::crc32c(base::ByteSpan(block).subspan(kProducerCrcBytes)));
}

// Fills `block`, and returns a reader of the bytes after its CRC.
base::Result<base::ByteReader> read_block(base::File& file, std::int64_t position,
                                          std::span<std::uint8_t> block) {
  TRY_ASSIGN(const std::size_t bytes, file.read_at(position, block));
  base::ByteReader in(block);
  const std::uint32_t crc = in.read_uint32();
  if (bytes == block.size() && crc == base::crc32c(in.rest())) return in;
  return base::fail(Errc::kCorrupt, fmt::format("{} is corrupt at position {}", file.path(), position));
}

void write_stored_batches(base::ByteWriter& out, std::span<const ProducerBatch> batches) {
  out.write_uint8(static_cast<std::uint8_t>(batches.size()));
  for (const ProducerBatch& batch : batches) {
    out.write_int32(batch.last_sequence);
    out.write_int32(batch.offset_delta);
    out.write_int64(batch.last_offset.value());
    out.write_int64(batch.timestamp);
  }
}

ProducerBatch read_stored_batch(base::ByteReader& in) {
  return {.last_sequence = in.read_int32(),
          .offset_delta = in.read_int32(),
          .last_offset = Offset(in.read_int64()),
          .timestamp = in.read_int64()};
}

void write_stored_producer(base::ByteWriter& out, const StoredProducer& producer) {
  const ProducerEntry& entry = producer.entry;
  out.write_int64(producer.id.value());
  out.write_int16(entry.epoch.value());
  out.write_int32(entry.coordinator_epoch);
  out.write_int32(entry.leader_epoch.value());
  out.write_int64(entry.last_offset.value());
  out.write_int64(entry.last_timestamp);
  out.write_int64(entry.active_ms);
  write_stored_batches(out, entry.recent());
  write_stored_batches(out, entry.inherited);
}

StoredProducer read_stored_producer(base::ByteReader& in) {
  StoredProducer producer{.id = kafka::ProducerId(in.read_int64()), .entry = {}};
  ProducerEntry& entry = producer.entry;
  entry.epoch = kafka::ProducerEpoch(in.read_int16());
  entry.coordinator_epoch = in.read_int32();
  entry.leader_epoch = LeaderEpoch(in.read_int32());
  entry.last_offset = Offset(in.read_int64());
  entry.last_timestamp = in.read_int64();
  entry.active_ms = in.read_int64();
  for (int left = in.read_uint8(); left > 0; --left) entry.add(read_stored_batch(in));
  for (int left = in.read_uint8(); left > 0; --left) entry.inherited.push_back(read_stored_batch(in));
  return producer;
}

base::Result<ProducerFile> read_producer_footer(base::File& file, Offset number) {
  TRY_ASSIGN(const std::int64_t size, file.size());
  std::array<std::uint8_t, kProducerFooterBytes> footer{};
  const std::int64_t position = std::max<std::int64_t>(size - std::ssize(footer), 0);
  TRY_ASSIGN(base::ByteReader in, read_block(file, position, footer));
  const std::int16_t version = in.read_int16();
  const ProducerFile summary{.number = number,
                             .pages = in.read_int64(),
                             .first_id = kafka::ProducerId(in.read_int64()),
                             .last_id = kafka::ProducerId(in.read_int64()),
                             .last_offset = Offset(in.read_int64()),
                             .active_ms = in.read_int64()};
  if (version == kProducerFileVersion && summary.pages > 0 && summary.pages == position / page_position(1))
    return summary;
  return base::fail(Errc::kCorrupt, fmt::format("{} has an invalid footer", file.path()));
}

// REQUIRES: the log's mutex is held.
base::Result<> check_generation(const LogFiles& log, std::uint64_t generation) {
  if (!log.is_log_gone && log.generation == generation) return {};
  return base::fail(Errc::kConflict, fmt::format("{} was truncated or closed", log.directory));
}

// Writes a temporary file, which gets its name in commit().
class ProducerFileWriter {
 public:
  ProducerFileWriter(LogFiles& log, std::uint64_t generation)
      : log_(log),
        generation_(generation),
        temporary_(fmt::format("{}/{}{}.tmp", log.directory, next_log_generation(), kProducersSuffix)) {}
  ~ProducerFileWriter() {
    // If this fails, the next start removes the file.
    if (file_) std::ignore = log_.disk.remove(temporary_);
  }
  ProducerFileWriter(const ProducerFileWriter&) = delete;
  ProducerFileWriter& operator=(const ProducerFileWriter&) = delete;

  bool is_empty() const { return summary_.pages == 0 && count_ == 0; }

  base::Result<> add(const StoredProducer& producer) {
    entry_.bytes().clear();
    write_stored_producer(entry_, producer);
    if (page_.size() + entry_.span().size() > kProducerPageBytes) TRY(write_page());
    page_.insert(page_.end(), entry_.bytes().begin(), entry_.bytes().end());
    ++count_;
    summary_.first_id = std::min(summary_.first_id, producer.id);
    summary_.last_id = producer.id;
    summary_.last_offset = std::max(summary_.last_offset, producer.entry.last_offset);
    summary_.active_ms = std::max(summary_.active_ms, producer.entry.active_ms);
    return {};
  }

  // The file survives a power failure once this returns. REQUIRES: !is_empty().
  base::Result<ProducerFile> commit() {
    TRY(write_page());
    base::ByteWriter footer;
    footer.write_uint32(0);
    footer.write_int16(kProducerFileVersion);
    for (const std::int64_t field : {summary_.pages, summary_.first_id.value(), summary_.last_id.value(),
                                     summary_.last_offset.value(), summary_.active_ms})
      footer.write_int64(field);
    seal_block(footer.bytes());
    TRY(file_->write_at(page_position(summary_.pages), footer.span()));
    TRY(file_->sync());
    const std::lock_guard lock(log_.mutex);
    TRY(check_generation(log_, generation_));
    summary_.number = std::max(summary_.last_offset, Offset{0});
    while (log_.disk.exists(log_.path(summary_.number, kProducersSuffix))) ++summary_.number;
    TRY(log_.disk.rename(temporary_, log_.path(summary_.number, kProducersSuffix)));
    file_.reset();
    TRY(log_.disk.sync_directory(log_.directory));
    return summary_;
  }

 private:
  base::Result<> write_page() {
    if (!file_) {
      const std::lock_guard lock(log_.mutex);
      TRY(check_generation(log_, generation_));
      TRY_ASSIGN(file_, log_.disk.open(temporary_, base::OpenMode::kTruncate));
    }
    page_.resize(kProducerPageBytes);
    base::store_be(page_.data() + kProducerCrcBytes, std::exchange(count_, 0));
    seal_block(page_);
    TRY(file_->write_at(page_position(summary_.pages++), page_));
    page_.resize(kProducerPageHeaderBytes);
    return {};
  }

  LogFiles& log_;
  const std::uint64_t generation_;
  const std::string temporary_;
  std::unique_ptr<base::File> file_;
  ProducerFile summary_;
  base::ByteWriter entry_;
  base::Bytes page_ = base::Bytes(kProducerPageHeaderBytes);
  std::int16_t count_ = 0;
};

}  // namespace

class ProducerFileSet::Reader {
 public:
  Reader(LogFiles& log, const ProducerFile& summary) : log_(&log), summary_(summary) {}

  const ProducerFile& summary() const { return summary_; }
  bool has_failed() const { return has_failed_; }

  base::Result<> open() { return noted(open_file()); }

  base::Result<std::optional<ProducerEntry>> find(kafka::ProducerId id) {
    // The producer can only be in the last page that does not begin with a higher ID.
    std::int64_t low = 0;
    for (std::int64_t high = summary_.pages; high - low > 1;) {
      const std::int64_t middle = low + ((high - low) / 2);
      TRY_ASSIGN(base::ByteReader in, read_page(middle));
      in.skip(kProducerPageHeaderBytes - kProducerCrcBytes);
      (in.read_int64() <= id.value() ? low : high) = middle;
    }
    TRY_ASSIGN(base::ByteReader in, read_page(low));
    for (int left = in.read_int16(); left > 0; --left) {
      StoredProducer producer = read_stored_producer(in);
      if (producer.id == id) return std::move(producer.entry);
    }
    return std::nullopt;
  }

  // Returns the producer at the cursor, or null at the end of the file.
  base::Result<const StoredProducer*> peek() {
    if (ahead_.empty() && next_page_ < summary_.pages) {
      TRY_ASSIGN(base::ByteReader in, read_page(next_page_++));
      for (int left = in.read_int16(); left > 0; --left) ahead_.push_back(read_stored_producer(in));
      std::ranges::reverse(ahead_);
    }
    return ahead_.empty() ? nullptr : &ahead_.back();
  }
  void pop() { ahead_.pop_back(); }

 private:
  template <typename T>
  base::Result<T> noted(base::Result<T> result) {
    has_failed_ |= !result;
    return result;
  }

  base::Result<> open_file() {
    if (file_) return {};
    const std::string path = log_->path(summary_.number, kProducersSuffix);
    if (summary_.is_corrupt) return base::fail(Errc::kCorrupt, path + " is corrupt");
    auto file = log_->disk.open(path, base::OpenMode::kRead);
    if (!file && file.error().code() == Errc::kNotFound)
      return base::fail(Errc::kConflict, path + " is gone");
    if (!file) return base::fail(file.error());
    TRY_ASSIGN(const ProducerFile found, read_producer_footer(**file, summary_.number));
    if (found != summary_) return base::fail(Errc::kConflict, path + " was replaced");
    file_ = std::move(*file);
    page_.resize(kProducerPageBytes);
    return {};
  }

  base::Result<base::ByteReader> read_page(std::int64_t page) {
    TRY(open());
    return noted(read_block(*file_, page_position(page), page_));
  }

  LogFiles* log_;
  ProducerFile summary_;
  std::unique_ptr<base::File> file_;
  base::Bytes page_;
  std::int64_t next_page_ = 0;
  std::vector<StoredProducer> ahead_;  // This is the rest of the cursor's page, in reverse order.
  bool has_failed_ = false;
};

ProducerFileSet::ProducerFileSet(LogFiles& log, std::span<const ProducerFile> files) : log_(log) {
  readers_.reserve(files.size());
  for (const ProducerFile& file : files) readers_.emplace_back(log, file);
}

ProducerFileSet::~ProducerFileSet() = default;

base::Result<> ProducerFileSet::open_all() {
  for (Reader& reader : readers_) TRY(reader.open());
  return {};
}

base::Result<std::optional<ProducerEntry>> ProducerFileSet::find(kafka::ProducerId id) {
  std::optional<ProducerEntry> merged;
  for (Reader& reader : readers_) {
    if (!reader.summary().may_have(id)) continue;
    TRY_ASSIGN(std::optional<ProducerEntry> found, reader.find(id));
    if (found && merged) found->merge(*merged);
    if (found) merged = std::move(found);
  }
  return merged;
}

base::Result<std::optional<ProducerFile>> ProducerFileSet::merge(std::uint64_t generation,
                                                                 const Filter& filter) {
  ProducerFileWriter writer(log_, generation);
  while (true) {
    std::optional<StoredProducer> next;
    for (Reader& reader : readers_) {
      TRY_ASSIGN(const StoredProducer* head, reader.peek());
      if (head != nullptr && (!next || head->id < next->id)) next = *head;
    }
    if (!next) break;
    for (Reader& reader : readers_) {
      TRY_ASSIGN(const StoredProducer* head, reader.peek());
      if (head == nullptr || head->id != next->id) continue;
      next->entry.merge(head->entry);
      reader.pop();
    }
    if (next->entry.last_offset < filter.end && next->entry.active_ms > filter.active_after_ms)
      TRY(writer.add(*next));
  }
  std::optional<ProducerFile> merged;
  if (!writer.is_empty()) {
    TRY_ASSIGN(merged, writer.commit());
  }
  for (const Reader& reader : readers_) TRY(remove_producer_files(log_, generation, {&reader.summary(), 1}));
  return merged;
}

std::optional<Offset> ProducerFileSet::failed_file() const {
  const auto failed = std::ranges::find_if(readers_, &Reader::has_failed);
  return failed == readers_.end() ? std::nullopt : std::optional(failed->summary().number);
}

base::Result<std::vector<ProducerFile>> list_producer_files(LogFiles& log, std::int64_t now_ms) {
  // A merge adds one file and removes others, so a listing without the mutex could miss all of them.
  const std::lock_guard lock(log.mutex);
  TRY_ASSIGN(const auto entries, log.disk.list(log.directory));
  std::vector<ProducerFile> files;
  for (const base::DirectoryEntry& entry : entries) {
    if (!entry.name.ends_with(kProducersSuffix)) continue;
    const auto number = parse_segment_file_name(
        std::string_view(entry.name).substr(0, entry.name.size() - kProducersSuffix.size()));
    if (!number) continue;
    TRY_ASSIGN(const auto file, log.disk.open(log.path(*number, kProducersSuffix), base::OpenMode::kRead));
    const auto summary = read_producer_footer(*file, *number);
    if (!summary && summary.error().code() != Errc::kCorrupt) return base::fail(summary.error());
    files.push_back(summary.value_or(ProducerFile{.number = *number,
                                                  .first_id = kafka::ProducerId(0),
                                                  .last_id = kafka::ProducerId(INT64_MAX),
                                                  .active_ms = now_ms,
                                                  .is_corrupt = true}));
  }
  return files;
}

base::Result<> remove_producer_files(LogFiles& log, std::uint64_t generation,
                                     std::span<const ProducerFile> files) {
  const std::lock_guard lock(log.mutex);
  TRY(check_generation(log, generation));
  for (const ProducerFile& file : files) TRY(log.disk.remove(log.path(file.number, kProducersSuffix)));
  return {};
}

base::Result<ProducerFile> write_producer_file(LogFiles& log, std::uint64_t generation,
                                               std::span<const StoredProducer> producers) {
  ProducerFileWriter writer(log, generation);
  for (const StoredProducer& producer : producers) TRY(writer.add(producer));
  return writer.commit();
}

base::Result<std::vector<ProducerFile>> truncate_producer_files(LogFiles& log, Offset end,
                                                                std::int64_t now_ms) {
  TRY_ASSIGN(std::vector<ProducerFile> files, list_producer_files(log, now_ms));
  const auto is_affected = [end](const ProducerFile& file) {
    return end == Offset{0} || file.last_offset >= end;
  };
  if (std::ranges::none_of(files, is_affected)) return files;
  for (const ProducerFile& file : files) {
    if (!is_affected(file)) continue;
    if (end == Offset{0}) {
      TRY(remove_producer_files(log, log.generation, {&file, 1}));
      continue;
    }
    const auto rewritten = ProducerFileSet(log, {&file, 1}).merge(log.generation, {.end = end});
    if (rewritten) continue;
    if (rewritten.error().code() != Errc::kCorrupt && rewritten.error().code() != Errc::kNoSpace)
      return base::fail(rewritten.error());
    // An empty file counts as corrupt, so its producers are rebuilt from the log.
    logger.warn("Failed to truncate the evicted producers of {}: {}", log.directory,
                rewritten.error().what());
    TRY_ASSIGN(const auto emptied,
               log.disk.open(log.path(file.number, kProducersSuffix), base::OpenMode::kTruncate));
    TRY(emptied->sync());
  }
  // An entry that came back after a power failure would acknowledge a batch that the log does not have.
  TRY(log.disk.sync_directory(log.directory));
  return list_producer_files(log, now_ms);
}

}  // namespace penstock::storage
