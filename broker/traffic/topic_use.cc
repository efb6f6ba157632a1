#include "broker/traffic/topic_use.h"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "base/text.h"
#include "broker/storage/text_checksum.h"
#include "kafka/restore_configs.h"

namespace penstock::traffic {

namespace {

constexpr storage::ChecksumTrailer kTopicUseTrailer{"#crc32c:", "\n"};
constexpr std::string_view kTopicUseVersion = "0";

template <typename Number>
bool read_use_number(std::string_view text, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size();
}

// The order of a partition's replicas does not affect it, so a new preferred leader does not either.
std::uint64_t assignment_hash_of(const metadata::Topic& topic) {
  std::uint64_t sum = 0;
  for (std::size_t index = 0; index < topic.partitions.size(); ++index) {
    if (!topic.partitions[index]) continue;
    for (const std::int32_t replica : topic.partitions[index]->replicas) {
      const std::uint64_t mixed =
          (index << 32U | static_cast<std::uint32_t>(replica)) * 0x9e3779b97f4a7c15ULL + 1;
      sum += (mixed ^ mixed >> 32U) * 0xbf58476d1ce4e5b9ULL;
    }
  }
  return sum;
}

}  // namespace

base::Result<TopicUseTable> TopicUseTable::parse(std::string text, std::int64_t now_ms) {
  const storage::TextState state = storage::verify_checksum(text, kTopicUseTrailer);
  if (state != storage::TextState::kIntact && state != storage::TextState::kCorrected)
    return base::fail(base::Errc::kCorrupt, "its checksum does not match");
  const std::vector<std::string_view> lines = base::split_terminated(text, '\n');
  TopicUseTable table;
  if (lines.size() < 3 || lines[0] != kTopicUseVersion || !read_use_number(lines[1], table.saved_ms_))
    return base::fail(base::Errc::kCorrupt, "it has an unknown format");
  const bool is_current = std::abs(now_ms - table.saved_ms_) <= kFileAgeMsMax;
  for (std::size_t i = 2; i + 1 < lines.size(); ++i) {
    const std::vector<std::string_view> fields = base::split(lines[i], ' ');
    const auto id = base::Uuid::parse(fields.front());
    Row row;
    if (fields.size() != 5 || !id || !read_use_number(fields[1], row.last_write_ms) ||
        !read_use_number(fields[2], row.last_read_ms) || !read_use_number(fields[3], row.observed_since_ms) ||
        !read_use_number(fields[4], row.assignment_hash))
      return base::fail(base::Errc::kCorrupt, fmt::format("line {} is invalid", i + 1));
    // A use shortly after a saved one may not have been saved.
    const std::int64_t unsaved_until_ms =
        std::min(std::max(row.last_write_ms, row.last_read_ms) + kUnsavedMsMax, now_ms);
    const bool is_observed = is_current && row.observed_since_ms != kNever;
    row.observed_since_ms = is_observed ? std::max(row.observed_since_ms, unsaved_until_ms) : kNever;
    row.saved_write_ms = row.last_write_ms;
    row.saved_read_ms = row.last_read_ms;
    table.rows_[*id] = row;
  }
  return table;
}

std::string TopicUseTable::save(std::int64_t now_ms) {
  std::string text = fmt::format("{}\n{}\n", kTopicUseVersion, now_ms);
  for (auto& [id, row] : rows_) {
    fmt::format_to(std::back_inserter(text), "{} {} {} {} {}\n", id.to_string(), row.last_write_ms,
                   row.last_read_ms, row.observed_since_ms, row.assignment_hash);
    row.saved_write_ms = row.last_write_ms;
    row.saved_read_ms = row.last_read_ms;
  }
  saved_ms_ = now_ms;
  has_news_ = false;
  return storage::with_checksum(std::move(text), kTopicUseTrailer);
}

bool TopicUseTable::is_save_due(std::int64_t now_ms) const {
  return has_news_ || (!rows_.empty() && std::abs(now_ms - saved_ms_) >= kSaveIntervalMs);
}

void TopicUseTable::follow(const metadata::MetadataImage& image, kafka::NodeId self, std::int64_t now_ms) {
  if (std::exchange(followed_offset_, image.last_offset()) == image.last_offset()) return;
  std::erase_if(rows_, [&image](const auto& entry) { return image.topic(entry.first) == nullptr; });
  const auto is_here = [self](const auto& partition) { return partition && partition->has_replica(self); };
  for (const std::shared_ptr<const metadata::Topic>& topic : image.topics()) {
    const auto known = rows_.find(topic->id);
    // A mirror or a restore writes without Produce requests, so the use of its topic is unknown.
    const bool is_observable =
        !image.configs({metadata::ResourceType::kTopic, topic->name}).contains(kafka::kReadOnlyConfig);
    if (known != rows_.end() && known->second.topic == topic && is_observable &&
        known->second.observed_since_ms != kNever)
      continue;
    const bool has_replica = std::ranges::any_of(topic->partitions, is_here);
    if (known == rows_.end() && !has_replica) continue;
    Row& row = rows_[topic->id];
    row.topic = topic;
    const std::uint64_t hash = assignment_hash_of(*topic);
    const bool is_observed = has_replica && is_observable;
    if (hash == row.assignment_hash && is_observed == (row.observed_since_ms != kNever)) continue;
    row.assignment_hash = hash;
    row.observed_since_ms = is_observed ? now_ms : kNever;
    has_news_ = true;
  }
}

void TopicUseTable::note_use(const base::Uuid& topic, bool is_written, bool is_read, std::int64_t now_ms) {
  const auto found = rows_.find(topic);
  if (found == rows_.end()) return;
  Row& row = found->second;
  if (is_written) row.last_write_ms = std::max(row.last_write_ms, now_ms);
  if (is_read) row.last_read_ms = std::max(row.last_read_ms, now_ms);
  has_news_ |= row.last_write_ms - row.saved_write_ms > kUnsavedMsMax ||
               row.last_read_ms - row.saved_read_ms > kUnsavedMsMax;
}

}  // namespace penstock::traffic
