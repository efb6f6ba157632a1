#include "kafka/mirror/record_digest.h"

#include <functional>
#include <string_view>

#include "kafka/compression.h"
#include "kafka/record.h"

namespace penstock::mirror {

namespace {

constexpr std::size_t kDigestedBytesMax = 256 << 20;

std::size_t mix_hash(std::size_t hash, std::optional<base::ByteSpan> bytes) {
  return (hash ^ (bytes ? std::hash<std::string_view>()(base::as_text(*bytes)) : 1)) * 0x9e3779b97f4a7c15ULL;
}

}  // namespace

bool is_foreign_control_batch(const kafka::RecordBatchView& batch) {
  if (!batch.is_control() || batch.count() == 0) return false;
  kafka::Decompressor decompressor;
  const auto records = batch.records(decompressor, kDigestedBytesMax);
  kafka::Record record;
  if (!batch.has_producer_id() || !records || !kafka::RecordCursor(batch, *records).next(record)) return true;
  const auto type = kafka::control_type(record);
  return type != kafka::ControlType::kAbort && type != kafka::ControlType::kCommit;
}

base::Result<std::vector<RecordDigest>> digest_records(const kafka::RecordBatchView& batch,
                                                       const std::optional<base::Hash128>& key_seed) {
  std::vector<RecordDigest> digests;
  kafka::Decompressor decompressor;
  TRY(visit_record_digests(
      batch, decompressor, [&](const RecordDigest& digest) { digests.push_back(digest); }, key_seed));
  return digests;
}

base::Result<> visit_record_digests(const kafka::RecordBatchView& batch, kafka::Decompressor& decompressor,
                                    const std::function<void(const RecordDigest&)>& visit,
                                    const std::optional<base::Hash128>& key_seed) {
  if (batch.count() == 0 || is_foreign_control_batch(batch)) return {};
  TRY_ASSIGN(const base::ByteSpan records, batch.records(decompressor, kDigestedBytesMax));
  const std::size_t kind = (batch.is_control() ? 2 : 0) + (batch.is_transactional() ? 1 : 0);
  kafka::RecordCursor cursor(batch, records);
  for (kafka::Record record; cursor.next(record);) {
    const std::size_t head = static_cast<std::size_t>(record.timestamp) * 4 + kind;
    RecordDigest digest;
    digest.offset = record.offset.value();
    digest.hash = mix_hash(mix_hash(mix_hash(head, record.key), record.value), record.header_bytes);
    if (key_seed && record.key && !batch.is_control()) digest.key = base::keyed_hash(*key_seed, *record.key);
    digest.is_tombstone = !record.value;
    digest.is_abort_marker = batch.is_control() && kafka::control_type(record) == kafka::ControlType::kAbort;
    visit(digest);
  }
  if (cursor.failed()) return base::fail(base::Errc::kCorrupt, cursor.failure());
  return {};
}

}  // namespace penstock::mirror
