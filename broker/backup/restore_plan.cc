#include "broker/backup/restore_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "base/quantity_words.h"
#include "kafka/backup/chunk_reader.h"
#include "kafka/backup/partition_tasks.h"

namespace penstock::backup {

namespace {

using account::State;

// A source's clock may be behind this cluster's, and it writes the markers of a commit after its decision.
constexpr std::int64_t kMirrorMarginMs = 2000;

// Only a record after the cut can have replaced a value that was current at the cut.
bool may_lack_values(const ScanResult& scan) { return scan.cut_offset && scan.removed_offsets > 0; }

}  // namespace

aio::Task<base::Result<>> RestorePlan::make(std::span<RestoredTopic> topics,
                                            std::optional<std::int64_t> until_ms) {
  auto history = co_await job_.bucket.read_history(manifest_.history);
  if (!history && history.error().code() != base::Errc::kCorrupt) co_return base::fail(history.error());
  if (history) history_ = std::move(*history);
  if (!history)
    job_.progress.record(State::kUnknown, "History",
                         "The history of the backup cannot be read, so earlier group offsets and the lag of "
                         "mirrored topics are unknown: " +
                             history.error().what());
  // Everything in the backup was there before a later time, whatever its timestamp says.
  if (until_ms && *until_ms < manifest_.time_ms) records_until_ms_ = *until_ms;
  const std::int64_t commits_until_ms = std::min(records_until_ms_, mirrored_until_ms(topics));
  if (commits_until_ms != INT64_MAX) transactions_ = std::make_shared<TransactionCut>(commits_until_ms);
  for (RestoredTopic& topic : topics) {
    if (std::ranges::binary_search(history_.unfinished_topics, topic.source->name))
      job_.progress.record(State::kMissing, "Records/" + topic.name,
                           fmt::format("The backup has only a part of {}, whose restore had not completed.",
                                       topic.source->name));
    if (records_until_ms_ != INT64_MAX || is_mirrored(topic)) topic.transactions = transactions_;
    for (const PartitionEntry& entry : topic.source->partitions) {
      if (topic.transactions) places_.push_back({&topic, topic.plans.size()});
      topic.plans.push_back({.end_offset = entry.end_offset, .size_bytes = entry.size_bytes});
      if (topic.transactions) job_.progress.bytes_total += entry.size_bytes;
    }
  }
  if (places_.empty()) co_return base::Result<>{};
  job_.progress.step = "Finding where each partition ends";
  job_.progress.partitions_total = std::ssize(places_);
  aio::Reactor& reactor = job_.cluster.reactor();
  const auto bytes_of = [this](std::size_t i) {
    return places_[i].topic->source->partitions[places_[i].index].size_bytes;
  };
  CO_TRY(co_await run_partition_tasks(reactor, places_.size(), bytes_of,
                                      [this](std::size_t i) { return plan_partition(i); }));
  if (std::ranges::any_of(places_, may_lack_values, &Place::scan)) {
    CO_TRY(co_await earlier_.load(records_until_ms_));
    CO_TRY(co_await run_partition_tasks(reactor, places_.size(), bytes_of,
                                        [this](std::size_t i) { return add_earlier_records(i); }));
  }
  co_await aio::run_blocking(reactor, [this] {
    add_offset_commits();
    transactions_->finish();
    return true;
  });
  for (std::span<const Place> left = places_; !left.empty();
       left = left.subspan(left.front().topic->plans.size()))
    account_for_records(left.first(left.front().topic->plans.size()));
  account_for_transactions();
  const auto ends_at_start = [](const Place& place) {
    return place.topic->plans[place.index].end_offset ==
           place.topic->source->partitions[place.index].start_offset;
  };
  if (std::ranges::all_of(places_, ends_at_start) &&
      std::ranges::any_of(places_, [](const Place& place) { return place.scan.cut_offset.has_value(); }))
    job_.progress.record(State::kUnknown, "Records",
                         "The requested time is before the first record of every topic. Check the time.");
  co_return base::Result<>{};
}

bool RestorePlan::is_mirrored(const RestoredTopic& topic) const {
  return std::ranges::binary_search(history_.mirrored_topics, topic.source->name, {}, &MirroredTopic::name);
}

std::int64_t RestorePlan::mirrored_until_ms(std::span<const RestoredTopic> topics) {
  std::set<std::string_view> names;
  for (const RestoredTopic& topic : topics) names.insert(topic.source->name);
  std::int64_t complete_ms = INT64_MAX;
  bool is_behind = false;
  std::vector<std::string> unknown;
  for (const MirroredTopic& topic : history_.mirrored_topics) {
    if (!names.contains(topic.name)) continue;
    if (topic.complete_ms > 0) complete_ms = std::min(complete_ms, topic.complete_ms);
    if (topic.complete_ms <= 0 && !topic.is_at_source_end) unknown.push_back(topic.name);
    is_behind |= !topic.is_at_source_end;
  }
  if (!unknown.empty())
    job_.progress.record(
        State::kUnknown, "MirroredRecords",
        fmt::format("A mirror had stopped or not finished copying {}, so they may lack records "
                    "and have parts of transactions.",
                    base::some_of(unknown)));
  if (!is_behind || complete_ms == INT64_MAX || complete_ms - kMirrorMarginMs >= records_until_ms_)
    return INT64_MAX;
  const std::int64_t until_ms = complete_ms - kMirrorMarginMs;
  job_.progress.record(
      State::kMissing, "MirroredRecords",
      fmt::format(
          "A mirror was behind when the backup was taken. Its topics may lack records of the last {} "
          "seconds before that, the transactions of that time are aborted so that none is partial, and "
          "their groups return to that time.",
          (manifest_.time_ms - until_ms + 999) / 1000));
  return until_ms;
}

aio::Task<base::Result<ScanResult>> RestorePlan::scan(const Place& place, const PartitionEntry& entry,
                                                      PartitionScan::Options options) {
  const std::string folder = partition_folder(*place.topic->source, place.index);
  CO_TRY_ASSIGN(ChunkIndex chunks, co_await read_chunk_index(job_.bucket, folder, entry.index));
  std::erase_if(chunks, [&](const Chunk& chunk) { return chunk.end_offset <= options.start_offset; });
  PartitionScan partition(options);
  const auto add = [&](const Chunk& chunk, base::Result<base::Bytes> read) -> aio::Task<base::Result<>> {
    CO_TRY_ASSIGN(const base::Bytes content, std::move(read));
    const base::Result<> added =
        co_await aio::run_blocking(job_.cluster.reactor(), [&] { return partition.add_chunk(content); });
    if (!added)
      co_return base::fail(
          base::Errc::kCorrupt,
          fmt::format("the object {} is corrupt: {}", job_.bucket.location_of(folder + chunk.object.name),
                      added.error().what()));
    job_.progress.bytes_done =
        std::min(job_.progress.bytes_done + std::ssize(content), job_.progress.bytes_total);
    co_return base::Result<>{};
  };
  CO_TRY(co_await read_chunks(job_.bucket, folder, chunks, add));
  if (options.commits_until_ms != INT64_MAX) transactions_->merge(partition.transactions());
  co_return partition.finish(entry.end_offset);
}

aio::Task<base::Result<>> RestorePlan::plan_partition(std::size_t number) {
  Place& place = places_[number];
  const PartitionEntry& entry = place.topic->source->partitions[place.index];
  CO_TRY_ASSIGN(place.scan,
                co_await scan(place, entry,
                              {number, entry.start_offset, records_until_ms_, transactions_->until_ms()}));
  place.topic->plans[place.index] = {.end_offset = place.scan.cut_offset.value_or(entry.end_offset),
                                     .size_bytes = place.scan.size_bytes,
                                     .first_late_commit = place.scan.first_late_commit};
  ++job_.progress.partitions_done;
  co_return base::Result<>{};
}

// The earlier backup has every value of its time, up to an offset at which no transaction is open.
aio::Task<base::Result<>> RestorePlan::add_earlier_records(std::size_t number) {
  Place& place = places_[number];
  const TopicEntry* topic = earlier_.topic_like(*place.topic->source);
  if (!may_lack_values(place.scan) || topic == nullptr || place.index >= topic->partitions.size())
    co_return base::Result<>{};
  const PartitionEntry& earlier = topic->partitions[place.index];
  const PartitionEntry& entry = place.topic->source->partitions[place.index];
  if (earlier.end_offset <= entry.start_offset || earlier.end_offset > entry.end_offset ||
      earlier.start_offset > entry.start_offset)
    co_return base::Result<>{};
  const auto older = co_await scan(place, earlier, {.partition = number, .start_offset = entry.start_offset});
  if (!older && older.error().code() == base::Errc::kCorrupt) co_return base::Result<>{};
  CO_TRY(older);
  CO_TRY_ASSIGN(const ScanResult newer,
                co_await scan(place, entry, {number, older->last_quiet_offset, records_until_ms_}));
  PartitionPlan& plan = place.topic->plans[place.index];
  plan.earlier = earlier;
  plan.earlier_end = older->last_quiet_offset;
  plan.end_offset = newer.cut_offset.value_or(entry.end_offset);
  plan.size_bytes = older->size_bytes + newer.size_bytes;
  place.scan = newer;
  co_return base::Result<>{};
}

// The offsets that a transaction has committed are a part of it.
void RestorePlan::add_offset_commits() {
  std::set<std::string_view> names;
  for (const Place& place : places_) names.insert(place.topic->source->name);
  std::size_t number = places_.size();
  for (const CommitSeries& series : history_.series) {
    if (!names.contains(series.topic)) continue;
    std::set<std::int64_t> late_producers;
    for (const OffsetCommit& commit : series.commits) {
      const CommitMarker& marker = commit.marker;
      if (marker.producer_id < 0) continue;
      transactions_->add(number, marker, late_producers.contains(marker.producer_id));
      if (marker.time_ms > transactions_->until_ms()) late_producers.insert(marker.producer_id);
    }
    ++number;
  }
}

void RestorePlan::account_for_records(std::span<const Place> places) const {
  const RestoredTopic& topic = *places.front().topic;
  std::int64_t early = 0;
  std::int64_t removed = 0;
  std::int64_t emptied = 0;
  for (const Place& place : places) {
    const std::int64_t start = topic.source->partitions[place.index].start_offset;
    early += place.scan.early_records_after;
    removed += may_lack_values(place.scan) ? place.scan.removed_offsets : 0;
    emptied +=
        start > 0 && place.scan.cut_offset.value_or(topic.plans[place.index].end_offset) == start ? 1 : 0;
  }
  const std::string item = "Records/" + topic.name;
  if (early > 0)
    job_.progress.record(
        State::kMissing, item,
        fmt::format("The topic {} lacks {} with a timestamp up to the requested time, because a "
                    "record with a later timestamp comes first. To include them, choose a later time.",
                    topic.name, base::counted(early, "record")));
  if (removed > 0)
    job_.progress.record(
        State::kUnknown, item,
        fmt::format("Up to {} of {} may be missing or outdated, because compaction had removed "
                    "their values. For an exact table, restore a backup without a time.",
                    base::counted(removed, "key"), topic.name));
  if (emptied > 0)
    job_.progress.record(
        State::kUnknown, item,
        fmt::format("{} partitions of {} are empty, because the records that they may have had at the "
                    "requested time were deleted before the backup. An earlier backup may have them.",
                    emptied, topic.name));
  if (std::ranges::any_of(topic.plans, [](const PartitionPlan& plan) { return plan.earlier_end > 0; }))
    job_.progress.record(State::kIncluded, item,
                         fmt::format("The older values of {} come from the backup {}.", topic.name,
                                     earlier_.manifest()->name));
}

void RestorePlan::account_for_transactions() const {
  if (const std::int64_t count = transactions_->producers_cut_early(); count > 0)
    job_.progress.record(
        State::kMissing, "Transactions",
        fmt::format("The last transactions of {} before the time are aborted in all partitions, "
                    "because they may have committed after it in some.",
                    base::counted(count, "producer")));
  if (const std::int64_t count = transactions_->producers_in_doubt(); count > 0)
    job_.progress.record(
        State::kUnknown, "Transactions",
        fmt::format("One transaction of each of {} may be partial, because their markers do not "
                    "show where a transaction ends. Choose a time at which they were idle.",
                    base::counted(count, "producer")));
}

}  // namespace penstock::backup
