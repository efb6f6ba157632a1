#include "kafka/mirror/partition_comparison.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "kafka/mirror/digest_cursor.h"
#include "kafka/mirror/disputed_keys.h"

namespace penstock::mirror {

namespace {

class PartitionComparison {
 public:
  PartitionComparison(const kafka::BatchSource& source, const kafka::BatchSource& copy,
                      const ComparisonOptions& options)
      : logs_{{{source, "source"}, {copy, "copy", kCopiedProducerIdShift}}}, options_(options) {}

  aio::Task<base::Result<Comparison>> run() {
    // The copy's offsets are read first, so they cannot be beyond the source's unless it has lost records.
    CO_TRY_ASSIGN(logs_[kCopy].start, co_await list_offset(kCopy, kafka::LogBound::kStart));
    CO_TRY_ASSIGN(const std::int64_t copy_end, co_await list_offset(kCopy, kafka::LogBound::kEnd));
    CO_TRY_ASSIGN(logs_[kSource].start, co_await list_offset(kSource, kafka::LogBound::kStart));
    CO_TRY_ASSIGN(source_end_, co_await list_offset(kSource, kafka::LogBound::kEnd));
    end_ = std::min(copy_end, options_.fork_offset.value_or(INT64_MAX));
    from_ = end_ - std::min(end_, options_.count);
    if (source_end_ < end_)
      result_.difference = fmt::format("the source ends at offset {}, and the copy at {}", source_end_, end_);
    if (options_.fork_offset && copy_end < *options_.fork_offset)
      result_.difference = fmt::format("the copy ends at offset {}, but was promoted at offset {}", copy_end,
                                       *options_.fork_offset);
    for (std::optional<base::Hash128> rest = base::Hash128{}; rest && !result_.difference;) {
      DisputedKeys keys(*rest, options_.keys_max);
      CO_TRY(co_await compare_records(keys));
      if (!result_.difference && !keys.table().empty()) CO_TRY(co_await compare_latest(keys.table()));
      rest = keys.rest();
    }
    if (!result_.difference) CO_TRY(co_await compare_starts());
    if (!result_.difference && options_.is_compacted) CO_TRY(co_await compare_last_stable());
    result_.not_copied = std::max<std::int64_t>(source_end_ - std::max(end_, logs_[kSource].start), 0);
    co_return result_;
  }

 private:
  using Outcome = DigestCursor::Outcome;
  static constexpr std::size_t kSource = 0;
  static constexpr std::size_t kCopy = 1;

  aio::Task<base::Result<std::int64_t>> list_offset(std::size_t side, kafka::LogBound bound) const {
    return logs_[side].batches.list_offset(bound);
  }
  std::int64_t common_start() const { return std::max(logs_[kSource].start, logs_[kCopy].start); }
  DigestCursor cursor_of(std::size_t side, std::int64_t from, std::int64_t end) {
    return {logs_[side], from, end, options_.is_compacted ? std::optional(options_.key_seed) : std::nullopt};
  }

  // Reads both logs side by side, and leaves in `keys` those that no common record has settled.
  aio::Task<base::Result<>> compare_records(DisputedKeys& keys) {
    result_.equal = result_.on_one_side = 0;
    DigestCursor theirs = cursor_of(kSource, std::max(from_, common_start()), end_);
    DigestCursor ours = cursor_of(kCopy, std::max(from_, common_start()), end_);
    while (!result_.difference) {
      if (theirs.needs_fill()) CO_TRY(co_await theirs.fill());
      if (ours.needs_fill()) CO_TRY(co_await ours.fill());
      if (theirs.offset() < ours.offset()) {
        take_one_sided(kSource, theirs.pop(), ours, keys);
      } else if (ours.offset() < theirs.offset()) {
        take_one_sided(kCopy, ours.pop(), theirs, keys);
      } else if (ours.offset() != INT64_MAX) {
        take_common(theirs.pop(), ours.pop(), keys);
      } else {
        break;
      }
    }
    co_return base::Result<>{};
  }

  void take_common(const DigestCursor::Entry& theirs, const DigestCursor::Entry& ours, DisputedKeys& keys) {
    if (theirs.record.hash != ours.record.hash) {
      result_.difference = fmt::format("the records at offset {} differ", ours.record.offset);
      return;
    }
    ++result_.equal;
    // The markers are compared too, so the outcomes differ only if the transaction ends after `end_`.
    if (ours.record.key && (theirs.outcome == Outcome::kCommitted || ours.outcome == Outcome::kCommitted))
      keys.settle(*ours.record.key);
  }

  void take_one_sided(std::size_t side, const DigestCursor::Entry& entry, const DigestCursor& other,
                      DisputedKeys& keys) {
    const std::int64_t offset = entry.record.offset;
    if (offset < common_start()) return;
    // The copy cannot have compacted a record that the source has yet to commit or abort.
    const bool is_undecided = side == kSource && entry.outcome == Outcome::kUndecided;
    if (!options_.is_compacted || is_undecided) {
      result_.difference = fmt::format("only the {} has a record at offset {}", logs_[side].name, offset);
    } else if (entry.ended_producer && other.has_open_transaction(*entry.ended_producer)) {
      // Compaction removes a marker only after all records of its transaction.
      result_.difference =
          fmt::format("only the {} has the transaction marker at offset {}", logs_[side].name, offset);
    } else {
      ++result_.on_one_side;
      if (entry.record.key && entry.outcome == Outcome::kCommitted) keys.add(*entry.record.key, offset);
    }
  }

  aio::Task<base::Result<>> read_latest(std::size_t side, std::int64_t from, std::int64_t end,
                                        DisputedKeys::Table& keys) {
    DigestCursor cursor = cursor_of(side, from, end);
    while (true) {
      if (cursor.needs_fill()) CO_TRY(co_await cursor.fill());
      if (cursor.offset() == INT64_MAX) co_return base::Result<>{};
      const DigestCursor::Entry entry = cursor.pop();
      const auto found = entry.record.key ? keys.find(*entry.record.key) : keys.end();
      if (found == keys.end() || entry.outcome != Outcome::kCommitted) continue;
      if (entry.record.offset < end_) {
        found->second.latest[side] = {.offset = entry.record.offset, .has_value = !entry.record.is_tombstone};
      } else {
        found->second.latest[side].is_superseded = true;
      }
    }
  }

  aio::Task<base::Result<>> compare_latest(DisputedKeys::Table& keys) {
    for (const std::size_t side : {kCopy, kSource}) {
      CO_TRY(co_await read_latest(side, common_start(), end_, keys));
      // The end is listed only now, so that it includes every record that has caused a removal meanwhile.
      CO_TRY_ASSIGN(const std::int64_t end, co_await list_offset(side, kafka::LogBound::kEnd));
      CO_TRY(co_await read_latest(side, end_, end, keys));
      if (side == kSource) source_end_ = std::max(source_end_, end);
    }
    const auto has_value = [this](const auto& latest) {
      return latest.has_value && latest.offset >= common_start();
    };
    std::int64_t first = INT64_MAX;
    for (const auto& [key, dispute] : keys) {
      const auto& latest = dispute.latest;
      // A tombstone equals an absent key, and records at the same offset have been compared.
      if (std::ranges::none_of(latest, has_value) || latest[kSource].offset == latest[kCopy].offset) continue;
      const std::size_t newer = latest[kSource].offset > latest[kCopy].offset ? kSource : kCopy;
      // Both sides have this record, whose transaction has committed since they were compared.
      if (latest[newer].offset > dispute.offset) continue;
      if (latest[newer == kSource ? kCopy : kSource].is_superseded || latest[newer].offset > first) continue;
      first = latest[newer].offset;
      result_.difference =
          fmt::format("the latest values of a key differ: only the {} has its {} at offset {}",
                      logs_[newer].name, latest[newer].has_value ? "record" : "tombstone", first);
    }
    co_return base::Result<>{};
  }

  // Until its promotion, a copy deletes only what its source has deleted.
  aio::Task<base::Result<>> compare_starts() {
    if (logs_[kCopy].start <= logs_[kSource].start) co_return base::Result<>{};
    CO_TRY_ASSIGN(const std::int64_t start, co_await list_offset(kSource, kafka::LogBound::kStart));
    result_.not_compared =
        std::max<std::int64_t>(std::min(logs_[kCopy].start, end_) - std::max(start, from_), 0);
    if (result_.not_compared > 0 && !options_.fork_offset)
      result_.difference =
          fmt::format("the source starts at offset {}, and the copy at {}", start, logs_[kCopy].start);
    co_return base::Result<>{};
  }

  // This finds a transaction whose marker the copy has missed, and the source has removed since.
  aio::Task<base::Result<>> compare_last_stable() {
    CO_TRY_ASSIGN(const std::int64_t ours, co_await list_offset(kCopy, kafka::LogBound::kLastStable));
    if (ours >= end_) co_return base::Result<>{};
    CO_TRY_ASSIGN(const std::int64_t theirs, co_await list_offset(kSource, kafka::LogBound::kLastStable));
    CO_TRY_ASSIGN(source_end_, co_await list_offset(kSource, kafka::LogBound::kEnd));
    if (source_end_ <= end_ && std::max(ours, common_start()) < theirs)
      result_.difference = fmt::format("only the copy has an open transaction at offset {}", ours);
    co_return base::Result<>{};
  }

  std::array<ComparedLog, 2> logs_;
  const ComparisonOptions options_;
  std::int64_t from_ = 0;
  std::int64_t end_ = 0;
  std::int64_t source_end_ = 0;
  Comparison result_;
};

}  // namespace

aio::Task<base::Result<Comparison>> compare_partition(const kafka::BatchSource& source,
                                                      const kafka::BatchSource& copy,
                                                      ComparisonOptions options) {
  PartitionComparison comparison(source, copy, options);
  co_return co_await comparison.run();
}

}  // namespace penstock::mirror
