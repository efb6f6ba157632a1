// Random histories of a compacted log against a model. A failure names its seed.
#include "broker/storage/cleaner/batch_filter.h"

#include "tests/unit/broker/storage/cleaner/history.h"

namespace penstock::storage::cleaned_history_test {
namespace {

constexpr int kSeeds = 50;
constexpr int kSteps = 250;
constexpr std::int64_t kDeleteRetentionMs = 3000;

// Somebody who reads the log from its start in many small steps.
struct SlowReader {
  Offset at{0};
  std::int64_t started_ms = 0;
  View view;
  std::set<kafka::ProducerId> open;  // Whose transactions have begun, as a follower's log knows it.
};

class CleanedLog {
 public:
  explicit CleanedLog(std::uint64_t seed) : random_(seed), log_(random_) {}

  void step() {
    log_.now_ms += static_cast<std::int64_t>(random_.below(100));
    switch (random_.below(12)) {
      case 0:
        return log_.roll();
      case 1:
        return clean();
      case 2:
      case 3:
        return log_.end_a_transaction();
      case 4:
      case 5:
        return read_on();
      case 6:
        if (random_.below(3) == 0) log_.now_ms += 2 * kDeleteRetentionMs;
        return;
      default:
        return log_.append();
    }
  }

  // As the log is, for whoever reads all of it now.
  void check() {
    SlowReader reader;
    read(reader, log_.last_stable());
    ASSERT_EQ(reader.view, log_.truth(log_.last_stable()));
    check_records();
    check_producers();
  }

  void clean() {
    CleaningFacts facts{
        .active = log_.segments().back().base, .log_end = log_.end(), .last_stable = log_.last_stable()};
    facts.cleaned_until = cleaned_until_;
    for (const MemorySegment& segment : log_.segments()) {
      if (segment.base < facts.active)
        facts.sealed.push_back(
            {.base = segment.base, .size_bytes = static_cast<std::int64_t>(segment.bytes.size())});
    }
    const CleaningPlan plan = plan_cleaning(facts, {}, log_.now_ms);
    if (!plan.is_due({.dirty_ratio_min = 0})) return;
    const std::size_t bytes_max =
        random_.below(3) == 0 ? 1 << 20 : 1;  // The smallest holds three keys or 28.
    OffsetMap map(plan.from, bytes_max, random_.below(3) == 0 ? 0.9 : 0.1, {.high = 1, .low = 2});
    fill(map, plan);
    ASSERT_GT(map.end(), plan.from);
    rewrite(map, plan);
    cleaned_until_ = map.end();
  }

  // Everything is sealed, stable and old: what a log comes to when it is left alone.
  void settle() {
    while (log_.last_stable() < log_.end()) log_.end_a_transaction();
    log_.roll();
    for (int i = 0; i < 100; ++i) {
      log_.now_ms += kDeleteRetentionMs + 1;
      clean();
      if (cleaned_until_ >= log_.segments().back().base) cleaned_until_.reset();  // All is dirty again.
    }
    std::size_t records = 0;
    std::size_t markers = 0;
    std::size_t batches = 0;
    std::size_t aborted = 0;
    for (const MemorySegment& segment : log_.segments()) {
      kafka::BatchCursor cursor(segment.bytes);
      for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
        ++batches;
        ((*batch)->is_control() ? markers : records) += static_cast<std::size_t>((*batch)->count());
      }
      aborted += segment.aborted.size();
    }
    const std::size_t live = log_.truth(log_.end()).size();
    // The last batch of a producer stays as long as the producer does, and a marker while it ends something.
    const std::size_t producers = log_.last_of_producers().size();
    ASSERT_EQ(records, live);
    ASSERT_LE(markers, live + producers);
    ASSERT_LE(batches, live + markers + producers + 1);
    ASSERT_LE(aborted, producers);
  }

 private:
  void fill(OffsetMap& map, const CleaningPlan& plan) {
    CleanedTransactions transactions;
    kafka::Decompressor decompressor;
    for (const MemorySegment& segment : log_.segments()) transactions.add_aborted(segment.aborted);
    for (std::size_t i = 0; i < plan.segments; ++i) {
      if (log_.segments()[i + 1].base <= plan.from) continue;
      kafka::BatchCursor cursor(log_.segments()[i].bytes);
      for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
        const auto has_room = add_keys(**batch, transactions, decompressor, 1 << 20, map);
        ASSERT_TRUE(has_room) << has_room.error().what();
        if (!*has_room) return;
      }
      map.set_end(log_.segments()[i + 1].base);
    }
  }

  void rewrite(const OffsetMap& map, const CleaningPlan& plan) {
    BatchFilter filter(map, log_.last_of_producers(),
                       {.now_ms = log_.now_ms, .delete_retention_ms = kDeleteRetentionMs, .end = plan.end});
    for (const MemorySegment& segment : log_.segments()) filter.transactions().add_aborted(segment.aborted);
    for (std::size_t i = 0; i < plan.segments && log_.segments()[i].base < map.end(); ++i) {
      MemorySegment& segment = log_.segments()[i];
      base::Bytes kept;
      kafka::BatchCursor cursor(segment.bytes);
      for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
        const auto done = filter.filter(**batch, kept);
        ASSERT_TRUE(done) << done.error().what();
      }
      segment.bytes = std::move(kept);
      segment.aborted = filter.transactions().take_aborted();
    }
  }

  // Every record is as it was appended, and the offsets go up.
  void check_records() const {
    Offset next{0};
    kafka::Decompressor decompressor;
    for (const MemorySegment& segment : log_.segments()) {
      ASSERT_GE(segment.base, next);
      kafka::BatchCursor cursor(segment.bytes);
      for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
        ASSERT_GE((*batch)->base_offset(), next);
        next = (*batch)->next_offset();
        if ((*batch)->is_control()) continue;
        kafka::RecordCursor records(**batch, *(*batch)->records(decompressor, 1 << 20));
        std::int64_t newest = kafka::kNoTimestamp;
        for (kafka::Record record; records.next(record);) {
          const ModelRecord& model = log_.records().at(record.offset.value());
          ASSERT_EQ(base::as_text(*record.key), model.key);
          ASSERT_EQ(record.value.has_value(), model.value.has_value());
          if (record.value) ASSERT_EQ(base::as_text(*record.value), *model.value);
          ASSERT_EQ(record.timestamp, model.timestamp);
          ASSERT_EQ(record.header_count, record.offset.value() % 3 == 0 ? 1 : 0);
          newest = std::max(newest, record.timestamp);
        }
        if ((*batch)->count() > 0) ASSERT_EQ((*batch)->max_timestamp(), newest);
      }
    }
  }

  // A broker that starts anew learns each producer's last sequence number from the log.
  void check_producers() const {
    std::map<kafka::ProducerId, std::int32_t> next;
    for (const MemorySegment& segment : log_.segments()) {
      kafka::BatchCursor cursor(segment.bytes);
      for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
        if ((*batch)->has_producer_id() && !(*batch)->is_control())
          next[(*batch)->producer_id()] = (*batch)->last_sequence() + 1;
      }
    }
    ASSERT_EQ(next, log_.next_sequences());
  }

  // Reads up to the end of a segment, or of what is stable.
  void read(SlowReader& reader, Offset until) {
    while (reader.at < until) read_segment(reader, until);
  }
  void read_segment(SlowReader& reader, Offset until) {
    const auto& segments = log_.segments();
    std::size_t i = segments.size() - 1;
    while (segments[i].base > reader.at) --i;
    const Offset end = std::min(i + 1 < segments.size() ? segments[i + 1].base : log_.end(), until);
    std::vector<AbortedEntry> aborted;
    for (const MemorySegment& segment : segments) {
      for (const AbortedEntry& entry : segment.aborted) {
        if (entry.last_offset >= reader.at && entry.first_offset < end) aborted.push_back(entry);
      }
    }
    read_committed(segments[i].bytes, std::move(aborted), [&](const kafka::Record& record) {
      if (record.offset < reader.at || record.offset >= end) return;
      const std::string key(base::as_text(*record.key));
      if (record.value) {
        reader.view[key] = base::as_text(*record.value);
      } else {
        reader.view.erase(key);
      }
    });
    kafka::BatchCursor cursor(segments[i].bytes);
    for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
      if ((*batch)->base_offset() < reader.at || (*batch)->base_offset() >= end) continue;
      if ((*batch)->is_control() && (*batch)->count() > 0) reader.open.erase((*batch)->producer_id());
      if (!(*batch)->is_control() && (*batch)->is_transactional())
        reader.open.insert((*batch)->producer_id());
    }
    reader.at = end;
  }

  // Who gets to the end within delete.retention.ms knows what is there, and of nothing that was deleted.
  void read_on() {
    if (reader_.at >= log_.last_stable() || log_.now_ms - reader_.started_ms > kDeleteRetentionMs)
      reader_ = {.started_ms = log_.now_ms};
    if (log_.last_stable() > reader_.at) read_segment(reader_, log_.last_stable());
    if (reader_.at >= log_.last_stable()) ASSERT_EQ(reader_.view, log_.truth(reader_.at));
    if (reader_.at == log_.end()) ASSERT_TRUE(reader_.open.empty());
  }

  base::SeededRandom random_;
  MemoryLog log_;
  SlowReader reader_;
  std::optional<Offset> cleaned_until_;
};

TEST(CleanedHistory, KeepsWhatReadersAndProducersRelyOnThroughAnyHistory) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    CleanedLog history(seed);
    for (int step = 0; step < kSteps && !::testing::Test::HasFatalFailure(); ++step) {
      history.step();
      if (!::testing::Test::HasFatalFailure() && step % 4 == 0) history.check();
    }
    if (!::testing::Test::HasFatalFailure()) history.settle();
    if (::testing::Test::HasFatalFailure()) return;
  }
}

}  // namespace
}  // namespace penstock::storage::cleaned_history_test
