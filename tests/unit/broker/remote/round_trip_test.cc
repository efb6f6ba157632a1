// A real log is uploaded to a map of objects, dropped locally, and read back.
#include <map>
#include <string>

#include <gtest/gtest.h>

#include "base/crc32c.h"
#include "broker/remote/aborted_search.h"
#include "broker/remote/batch_search.h"
#include "broker/remote/log_inspection.h"
#include "broker/remote/object_names.h"
#include "broker/remote/retention_plan.h"
#include "broker/remote/segment_verifier.h"
#include "broker/remote/upload_plan.h"
#include "broker/storage/producer_state.h"
#include "tests/support/sim_disk.h"
#include "tests/unit/broker/remote/fixture.h"
#include "tests/unit/broker/storage/batches.h"

namespace penstock::remote::round_trip_test {
namespace {

using namespace fixture;
using Aborted = std::vector<storage::AbortedTransaction>;

class RoundTripTest : public ::testing::Test {
 protected:
  void SetUp() override {
    log_ = storage::Log::open({.disk = &disk_,
                               .directory = "/data/orders-3",
                               .config = {.index_interval_bytes = 300, .is_tiered = true}})
               .value();
  }
  void add(const storage::BatchSpec& spec) { storage::append(*log_, storage::batch(spec)); }
  void begin(std::int64_t producer) { add({.producer_id = producer, .is_transactional = true}); }
  void abort(std::int64_t producer) {
    storage::append(*log_, storage::marker(producer, 0, false),
                    {.origin = storage::AppendOrigin::kCoordinator});
  }
  void roll() {
    ASSERT_TRUE(log_->roll(0));
    log_->set_high_watermark(log_->log_end_offset());
    ASSERT_TRUE(log_->flush());
    ASSERT_TRUE(log_->run_jobs());
  }

  void upload(const LocalLog& local, std::size_t index) {
    const storage::LogView view = log_->view();
    const IndexFiles files = read_index_files(view, local.lineage, index).value();
    const SegmentMetadata segment =
        start_upload(local, index, {kOrders, kBroker, kNowMs, !files.transactions.empty()}, random_);
    const IndexesObject indexes = pack_indexes(files).value();
    const std::string manifest = encode_manifest(segment, indexes.layout);
    object(segment, ObjectKind::kLog) = base::read_file(disk_, view.segment(index)->path(), 1 << 20).value();
    object(segment, ObjectKind::kIndexes) = indexes.bytes;
    object(segment, ObjectKind::kManifest) = {manifest.begin(), manifest.end()};
    add_finished(segments_, segment);
  }
  void tier() {
    const TieringConfig config{.local_retention_bytes = 0};
    const LocalLog local = inspect_log(log_->view(), lineage_of(*log_), kNowMs).value();
    while (const auto index = plan_upload(segments_, local, config, kNowMs).value()) upload(local, *index);
    ASSERT_TRUE(
        log_->drop_tiered_segments(plan_local_retention(segments_, local, config, kNowMs).drop_until));
    ASSERT_TRUE(log_->run_jobs());
    lineage_ = lineage_of(*log_);
  }

  base::Bytes& object(const SegmentMetadata& segment, ObjectKind kind) {
    return bucket_[object_name(segment, kind)];
  }
  SegmentRange range_at(Offset offset) const { return RemoteLog(segments_, lineage_).find(offset).value(); }
  SegmentIndexes indexes_of(const SegmentMetadata& segment) {
    ++index_reads_;
    const auto layout = decode_manifest(segment, base::as_text(object(segment, ObjectKind::kManifest)));
    return decode_indexes(segment, layout.value(), object(segment, ObjectKind::kIndexes)).value();
  }
  // It starts with a window that is too small for any batch, as a ranged read may.
  base::Result<SelectedBatches> read(Offset from, std::int64_t bytes_max) {
    const SegmentRange range = range_at(from);
    base::ByteSpan rest = object(*range.segment, ObjectKind::kLog);
    MoreBytes next{static_cast<std::size_t>(indexes_of(*range.segment).position_of(from)), 5};
    while (true) {
      rest = rest.subspan(next.position);
      if (next.bytes_min > rest.size()) return base::fail(base::Errc::kCorrupt, "the object is truncated");
      auto selected = select_batches(rest.first(next.bytes_min),
                                     {.from = from, .bytes_max = bytes_max, .end = range.end});
      if (!selected || !selected->more) return selected;
      next = *selected->more;
    }
  }
  std::optional<storage::TimestampOffset> find_by_time(std::int64_t timestamp) {
    const RemoteLog remote(segments_, lineage_);
    for (Offset from{0}; const auto range = remote.find_by_time(timestamp, from).value(); from = range->end) {
      const base::ByteSpan bytes = object(*range->segment, ObjectKind::kLog);
      const std::int64_t position = indexes_of(*range->segment).position_of_time(timestamp, range->from);
      const auto match = find_timestamp(bytes.subspan(position), timestamp, range->from, range->end).value();
      if (match.found) return match.found;
    }
    return log_->view().offset_for_timestamp(timestamp).value();
  }
  Aborted aborted_in(Offset from, Offset end) {
    AbortedSearch search(from, end);
    while (!search.is_complete() && search.position() < lineage_.local_start) {
      const SegmentRange range = range_at(search.position());
      search.add_remote(range, indexes_of(*range.segment));
    }
    EXPECT_TRUE(search.is_complete() || search.add_local(log_->view()));
    return search.aborted();
  }

  testing::SimDisk disk_;
  base::SeededRandom random_{1};
  std::unique_ptr<storage::Log> log_;
  Lineage lineage_;
  PartitionSegments segments_;
  std::map<std::string, base::Bytes> bucket_;
  int index_reads_ = 0;
};

TEST_F(RoundTripTest, EveryOffsetAndTimestampGivesWhatTheLocalLogGave) {
  for (int i = 0; i < 45; ++i) {
    add({.records = 3,
         .timestamp = 1000 + 10 * i + static_cast<std::int64_t>(random_.below(150)),
         .compression = i % 2 == 0 ? kafka::Compression::kNone : kafka::Compression::kLz4});
    if (i % 10 == 9) roll();
  }
  ASSERT_TRUE(log_->increment_log_start_offset(Offset(4), storage::DeletionReason::kDeleteRecords));
  std::map<Offset, std::string> batches;
  for (Offset at{4}; at < Offset(120); ++at) {
    const auto local = log_->read({.from = at, .bytes_max = 1, .is_memory_required = true}).value();
    batches[at] = base::as_text(local.records.bytes);
  }
  std::map<std::int64_t, Offset> times;
  for (std::int64_t time = 990; const auto found = log_->view().offset_for_timestamp(time).value(); ++time)
    times[time] = found->offset;
  tier();
  ASSERT_EQ(log_->local_start_offset(), Offset(120));
  for (const auto& [offset, bytes] : batches)
    EXPECT_EQ(base::as_text(read(offset, 1).value().records), bytes);
  for (const auto& [time, offset] : times) EXPECT_EQ(find_by_time(time).value().offset, offset) << time;
  EXPECT_FALSE(find_by_time(times.rbegin()->first + 1));
}

TEST_F(RoundTripTest, AReadStopsAtItsLimitsAndBeforeCorruption) {
  for (int i = 0; i < 4; ++i) add({});
  roll();
  tier();
  base::Bytes& bytes = object(*range_at(Offset(0)).segment, ObjectKind::kLog);
  const std::int64_t batch_bytes = std::ssize(bytes) / 4;
  const auto end_of = [&](const storage::ReadRequest& request) {
    return select_batches(bytes, request).value().end.value();
  };
  EXPECT_EQ(end_of({.from = Offset(1)}), 4);
  EXPECT_EQ(end_of({.from = Offset(1), .end = Offset(3)}), 3);
  EXPECT_EQ(end_of({.from = Offset(1), .bytes_max = 2 * batch_bytes - 1}), 2);
  EXPECT_EQ(end_of({.from = Offset(1), .bytes_max = 1, .is_one_batch_required = false}), 1);
  EXPECT_EQ(select_batches(bytes, {.from = Offset(4)}).value().more.value().position, bytes.size());
  bytes[3 * batch_bytes - 1] ^= 1;
  EXPECT_EQ(end_of({.from = Offset(0)}), 2);
  EXPECT_EQ(select_batches(bytes, {.from = Offset(2)}).error().code(), base::Errc::kCorrupt);
  EXPECT_EQ(find_timestamp(bytes, 5000, Offset(0), Offset(4)).error().code(), base::Errc::kCorrupt);
}

TEST_F(RoundTripTest, AChangedBaseOffsetIsNotTakenForAGap) {
  for (int i = 0; i < 4; ++i) add({});
  roll();
  tier();
  const base::Bytes original = object(*range_at(Offset(0)).segment, ObjectKind::kLog);
  for (std::size_t batch = 0; batch < 4; ++batch) {
    for (std::size_t bit = 0; bit < 64; ++bit) {
      base::Bytes bytes = original;
      bytes[batch * bytes.size() / 4 + bit / 8] ^= 1U << (bit % 8);
      const Offset from(static_cast<std::int64_t>(batch));
      EXPECT_FALSE(select_batches(bytes, {.from = from, .end = Offset(4)}, {.end = Offset(4)}));
    }
  }
}

TEST_F(RoundTripTest, Kafka17801AbortedTransactionsMatchTheReturnedBatchesAcrossTiers) {
  for (int producer = 0; producer < 12; ++producer) {
    begin(producer);
    add({});
    if (producer >= 3 && producer != 5) abort(producer - 3);
    if (producer % 2 == 1) roll();
  }
  // These markers stay local.
  for (const int producer : {2, 9, 10, 11}) abort(producer);
  log_->set_high_watermark(log_->log_end_offset());
  const Offset tiered_end = log_->view().active->base();
  std::map<std::pair<Offset, Offset>, Aborted> expected;
  for (Offset from{0}; from < tiered_end; ++from) {
    for (Offset end = from + 1; end <= std::min(from + 4, tiered_end); ++end)
      expected[{from, end}] = log_->view().aborted_transactions(from, end).value();
  }
  tier();
  ASSERT_EQ(log_->local_start_offset(), tiered_end);
  for (const auto& [range, aborted] : expected) EXPECT_EQ(aborted_in(range.first, range.second), aborted);
  // The read begins in the middle of a segment, and its only batch opens a transaction.
  const Offset end = read(Offset(2), 1).value().end;
  EXPECT_EQ(aborted_in(Offset(2), end),
            (Aborted{{kafka::ProducerId(0), Offset(0)}, {kafka::ProducerId(1), Offset(2)}}));
  EXPECT_EQ(AbortedSearch(Offset(0), Offset(1)).add_local(log_->view()).error().code(),
            base::Errc::kConflict);
}

TEST_F(RoundTripTest, ASearchForAbortedTransactionsStopsWhereNoneIsOpen) {
  for (int i = 0; i < 10; ++i) {
    add({});
    roll();
  }
  tier();
  EXPECT_EQ(aborted_in(Offset(0), Offset(1)), Aborted{});
  EXPECT_EQ(index_reads_, 1);
}

TEST_F(RoundTripTest, MarkersOfAnotherHistoryAreIgnored) {
  begin(1);
  add({});
  abort(1);
  roll();
  tier();
  SegmentRange range = range_at(Offset(0));
  range.end = Offset(2);
  AbortedSearch search(Offset(0), Offset(2));
  search.add_remote(range, indexes_of(*range.segment));
  EXPECT_FALSE(search.is_complete());
  EXPECT_EQ(search.position(), Offset(2));
}

TEST_F(RoundTripTest, Aiven649AMissingProducerSnapshotIsRebuiltForTheUpload) {
  add({.records = 5, .producer_id = 7});
  roll();
  add({.records = 5, .producer_id = 7, .sequence = 5});
  roll();
  const std::string path = "/data/orders-3/00000000000000000010.snapshot";
  const base::Bytes snapshot = base::read_file(disk_, path, 1 << 20).value();
  ASSERT_TRUE(disk_.remove(path));
  const IndexFiles files = read_index_files(log_->view(), lineage_of(*log_), 1).value();
  EXPECT_EQ(files.producer_snapshot, snapshot);
  EXPECT_EQ(base::as_text(files.leader_epochs), "0\n1\n0 0\n");
}

TEST_F(RoundTripTest, InspectionCountsOnlyCommittedBytesAndDatesFutureSegmentsByTheirFile) {
  add({.timestamp = kNowMs + 1});
  roll();
  add({});
  const LocalLog local = inspect_log(log_->view(), lineage_of(*log_), kNowMs).value();
  EXPECT_EQ(local.committed_bytes, local.segments[0].size_bytes);
  EXPECT_TRUE(local.segments[0].modified_ms);
  EXPECT_EQ(local.segments[1].newest_ms, 1000);
}

TEST_F(RoundTripTest, AnyFlippedBitOfASegmentFailsItsVerification) {
  for (int i = 0; i < 3; ++i) add({});
  roll();
  const storage::LogView view = log_->view();
  const std::string path = view.segment(0)->path();
  const auto verify = [&]() -> base::Result<std::uint32_t> {
    const auto file = disk_.open(path, base::OpenMode::kRead).value();
    SegmentVerifier verifier(view, 0, *file, log_->epochs());
    for (bool is_done = false; !is_done;) {
      TRY_ASSIGN(is_done, verifier.advance(1));
    }
    return verifier.crc32c();
  };
  EXPECT_EQ(verify().value(), base::crc32c(base::read_file(disk_, path, 1 << 20).value()));
  for (std::int64_t position = 0; position < view.segment(0)->size_bytes(); ++position) {
    disk_.corrupt(path, position, 1);
    EXPECT_FALSE(verify()) << position;
    disk_.corrupt(path, position, 1);
  }
}

}  // namespace
}  // namespace penstock::remote::round_trip_test
