#include "broker/storage/segment_manifest.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "broker/storage/checkpoint_file.h"
#include "broker/storage/flipped_bit.h"
#include "broker/storage/logger.h"
#include "broker/storage/unsupported_format.h"

namespace penstock::storage {

namespace {

std::string manifest_path(const std::string& directory) {
  return fmt::format("{}/{}", directory, kManifestFile);
}

base::Result<ManifestEntries> decode_manifest(std::string_view text, bool& is_corrected) {
  constexpr std::size_t kFields = 6;
  auto lines = parse_checkpoint(text, kFields, &is_corrected);
  // Releases up to 0.6 wrote no CRC of the transaction index.
  if (!lines) lines = parse_checkpoint(text, kFields - 1);
  TRY(lines);
  ManifestEntries entries;
  for (const auto& line : *lines) {
    std::array<std::int64_t, kFields> numbers{};
    numbers.back() = -1;
    for (std::size_t i = 0; i < line.size(); ++i) {
      TRY_ASSIGN(numbers[i], parse_number(line[i]));
    }
    const auto [offset, size_bytes, aborted_count, end, epoch, aborted_crc] = numbers;
    if (offset < 0 || size_bytes < 0 || size_bytes > INT32_MAX || aborted_count < 0 || epoch < -1 ||
        epoch > INT32_MAX) {
      return base::fail(base::Errc::kCorrupt, fmt::format("the entry of segment {} is out of range", offset));
    }
    entries[kafka::Offset(offset)] = {.size_bytes = size_bytes,
                                      .aborted_count = aborted_count,
                                      .aborted_crc = aborted_crc,
                                      .end = kafka::Offset(end),
                                      .epoch = kafka::LeaderEpoch(static_cast<std::int32_t>(epoch))};
  }
  return entries;
}

std::string encode_manifest(const ManifestEntries& entries) {
  std::string lines;
  for (const auto& [offset, entry] : entries) {
    lines += fmt::format("{} {} {} {} {} {}\n", offset, entry.size_bytes, entry.aborted_count, entry.end,
                         entry.epoch, entry.aborted_crc);
  }
  return format_checkpoint_with_checksum(entries.size(), lines);
}

base::Result<std::optional<ManifestEntries>> read_manifest_file(base::Disk& disk, const std::string& path,
                                                                bool& is_corrected) {
  const auto content = base::read_file(disk, path, INT32_MAX);
  if (!content && content.error().code() == base::Errc::kNotFound) return std::nullopt;
  if (!content) return base::fail(content.error());
  auto entries = decode_manifest(base::as_text(*content), is_corrected);
  if (entries) return std::move(*entries);
  if (entries.error().code() == base::Errc::kUnsupported)
    return base::fail(unsupported_file(path, entries.error()));
  logger.warn("Ignoring the malformed segment manifest {}: {}", path, entries.error().what());
  return std::nullopt;
}

}  // namespace

base::Result<std::optional<ManifestEntries>> read_manifest(base::Disk& disk, const std::string& directory) {
  bool is_corrected = false;
  return read_manifest_file(disk, manifest_path(directory), is_corrected);
}

base::Result<> SegmentManifest::load() {
  const std::string path = manifest_path(directory_);
  bool is_corrected = false;
  TRY_ASSIGN(auto entries, read_manifest_file(disk_, path, is_corrected));
  if (entries) entries_ = std::move(*entries);
  if (is_corrected) report_correction(path);
  is_unsaved_ = is_corrected;
  return {};
}

base::Result<> SegmentManifest::record(const ManifestEntries& entries) {
  for (auto [offset, entry] : entries) {
    const auto [known, is_new] = entries_.try_emplace(offset, entry);
    entry.size_bytes = std::max(entry.size_bytes, known->second.size_bytes);
    is_unsaved_ |= is_new || known->second != entry;
    known->second = entry;
  }
  return is_unsaved_ ? save(are_all_required_) : base::Result<>{};
}

base::Result<> SegmentManifest::forget(std::span<const kafka::Offset> bases) {
  bool is_erased = false;
  for (const kafka::Offset offset : bases) is_erased |= entries_.erase(offset) > 0;
  return is_erased ? save(true) : base::Result<>{};
}

base::Result<> SegmentManifest::save(bool is_old_file_wrong) {
  const std::string path = manifest_path(directory_);
  const auto written = base::write_file_atomically(disk_, path, base::as_bytes(encode_manifest(entries_)));
  is_unsaved_ = !written;
  if (written || written.error().code() == base::Errc::kIo) return written;
  logger.warn("Failed to update the segment manifest {}; retrying at a later flush: {}", path,
              written.error().what());
  TRY(disk_.remove(path + ".tmp"));
  if (!is_old_file_wrong) return {};
  TRY(disk_.remove(path));
  const auto synced = disk_.sync_directory(directory_);
  return !synced && synced.error().code() == base::Errc::kIo ? synced : base::Result<>{};
}

}  // namespace penstock::storage
