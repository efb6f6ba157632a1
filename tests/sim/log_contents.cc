#include "tests/sim/log_contents.h"

#include <algorithm>
#include <map>
#include <ranges>

#include <fmt/format.h>

#include "kafka/compression.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/record.h"
#include "kafka/record_batch.h"

namespace penstock::sim {

namespace {

using EntryKind = LogContents::Entry::Kind;
constexpr int kEmptyFetchesMax = 50;

std::int64_t number_in(const std::optional<base::ByteSpan>& bytes) {
  return bytes && bytes->size() == kValueBytes ? base::load_be<std::int64_t>(bytes->data()) : -1;
}

// Returns the offset that follows the batches.
std::int64_t add_entries(base::ByteSpan batches, std::int64_t position, LogContents& log) {
  kafka::Decompressor decompressor;
  kafka::BatchCursor cursor(batches);
  const std::hash<std::string_view> hash;
  for (auto next = cursor.next(); next && *next; next = cursor.next()) {
    const kafka::RecordBatchView& batch = **next;
    kafka::RecordCursor records(batch, batch.records(decompressor, INT32_MAX).value());
    for (kafka::Record record; records.next(record);) {
      if (record.offset.value() < position) continue;
      EntryKind kind = batch.is_transactional() ? EntryKind::kTransactional : EntryKind::kPlain;
      if (batch.is_control())
        kind = kafka::control_type(record) == kafka::ControlType::kCommit ? EntryKind::kCommit
                                                                          : EntryKind::kAbort;
      log.entries.push_back({record.offset.value(), record.timestamp, batch.producer_id().value(), kind,
                             (record.key ? 31 * hash(base::as_text(*record.key)) : 0) +
                                 (record.value ? hash(base::as_text(*record.value)) : 0),
                             number_in(record.key), number_in(record.value)});
    }
    position = std::max(position, batch.next_offset().value());
  }
  return position;
}

}  // namespace

LogContents LogContents::until(std::int64_t time_ms) const {
  LogContents cut = *this;
  const auto marker = std::ranges::find_if(cut.entries | std::views::reverse, [&](const Entry& entry) {
    return (entry.kind == EntryKind::kCommit || entry.kind == EntryKind::kAbort) &&
           entry.timestamp <= time_ms;
  });
  const auto later = std::find_if(marker.base(), cut.entries.end(),
                                  [&](const Entry& entry) { return entry.timestamp > time_ms; });
  if (later != cut.entries.end()) cut.end = later->offset;
  cut.entries.erase(later, cut.entries.end());
  return cut;
}

std::vector<LogContents::Entry> LogContents::committed() const {
  std::vector<Entry> visible;
  std::map<std::int64_t, bool> is_committed;
  for (const Entry& entry : entries | std::views::reverse) {
    if (entry.kind == EntryKind::kCommit || entry.kind == EntryKind::kAbort) {
      is_committed[entry.producer] = entry.kind == EntryKind::kCommit;
    } else if (entry.kind == EntryKind::kPlain || is_committed[entry.producer]) {
      visible.push_back({.offset = entry.offset,
                         .timestamp = entry.timestamp,
                         .hash = entry.hash,
                         .key = entry.key,
                         .value = entry.value});
    }
  }
  std::ranges::reverse(visible);
  return visible;
}

std::string LogContents::difference(const LogContents& restored) const {
  if (restored.start != start) return fmt::format("starts at offset {} instead of {}", restored.start, start);
  const auto aborts = std::ranges::count_if(restored.entries, [&](const Entry& entry) {
    return entry.offset >= end && entry.kind == EntryKind::kAbort;
  });
  if (restored.end != end + aborts) return fmt::format("ends at offset {} instead of {}", restored.end, end);
  if (restored.last_stable != restored.end) return "has an open transaction";
  const std::vector<Entry> wanted = committed();
  const std::vector<Entry> found = restored.committed();
  const auto [ours, theirs] = std::ranges::mismatch(wanted, found);
  if (ours == wanted.end() && theirs == found.end()) return {};
  return fmt::format("has {} records instead of {}, and differs at offset {}", found.size(), wanted.size(),
                     theirs != found.end() ? theirs->offset : ours->offset);
}

aio::Task<std::optional<LogContents>> read_log_offsets(Client& client, std::string topic, int partition) {
  co_await client.refresh(topic);
  const int leader = client.leader_of(partition);
  if (leader <= 0 || client.topic() != topic) co_return std::nullopt;
  kafka::ListOffsetsRequest list;
  list.replica_id = -1;
  list.timeout_ms = 1000;
  list.topics.emplace_back().name = topic;
  LogContents log;
  for (const auto [timestamp, offset] : {std::pair(-2, &log.start), std::pair(-1, &log.end)}) {
    list.topics.front().partitions = {{.partition_index = partition, .timestamp = timestamp}};
    const auto listed = co_await client.call(leader, list);
    if (!listed || listed->topics.at(0).partitions.at(0).error_code != 0) co_return std::nullopt;
    *offset = listed->topics.front().partitions.front().offset;
  }
  log.last_stable = log.end;
  co_return log;
}

aio::Task<std::optional<LogContents>> read_log_contents(Client& client, std::string topic, int partition) {
  std::optional<LogContents> offsets = co_await read_log_offsets(client, topic, partition);
  if (!offsets) co_return std::nullopt;
  LogContents log = std::move(*offsets);
  const int leader = client.leader_of(partition);
  kafka::FetchRequest fetch;
  fetch.max_wait_ms = 200;
  fetch.min_bytes = 1;
  fetch.topics.emplace_back().topic = topic;
  fetch.topics.front().topic_id = client.topic_id();
  auto& wanted = fetch.topics.front().partitions.emplace_back();
  wanted.partition = partition;
  wanted.partition_max_bytes = 1 << 20;
  int empty_fetches = 0;
  for (wanted.fetch_offset = log.start; wanted.fetch_offset < log.end;) {
    const auto fetched = co_await client.call(leader, fetch);
    if (!fetched || fetched->responses.empty()) co_return std::nullopt;
    const auto& row = fetched->responses.front().partitions.at(0);
    if (row.error_code != 0 || !row.records) co_return std::nullopt;
    empty_fetches = row.records->bytes.empty() ? empty_fetches + 1 : 0;
    if (empty_fetches > kEmptyFetchesMax) co_return std::nullopt;
    log.last_stable = row.last_stable_offset;
    wanted.fetch_offset = add_entries(row.records->bytes, wanted.fetch_offset, log);
  }
  co_return log;
}

}  // namespace penstock::sim
