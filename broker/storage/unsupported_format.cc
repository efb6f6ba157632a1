#include "broker/storage/unsupported_format.h"

#include <zlib.h>

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "kafka/record_batch.h"

namespace penstock::storage {

namespace {

constexpr std::size_t kLegacyCrcAt = 12;
constexpr std::size_t kChecksumStepBytes = 64 << 10;

// Every message format starts an entry with its offset and length, and has the magic byte in the same place.
struct Entry {
  std::int64_t position = 0;
  std::int64_t end = 0;
  std::int64_t offset = 0;
  std::uint32_t legacy_crc = 0;
  std::int8_t magic = 0;
};

// Returns nullopt unless the entry is plausible and lies within the file.
base::Result<std::optional<Entry>> read_log_entry(const SegmentBytes& segment, std::int64_t position) {
  constexpr std::int64_t kPrefixBytes = kafka::kBatchMagicAt + 1;
  if (segment.end - position < kPrefixBytes) return std::nullopt;
  TRY_ASSIGN(const base::ByteSpan bytes, segment.read(position, kPrefixBytes));
  if (std::ssize(bytes) < kPrefixBytes) return std::nullopt;
  const Entry entry{.position = position,
                    .end = position + *kafka::claimed_batch_bytes(bytes),
                    .offset = base::load_be<std::int64_t>(bytes.data()),
                    .legacy_crc = base::load_be<std::uint32_t>(bytes.data() + kLegacyCrcAt),
                    .magic = static_cast<std::int8_t>(bytes[kafka::kBatchMagicAt])};
  if (entry.offset < 0 || entry.end <= position + kPrefixBytes || entry.end > segment.end)
    return std::nullopt;
  return entry;
}

// Returns whether the key and the value fill the message. This spares the checksum over a garbage length.
base::Result<bool> has_legacy_layout(const SegmentBytes& segment, const Entry& entry) {
  constexpr std::int64_t kLengthBytes = 4;
  // The key follows the attributes, and in format 1 the timestamp.
  std::int64_t at = entry.position + (entry.magic == 0 ? 18 : 26);
  for (int field = 0; field < 2; ++field) {
    if (entry.end - at < kLengthBytes) return false;
    TRY_ASSIGN(const base::ByteSpan bytes, segment.read(at, kLengthBytes));
    if (std::ssize(bytes) < kLengthBytes) return false;
    at += kLengthBytes + std::max(base::load_be<std::int32_t>(bytes.data()), 0);
  }
  return at == entry.end;
}

base::Result<bool> is_legacy_message(const SegmentBytes& segment, const Entry& entry) {
  if (entry.magic != 0 && entry.magic != 1) return false;
  TRY_ASSIGN(const bool has_layout, has_legacy_layout(segment, entry));
  if (!has_layout) return false;
  uLong crc = 0;
  for (std::int64_t at = entry.position + std::int64_t{kafka::kBatchMagicAt}; at < entry.end;) {
    const std::size_t size = std::min(static_cast<std::size_t>(entry.end - at), kChecksumStepBytes);
    TRY_ASSIGN(const base::ByteSpan bytes, segment.read(at, size));
    if (bytes.size() < size) return false;
    crc = ::crc32_z(crc, bytes.data(), size);
    at += static_cast<std::int64_t>(size);
  }
  return crc == entry.legacy_crc;
}

// The checksum of a later format is unknown, and that of format 2 does not cover the magic byte. A single
// entry therefore looks like a flipped bit or a torn write, but two consecutive ones do not.
base::Result<bool> is_later_format(const SegmentBytes& segment, const Entry& entry) {
  if (entry.magic <= kafka::kBatchMagic) return false;
  TRY_ASSIGN(const auto next, read_log_entry(segment, entry.end));
  return next && next->magic == entry.magic && next->offset > entry.offset;
}

}  // namespace

base::Result<> reject_unsupported_format(const SegmentBytes& segment, std::int64_t position) {
  TRY_ASSIGN(const auto entry, read_log_entry(segment, position));
  if (!entry) return {};
  TRY_ASSIGN(const bool is_legacy, is_legacy_message(segment, *entry));
  TRY_ASSIGN(const bool is_later, is_later_format(segment, *entry));
  if (!is_legacy && !is_later) return {};
  const std::string_view remedy =
      is_legacy ? "Start Apache Kafka on this directory, copy the records to a new topic, and delete the old "
                  "ones."
                : "Start the broker release that wrote it.";
  return base::fail(
      base::Errc::kUnsupported,
      fmt::format("{} has records in message format {} at offset {} (position {}), but Penstock supports "
                  "only format 2. The file is unchanged. {}",
                  segment.path, entry->magic, entry->offset, position, remedy));
}

base::Error unsupported_file(std::string_view path, const base::Error& error) {
  return {base::Errc::kUnsupported,
          fmt::format("{}: {}. The file is unchanged. Start the broker release that wrote it, or move the "
                      "file away to continue without it.",
                      path, error.what())};
}

}  // namespace penstock::storage
