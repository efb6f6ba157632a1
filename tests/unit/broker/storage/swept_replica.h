// A replica with transactions and several leader epochs, for the tests that damage each of its files in turn.
#pragma once

#include <array>
#include <memory>
#include <vector>

#include "broker/storage/log_directory.h"
#include "broker/storage/segment_mend.h"
#include "tests/support/sim_disk.h"
#include "tests/support/watched_disk.h"
#include "tests/unit/broker/storage/batches.h"

namespace penstock::storage::swept_replica {

using penstock::testing::SimDisk;

inline const TopicPartition kOrders{"orders", kafka::PartitionId{0}};
inline const std::string kDirectory = "/data/orders-0/";
inline const base::Uuid kTopicId{1, 2};
inline constexpr kafka::BrokerEpoch kBrokerEpoch{7};
inline constexpr int kBatches = 60;

// What clients and followers can observe of a log.
struct Observed {
  base::Bytes records;
  std::vector<AbortedTransaction> aborted;
  std::vector<std::int64_t> offsets_by_time;
  std::vector<std::int64_t> epoch_ends;
  std::vector<std::int64_t> newest_ms;
  Offset start;
  Offset last_stable;
  friend bool operator==(const Observed&, const Observed&) = default;
};

struct Replica {
  explicit Replica(std::unique_ptr<SimDisk> of, bool compacted)
      : disk(std::move(of)), is_compacted(compacted) {}

  base::Result<> open(bool has_other_replicas = true) {
    log.reset();
    directory.reset();
    TRY_ASSIGN(directory, LogDirectory::open(watched, "/data"));
    TRY_ASSIGN(const auto found, directory->partitions());
    if (!found.empty() && !found[0].topic_id) TRY(directory->set_aside(kOrders, std::nullopt));
    if (found.empty() || !found[0].topic_id) TRY(directory->create_log(kOrders, kTopicId));
    LogOptions options;
    options.config.segment_bytes = 1'500;
    options.config.index_interval_bytes = 200;
    options.config.is_compacted = is_compacted;
    options.config.retention_ms = 1'000'000;
    options.tail_cache_bytes_max = 0;
    options.segment_cache = std::make_shared<SegmentCache>(1);  // Reads must open the files.
    options.has_other_replicas = has_other_replicas;
    TRY_ASSIGN(log, directory->open_log(kOrders, std::move(options)));
    log->set_high_watermark(log->log_end_offset());
    return {};
  }

  // Two producers write overlapping transactions. Every segment has an aborted one.
  void fill() {
    std::array<std::int32_t, 2> sequences{};
    for (int i = 0; i < kBatches; ++i) {
      const int producer = i % 2;
      const std::int64_t timestamp = 1'000 + (10 * std::int64_t{i});
      const bool is_marker = i % 6 >= 4;
      const BatchSpec spec{.records = 2,
                           .timestamp = timestamp,
                           .value_bytes = 40,
                           .producer_id = producer,
                           .sequence = sequences.at(producer),
                           .is_transactional = true};
      append(*log, is_marker ? marker(producer, 0, producer == 1, 0, timestamp) : batch(spec),
             {.epoch = LeaderEpoch(i / 17),
              .origin = is_marker ? AppendOrigin::kCoordinator : AppendOrigin::kClient});
      if (!is_marker) sequences.at(producer) += spec.records;
    }
    log->set_high_watermark(log->log_end_offset());
  }

  // A kill follows a flush with a restart point, so that the next start relies on the files.
  base::Result<> stop(bool is_clean) {
    TRY(log->run_jobs());
    FlushJob job = log->make_flush_job(Log::RestartPoint::kNow);
    log->finish_flush(job, job.run());
    if (is_clean) TRY(log->close());
    return leave(is_clean);
  }
  // Nothing is flushed before this kill.
  base::Result<> kill() {
    TRY(log->run_jobs());
    return leave(false);
  }
  base::Result<> leave(bool is_clean) {
    TRY(directory->checkpoint({{kOrders,
                                {.recovery_point = log->recovery_point(),
                                 .high_watermark = log->high_watermark(),
                                 .log_start_offset = log->log_start_offset()}}}));
    if (is_clean) TRY(directory->shut_down_cleanly(kBrokerEpoch));
    log.reset();
    directory.reset();
    return {};
  }

  base::Result<Observed> observe() const {
    const LogView view = log->view();
    Observed seen{.start = view.log_start, .last_stable = view.last_stable};
    for (Offset at = view.log_start; at < view.log_end;) {
      TRY_ASSIGN(const ReadResult read, log->read({.from = at, .is_memory_required = true}));
      if (read.records.size() == 0) break;
      kafka::BatchCursor cursor(read.records.bytes);
      for (auto next = cursor.next(); next && *next; next = cursor.next()) at = (*next)->next_offset();
      seen.records.insert(seen.records.end(), read.records.bytes.begin(), read.records.bytes.end());
    }
    TRY_ASSIGN(seen.aborted, view.aborted_transactions(view.log_start, view.log_end));
    for (const SegmentPtr& segment : view.sealed()) {
      TRY_ASSIGN(const std::int64_t newest, segment->newest_ms());
      if (!is_compacted) seen.newest_ms.push_back(newest);  // A repair regroups a compacted log.
    }
    for (int i = 0; i < kBatches; ++i) {
      TRY_ASSIGN(const auto found, view.offset_for_timestamp(1'000 + (10 * std::int64_t{i})));
      seen.offsets_by_time.push_back(found ? found->offset.value() : -1);
    }
    for (int epoch = 0; epoch < 4; ++epoch)
      seen.epoch_ends.push_back(log->end_offset_for_epoch(LeaderEpoch(epoch)).end_offset.value());
    return seen;
  }

  // Does what the scrubber does. Returns the number of repaired segments.
  base::Result<int> repair_from(const Replica& other) const {
    int repaired = 0;
    for (std::size_t i = 0; i + 1 < log->segment_count(); ++i) {
      const LogView view = log->view();
      SegmentCheck check(view.segment(i), SegmentCheck::expect(*log, view, i));
      const Damage unreadable{.from = view.segment(i)->base(),
                              .to = view.end_of(i),
                              .end_position = view.segment(i)->size_bytes()};
      std::vector<Damage> damage =
          check.advance(INT64_MAX / 2) ? check.verdict().damage : std::vector{unreadable};
      if (damage.empty()) continue;
      TRY_ASSIGN(MendPlan plan, plan_mend(*log, view.segment(i), std::move(damage)));
      SegmentMend mend(std::move(plan));
      while (!mend.is_done()) {
        const auto wanted = mend.wanted();
        if (!wanted) {
          TRY(mend.advance(INT32_MAX));
          continue;
        }
        TRY_ASSIGN(const ReadResult read, other.log->read({.from = *wanted, .is_memory_required = true}));
        TRY(mend.take(read.records.bytes, other.log->high_watermark()));
      }
      TRY_ASSIGN(BackgroundJob job, log->replace(mend.plan().old, mend.written(), DeletionReason::kRepair));
      TRY(job.run());
      ++repaired;
    }
    return repaired;
  }

  std::unique_ptr<SimDisk> disk;
  penstock::testing::WatchedDisk watched{*disk};
  bool is_compacted;
  std::unique_ptr<LogDirectory> directory;
  std::unique_ptr<Log> log;
};

}  // namespace penstock::storage::swept_replica
