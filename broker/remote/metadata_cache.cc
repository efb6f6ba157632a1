#include "broker/remote/metadata_cache.h"

#include <utility>

#include <fmt/format.h>

#include "broker/remote/metadata_records.h"

namespace penstock::remote {

base::Result<> MetadataCache::replay(Offset offset, base::ByteSpan value) {
  if (offset < next_offset_) return {};
  next_offset_ = offset + 1;
  auto record = decode_record(value);
  if (!record) {
    base::Error error = record.error().context(
        fmt::format("Failed to read the record at offset {} of __remote_log_metadata", offset));
    if (!skipped_) skipped_ = error;
    return base::fail(std::move(error));
  }
  std::visit([this](auto& decoded) { apply(std::move(decoded)); }, *record);
  return {};
}

void MetadataCache::apply(SegmentMetadata segment) {
  const auto entry = partitions_.try_emplace(segment.partition).first;
  entry->second.add(std::move(segment));
  if (entry->second.all().empty()) partitions_.erase(entry);
}

void MetadataCache::apply(const SegmentUpdate& update) {
  const auto entry = partitions_.find(update.partition);
  if (entry == partitions_.end()) return;
  entry->second.update(update);
  if (!entry->second.all().empty()) return;
  partitions_.erase(entry);
  marked_.erase(update.partition);
}

void MetadataCache::apply(const PartitionDeletion& deletion) {
  if (deletion.state == PartitionDeletionState::kFinished) {
    partitions_.erase(deletion.partition);
    marked_.erase(deletion.partition);
  } else if (partitions_.contains(deletion.partition)) {
    marked_.insert(deletion.partition);
  }
}

base::Result<const PartitionSegments*> MetadataCache::segments_to_read(
    const TopicIdPartition& partition) const {
  if (!is_loaded_) {
    return base::fail(base::Errc::kUnavailable,
                      fmt::format("the remote log metadata of {}-{} is still loading", partition.topic,
                                  partition.partition));
  }
  const auto entry = partitions_.find(partition);
  return entry == partitions_.end() ? &none_ : &entry->second;
}

base::Result<const PartitionSegments*> MetadataCache::segments_to_change(
    const TopicIdPartition& partition) const {
  if (skipped_) return base::fail(*skipped_);
  return segments_to_read(partition);
}

std::vector<TopicIdPartition> MetadataCache::partitions() const {
  std::vector<TopicIdPartition> names;
  for (const auto& [partition, segments] : partitions_) names.push_back(partition);
  return names;
}

std::int64_t MetadataCache::segment_count() const {
  std::int64_t count = 0;
  for (const auto& [partition, segments] : partitions_) count += std::ssize(segments.all());
  return count;
}

}  // namespace penstock::remote
