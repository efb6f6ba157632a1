// What a follower asks its leader for, and what it does with the answers.
#include "broker/replication/fetcher_state.h"

#include <gtest/gtest.h>

#include "base/work.h"
#include "broker/replication/partition_set.h"
#include "fixture.h"
#include "kafka/record_batch.h"
#include "tests/support/watched_disk.h"

namespace penstock::replication::fetcher_state_test {
namespace {

using base::milliseconds;
using base::seconds;
using kafka::ErrorCode;
using kafka::FetchRequest;
using kafka::FetchResponse;
using kafka::LeaderEpoch;
using kafka::ListOffsetsResponse;
using kafka::Offset;
using namespace testing;

constexpr kafka::BrokerEpoch kEpoch{11};

class FetcherStateTest : public ::testing::Test {
 protected:
  FetcherStateTest() {
    for (const int index : {0, 1}) host(index);
  }
  ~FetcherStateTest() override {
    Running<bool> stopping(reactor_, finish(set_.stop()));
    scheduler_.run_for(seconds(1));
    EXPECT_TRUE(stopping.is_done());
  }

  void host(int index, const storage::LogConfig& config = {}) {
    auto log = storage::Log::open({.disk = &watched_,
                                   .directory = kDataDirectory + "/orders-" + std::to_string(index),
                                   .config = config,
                                   .is_clean = true});
    ASSERT_TRUE(log) << log.error().what();
    set_.add(std::make_unique<Partition>(key_of(index), "orders-" + std::to_string(index), kSelf,
                                         std::move(*log), PartitionConfig{}));
    follow(index, 3);
  }
  void follow(int index, int epoch) {
    partition(index).follow(replica_of({1, 2}, {1, 2}, epoch, index, 2));
    state_.add(key_of(index), "orders", LeaderEpoch(epoch));
  }
  Partition& partition(int index) { return *set_.find(key_of(index)); }

  // The partitions that the next request names.
  std::vector<int> ask() {
    std::vector<int> named;
    request_ = state_.make_request(kEpoch, now_, kWallMs);
    if (!request_) return named;
    for (const auto& topic : request_->topics) {
      for (const auto& asked : topic.partitions) named.push_back(asked.partition);
    }
    return named;
  }
  FetchResponse::PartitionData answer_for(int index, ErrorCode error = ErrorCode::kNone) {
    FetchResponse::PartitionData data;
    data.partition_index = index;
    data.error_code = kafka::to_wire(error);
    data.high_watermark = 0;
    data.log_start_offset = 0;
    return data;
  }
  FetchResponse::PartitionData records_for(int index, std::int64_t base, int records, int epoch = 3) {
    FetchResponse::PartitionData data = answer_for(index);
    base::Bytes batch = batch_of(records);
    kafka::set_base_offset(batch, Offset(base));
    kafka::set_leader_epoch(batch, LeaderEpoch(epoch));
    data.records = kafka::RecordsRef::shared(std::move(batch));
    return data;
  }
  void respond(std::vector<FetchResponse::PartitionData> partitions, ErrorCode error = ErrorCode::kNone) {
    FetchResponse response;
    response.error_code = kafka::to_wire(error);
    response.session_id = error == ErrorCode::kNone ? 77 : 0;
    auto& topic = response.responses.emplace_back();
    topic.topic_id = key_of(0).topic_id;
    topic.partitions = std::move(partitions);
    state_.on_response(response, now_, kWallMs);
    scheduler_.run_for(milliseconds(20));  // What is truncated is cut on the disk.
  }
  // Responds with three batches of two records and the start of a fourth, and returns a slice for each.
  std::vector<ResponseSlice> respond_in_slices(int second_epoch = 3) {
    base::ByteWriter records;
    for (const int base : {0, 2, 4})
      records.write_bytes(records_for(0, base, 2, base == 2 ? second_epoch : 3).records->bytes);
    records.write_bytes(records_for(0, 6, 2).records->bytes.first(20));
    FetchResponse response;
    auto& topic = response.responses.emplace_back();
    topic.topic_id = key_of(0).topic_id;
    topic.partitions = {answer_for(0), answer_for(1)};
    topic.partitions[0].records = kafka::RecordsRef::shared(records.take());
    auto slices = take_slices(response, 1);
    EXPECT_EQ(slices.size(), 3U);
    EXPECT_EQ(topic.partitions.size(), 1U);
    state_.on_response(response, now_, kWallMs);
    return slices;
  }
  void leave_isr(int index) {
    partition(index).follow(replica_of({1, 2}, {2}, 3, index, 2));
    state_.add(key_of(index), "orders", LeaderEpoch(3));
  }
  static ListOffsetsResponse offset_is(int index, std::int64_t offset) {
    ListOffsetsResponse response;
    auto& topic = response.topics.emplace_back();
    topic.name = "orders";
    topic.partitions.push_back({.partition_index = index, .offset = offset});
    return response;
  }

  penstock::testing::SimDisk disk_;
  penstock::testing::WatchedDisk watched_{disk_};
  aio::SimScheduler scheduler_{1};
  aio::SimReactor reactor_{scheduler_};
  PartitionSet set_{reactor_};
  FetcherState state_{set_, {.self = kSelf, .wait_max_ms = 250, .backoff_max = seconds(1)}};
  base::MonoTime now_{};
  std::optional<FetchRequest> request_;
};

TEST_F(FetcherStateTest, WithoutDiskSpaceItDropsRecordsButLearnsTheHighWatermark) {
  ask();
  respond({records_for(0, 0, 2)});
  set_.disk_admission().on_no_space();
  ask();
  FetchResponse::PartitionData refused = records_for(0, 2, 2);
  refused.high_watermark = 2;
  respond({refused});
  EXPECT_EQ(partition(0).log_end_offset(), Offset(2));
  EXPECT_EQ(partition(0).high_watermark(), Offset(2));
  now_ += seconds(1);
  ASSERT_EQ(ask(), std::vector{0});
  EXPECT_EQ(request_->topics[0].partitions[0].partition_max_bytes, 1024);
  respond({});

  set_.disk_admission().set_space(0, INT64_MAX, 0);
  ASSERT_EQ(ask().size(), 2U);
  std::ranges::sort(request_->topics[0].partitions, {}, &FetchRequest::FetchPartition::partition);
  EXPECT_GT(request_->topics[0].partitions[0].partition_max_bytes, 1024);
  respond({refused});
  EXPECT_EQ(partition(0).log_end_offset(), Offset(4));
}

TEST_F(FetcherStateTest, QuietPartitionsReportADiskShortageAndItsEnd) {
  ask();
  respond({});
  ASSERT_TRUE(ask().empty());
  respond({});
  set_.disk_admission().on_no_space();
  ASSERT_EQ(ask(), (std::vector{0, 1}));
  EXPECT_EQ(DiskShortage(request_->topics[0].partitions[0].disk_shortage), DiskShortage::kDiskFull);
  respond({});
  set_.disk_admission().set_space(0, INT64_MAX, 0);
  ASSERT_EQ(ask(), (std::vector{0, 1}));
  EXPECT_EQ(DiskShortage(request_->topics[0].partitions[0].disk_shortage), DiskShortage::kNone);
}

TEST_F(FetcherStateTest, AWriteThatFailsWithEnospcIsRepeated) {
  disk_.set_capacity(0);
  for (int i = 0; i < 10; ++i, now_ += seconds(1)) {
    ask();
    respond({records_for(0, 0, 2)});
  }
  disk_.set_capacity(INT64_MAX);
  ask();
  respond({records_for(0, 0, 2)});
  EXPECT_EQ(partition(0).log_end_offset(), Offset(2));
}

TEST_F(FetcherStateTest, APartitionWhoseOffsetMovedToRemoteStorageWaitsForOneRestartAtATime) {
  ask();
  respond({answer_for(0, ErrorCode::kOffsetMovedToTieredStorage)});
  const std::vector<TieredRestart> restarts = state_.take_restarts();
  ASSERT_EQ(restarts.size(), 1U);
  EXPECT_EQ(restarts.front().key, key_of(0));
  follow(0, 4);
  EXPECT_EQ(ask(), std::vector{0});
  respond({answer_for(0, ErrorCode::kOffsetMovedToTieredStorage)});
  EXPECT_TRUE(state_.take_restarts().empty());
  state_.on_restart_ended(restarts.front(), {}, now_);
  now_ += seconds(2);
  EXPECT_TRUE(ask().empty());
  respond({});
  const std::vector<TieredRestart> later = state_.take_restarts();
  ASSERT_EQ(later.size(), 1U);
  EXPECT_EQ(later.front().leader_epoch, LeaderEpoch(4));
  state_.on_restart_ended(later.front(), base::fail(base::Errc::kUnavailable, "the bucket is down"), now_);
  now_ += seconds(2);
  EXPECT_EQ(ask(), std::vector{0});
}

TEST_F(FetcherStateTest, ARestartFromRemoteStorageEndsTheBackoffOfItsFailedAttempts) {
  const auto restart = [this](const base::Result<>& outcome) {
    now_ += seconds(2);
    ask();
    respond({answer_for(0, ErrorCode::kOffsetMovedToTieredStorage)});
    EXPECT_TRUE(ask().empty());
    respond({});
    state_.on_restart_ended(state_.take_restarts().at(0), outcome, now_);
  };
  for (int i = 0; i < 10; ++i) restart(base::fail(base::Errc::kUnavailable, "the bucket is down"));
  restart({});
  now_ += base::milliseconds(150);
  EXPECT_EQ(ask(), std::vector{0});
}

TEST_F(FetcherStateTest, TooManyOpenFilesHereAreNothingThatTheLeaderSentWrongly) {
  partition(0).log().set_config({.segment_bytes = 120});  // One batch in each.
  const auto take = [this](std::int64_t base) {
    now_ += seconds(2);
    ask();
    respond({records_for(0, base, 2)});
    return partition(0).log_end_offset();
  };
  EXPECT_EQ(take(0), Offset(2));
  watched_.watch([](std::string_view call, const std::string&) -> base::Result<> {
    if (call == "open") return base::fail(base::Errc::kLimitExceeded, "too many open files");
    return {};
  });
  for (int i = 0; i < 10; ++i) EXPECT_EQ(take(2), Offset(2));
  watched_.watch(nullptr);
  EXPECT_EQ(take(2), Offset(4));
}

TEST_F(FetcherStateTest, ALogThatRestsIsOpenedBesideTheReactorBeforeItTakesAnything) {
  storage::Log& log = partition(0).log();
  ask();
  respond({records_for(0, 0, 2)});
  ASSERT_TRUE(log.flush());
  ASSERT_TRUE(log.rest());
  ask();
  respond({records_for(0, 2, 2)});
  EXPECT_EQ(log.log_end_offset(), Offset(2));
  EXPECT_FALSE(log.is_resting());
  now_ += milliseconds(20);
  ask();
  respond({records_for(0, 2, 2)});
  EXPECT_EQ(log.log_end_offset(), Offset(4));
}

TEST_F(FetcherStateTest, AsksFromTheEndOfTheLogAndNamesOnlyWhatChanged) {
  EXPECT_EQ(ask(), (std::vector<int>{0, 1}));
  EXPECT_EQ(request_->replica_state.replica_id, kSelf.value());
  EXPECT_EQ(request_->replica_state.replica_epoch, kEpoch.value());
  EXPECT_EQ(request_->replica_id, -1) << "older versions only";
  EXPECT_EQ(request_->session_epoch, 0);
  EXPECT_EQ(request_->max_wait_ms, 1) << "only a fetch in a session can be interrupted";
  EXPECT_EQ(request_->topics[0].partitions[0].current_leader_epoch, 3);
  EXPECT_EQ(request_->topics[0].partitions[0].last_fetched_epoch, -1);
  respond({records_for(1, 0, 3)});
  EXPECT_EQ(partition(1).log_end_offset(), Offset(3));
  EXPECT_EQ(ask(), (std::vector<int>{1}));
  EXPECT_EQ(request_->session_id, 77);
  EXPECT_EQ(request_->session_epoch, 1);
  EXPECT_EQ(request_->topics[0].partitions[0].fetch_offset, 3);
  EXPECT_EQ(request_->topics[0].partitions[0].last_fetched_epoch, 3);
  respond({});
  EXPECT_TRUE(ask().empty());
  ASSERT_TRUE(request_) << "the session knows what to read";
  EXPECT_EQ(request_->session_epoch, 2);
}

TEST_F(FetcherStateTest, NewEpochsOfTheSameLeaderKeepRecordsInFlightButNotErrors) {
  ask();
  for (const int epoch : {4, 5}) {
    follow(0, epoch);
    follow(1, epoch);
  }
  respond({records_for(0, 0, 3), answer_for(1, ErrorCode::kFencedLeaderEpoch)});
  ASSERT_EQ(ask(), (std::vector<int>{0, 1}));
  const auto& next = request_->topics[0].partitions[0];
  EXPECT_EQ(next.fetch_offset, 3);
  EXPECT_EQ(next.last_fetched_epoch, 3);
  EXPECT_EQ(next.current_leader_epoch, 5);
}

TEST_F(FetcherStateTest, ANewEpochOfTheSameLeaderKeepsOffsetsInFlightButNotADivergence) {
  ask();
  respond({records_for(0, 0, 3), records_for(1, 0, 3)});
  ask();
  follow(0, 4);
  follow(1, 4);
  FetchResponse::PartitionData offsets = answer_for(0);
  offsets.high_watermark = 3;
  offsets.log_start_offset = 2;
  FetchResponse::PartitionData diverging = answer_for(1);
  diverging.diverging_epoch = {.epoch = 2, .end_offset = 0};
  respond({offsets, diverging});
  EXPECT_EQ(partition(0).log().high_watermark(), Offset(3));
  EXPECT_EQ(partition(0).log_start_offset(), Offset(2));
  EXPECT_EQ(partition(1).log_end_offset(), Offset(3));
}

TEST_F(FetcherStateTest, AnswersOfAnotherTimeAreDropped) {
  ask();
  state_.remove(key_of(0));
  follow(0, 4);  // Elected again meanwhile.
  respond({records_for(0, 0, 3), records_for(1, 0, 2)});
  EXPECT_EQ(partition(0).log_end_offset(), Offset(0));
  EXPECT_EQ(partition(1).log_end_offset(), Offset(2));
  EXPECT_EQ(ask(), (std::vector<int>{0, 1}));
  EXPECT_EQ(request_->topics[0].partitions[0].current_leader_epoch, 4);
  state_.remove(key_of(0));
  respond({records_for(0, 0, 3)});
  EXPECT_EQ(partition(0).log_end_offset(), Offset(0));
  ask();
  ASSERT_EQ(request_->forgotten_topics_data.size(), 1U);
  EXPECT_EQ(request_->forgotten_topics_data[0].partitions, (std::vector<std::int32_t>{0}));
}

TEST_F(FetcherStateTest, APartitionInTroubleWaitsLongerEachTimeAndDoesNotHoldUpOthers) {
  base::Duration wait = milliseconds(20);
  for (int i = 0; i < 10; ++i) {
    ask();
    respond({answer_for(0, ErrorCode::kUnknownLeaderEpoch)});
    EXPECT_LE(state_.due(now_), now_) << "the other is ready";
    ask();
    EXPECT_EQ(request_->forgotten_topics_data.size(), 1U);
    respond({});
    now_ += wait - milliseconds(1);
    EXPECT_TRUE(ask().empty());
    respond({});
    now_ += milliseconds(1);
    EXPECT_EQ(ask(), (std::vector<int>{0})) << "round " << i;
    respond({});
    wait = std::min<base::Duration>(wait * 2, seconds(1));
  }
  ask();
  respond({records_for(0, 0, 1)});
  ask();
  respond({answer_for(0, ErrorCode::kNotLeaderOrFollower)});
  ask();
  respond({});
  now_ += milliseconds(20);
  EXPECT_EQ(ask(), (std::vector<int>{0})) << "a success ends it";
}

TEST_F(FetcherStateTest, AnUnreachableLeaderIsAskedLessOftenAndThenForEverything) {
  ask();
  respond({});
  ask();
  state_.on_no_response(now_, true);
  EXPECT_TRUE(ask().empty());
  EXPECT_EQ(state_.due(now_), now_ + milliseconds(20));
  now_ += milliseconds(20);
  EXPECT_EQ(ask(), (std::vector<int>{0, 1}));
  EXPECT_EQ(request_->session_id, 77) << "so that the leader closes it";
  EXPECT_EQ(request_->session_epoch, 0);
  state_.on_no_response(now_, true);
  EXPECT_EQ(state_.due(now_), now_ + milliseconds(40));
  now_ += seconds(1);
  ask();
  state_.on_no_response(now_, false);
  EXPECT_EQ(ask(), (std::vector<int>{0, 1})) << "broken off by ourselves: at once";
}

TEST_F(FetcherStateTest, ATruncatedReplicaFetchesOnceThatIsSaved) {
  const aio::Completion<bool> saved;
  set_.set_offsets_saver([&saved]() -> aio::Task<bool> { co_return co_await saved.wait(); });
  for (const int base : {0, 2}) {
    ask();
    respond({records_for(0, base, 2)});
  }
  ASSERT_TRUE(partition(0).log().flush());
  ask();
  FetchResponse::PartitionData parts = answer_for(0);
  parts.diverging_epoch.epoch = 3;
  parts.diverging_epoch.end_offset = 2;
  respond({parts});
  EXPECT_EQ(partition(0).log_end_offset(), Offset(2));
  ask();
  ASSERT_EQ(request_->forgotten_topics_data.size(), 1U);
  EXPECT_EQ(request_->forgotten_topics_data[0].partitions, (std::vector<std::int32_t>{0}));
  respond({});
  saved.set(true);
  EXPECT_EQ(ask(), (std::vector<int>{0}));
}

TEST_F(FetcherStateTest, ARequestThatLeavesOutABackedOffPartitionReturnsWhenThatIsDue) {
  ask();
  respond({answer_for(0, ErrorCode::kUnknownLeaderEpoch)});
  now_ += milliseconds(5);
  ask();
  EXPECT_EQ(request_->max_wait_ms, 15);
  respond({});
  now_ += milliseconds(15);
  EXPECT_EQ(ask(), (std::vector<int>{0}));
  EXPECT_EQ(request_->max_wait_ms, 250);
}

TEST_F(FetcherStateTest, ARequestThatLeavesOutAFlushingPartitionReturnsSoon) {
  partition(0).log().set_config({.flush_messages = 1});
  ask();
  FetchResponse response;
  response.session_id = 77;
  response.responses.push_back({.topic_id = key_of(0).topic_id, .partitions = {records_for(0, 0, 2)}});
  state_.on_response(response, now_, kWallMs);
  ASSERT_TRUE(partition(0).is_flush_awaited());
  response.responses.clear();
  // The flush does not end, because the scheduler does not run.
  for (const auto& [passed_ms, wait_ms] : {std::pair(0, 1), std::pair(40, 10), std::pair(60'000, 250)}) {
    now_ += milliseconds(passed_ms);
    EXPECT_TRUE(ask().empty());
    EXPECT_EQ(request_->max_wait_ms, wait_ms);
    state_.on_response(response, now_, kWallMs);
  }
  scheduler_.run_for(seconds(1));
  EXPECT_EQ(ask(), (std::vector<int>{0}));
  EXPECT_EQ(request_->max_wait_ms, 250);
}

TEST_F(FetcherStateTest, APartitionIsNotExaminedDuringItsBackoff) {
  ask();
  respond({answer_for(0, ErrorCode::kUnknownTopicId)});
  ask();
  respond({});
  const std::uint64_t examined = base::work_done.records;
  ask();
  EXPECT_EQ(base::work_done.records, examined);
}

TEST_F(FetcherStateTest, ALargeSessionGrowsInStepsThatDoNotWait) {
  for (int index = 2; index < 1010; ++index) host(index);
  EXPECT_EQ(ask().size(), FetcherState::kAdditionsMax);
  respond({});
  EXPECT_EQ(ask().size(), 10U);
  EXPECT_EQ(request_->max_wait_ms, 250);
}

TEST_F(FetcherStateTest, AnEmptyTieredReplicaCopiesTheLocalLogIfItCannotSkipTheUploadedRecords) {
  set_.set_skips_uploaded_records(true);
  storage::LogConfig tiered;
  tiered.is_tiered = true;
  host(2, tiered);
  leave_isr(2);
  const auto wait = [&](base::Duration time) {
    scheduler_.run_for(time);
    now_ = reactor_.now();
  };
  for (int attempt = 0; attempt < 2; ++attempt) {
    wait(seconds(10));
    ask();
    respond({records_for(2, 0, 2)});
    EXPECT_EQ(partition(2).log_end_offset(), Offset(0));
    const std::vector<TieredRestart> restarts = state_.take_restarts();
    ASSERT_EQ(restarts.size(), 1U);
    EXPECT_TRUE(restarts[0].skips_uploaded_records);
    wait(seconds(121));
    state_.on_restart_ended(restarts[0], base::fail(base::Errc::kUnavailable, "the bucket hangs"), now_);
  }
  wait(seconds(10));
  ask();
  respond({records_for(2, 0, 2)});
  EXPECT_EQ(partition(2).log_end_offset(), Offset(2));

  wait(seconds(61));
  host(3, tiered);
  leave_isr(3);
  ask();
  respond({records_for(3, 0, 2)});
  EXPECT_EQ(state_.take_restarts().size(), 1U) << "a later replica tries again";
}

TEST_F(FetcherStateTest, AnEmptyTieredReplicaThatHasCaughtUpAppendsItsFirstRecords) {
  set_.set_skips_uploaded_records(true);
  storage::LogConfig tiered;
  tiered.is_tiered = true;
  host(2, tiered);
  leave_isr(2);
  ask();
  FetchResponse::PartitionData empty = answer_for(2);
  empty.high_watermark = 0;
  respond({empty});
  ask();
  respond({records_for(2, 0, 2)});
  EXPECT_EQ(partition(2).log_end_offset(), Offset(2));
}

TEST_F(FetcherStateTest, AFetchWaitsIfTheLeaderGrantsNoSession) {
  ask();
  state_.on_response({}, now_, kWallMs);
  EXPECT_EQ(ask(), (std::vector<int>{0, 1}));
  EXPECT_EQ(request_->max_wait_ms, 250);
}

TEST_F(FetcherStateTest, AQuietPartitionIsExaminedOnlyAfterItReportsAChange) {
  ask();
  FetchResponse::PartitionData committed = records_for(0, 0, 4);
  committed.high_watermark = 4;
  respond({committed, answer_for(1)});
  ask();
  respond({});
  // This change bypasses the partition, so only polling could find it.
  ASSERT_TRUE(
      partition(0).log().increment_log_start_offset(Offset(1), storage::DeletionReason::kDeleteRecords));
  now_ += seconds(60);
  EXPECT_TRUE(ask().empty());
  respond({});
  ASSERT_TRUE(partition(0).expire_remote_offsets(Offset(2), storage::DeletionReason::kDeleteRecords));
  ASSERT_EQ(ask(), (std::vector<int>{0}));
  EXPECT_EQ(request_->topics[0].partitions[0].log_start_offset, 2);
}

TEST_F(FetcherStateTest, AQuietPartitionReportsATruncationAConfigAndAFailure) {
  ask();
  respond({records_for(0, 0, 2), answer_for(1)});
  ask();
  respond({});
  ASSERT_TRUE(partition(0).run_as_follower(&Follower::truncate_to_agreement,
                                           {.epoch = LeaderEpoch(3), .end_offset = Offset(0)}));
  set_.start_background_work(partition(0));
  scheduler_.run_for(seconds(1));
  ASSERT_EQ(ask(), std::vector{0});
  EXPECT_EQ(request_->topics[0].partitions[0].fetch_offset, 0);
  respond({});
  EXPECT_TRUE(state_.release_reclassified(now_).empty());

  PartitionConfig config;
  config.read_only_owner = "restore/nightly";
  partition(1).set_config(config);
  partition(0).fail(base::Error(base::Errc::kIo, "the disk has failed"));
  ask();
  ASSERT_EQ(request_->forgotten_topics_data.size(), 1U);
  EXPECT_EQ(request_->forgotten_topics_data[0].partitions, std::vector{0});
  respond({});
  EXPECT_TRUE(state_.release_reclassified(now_).contains(key_of(1)));
}

TEST_F(FetcherStateTest, RemovalsAreKeptForTheNextRequestThatIsSent) {
  ask();
  respond({answer_for(0), answer_for(1)});
  state_.remove(key_of(0));
  state_.remove(key_of(1));
  ask();
  ASSERT_FALSE(request_);
  follow(1, 4);
  EXPECT_EQ(ask(), (std::vector<int>{1}));
  ASSERT_EQ(request_->forgotten_topics_data.size(), 1U);
  EXPECT_EQ(request_->forgotten_topics_data[0].partitions, (std::vector<std::int32_t>{0}));
}

TEST_F(FetcherStateTest, SlicesAreAppendedOneAtATime) {
  ask();
  Offset end(0);
  for (const ResponseSlice& slice : respond_in_slices()) {
    state_.on_slice(slice, now_, kWallMs);
    end = end + 2;
    EXPECT_EQ(partition(0).log_end_offset(), end);
  }
}

TEST_F(FetcherStateTest, ARejectedSliceLeavesNoGap) {
  ask();
  for (const ResponseSlice& slice : respond_in_slices(9)) state_.on_slice(slice, now_, kWallMs);
  EXPECT_EQ(partition(0).log_end_offset(), Offset(2));
}

TEST_F(FetcherStateTest, ALeaderChangeDiscardsTheRemainingSlices) {
  ask();
  for (const ResponseSlice& slice : respond_in_slices()) {
    state_.on_slice(slice, now_, kWallMs);
    state_.remove(key_of(0));
    follow(0, 4);
  }
  EXPECT_EQ(partition(0).log_end_offset(), Offset(2));
}

TEST_F(FetcherStateTest, AReplicaOutsideTheIsrMovesToTheBulkFetcherWithItsState) {
  ask();
  respond({answer_for(0, ErrorCode::kNotLeaderOrFollower)});
  EXPECT_TRUE(state_.release_reclassified(now_).empty());
  leave_isr(0);
  FetcherState bulk(set_, {.self = kSelf, .fetch_class = FetchClass::kBulk});
  bulk.adopt(state_.release_reclassified(now_));
  EXPECT_EQ(bulk.due(now_), now_ + milliseconds(20));
  EXPECT_EQ(state_.size(), 1U);
  ask();
  EXPECT_EQ(request_->forgotten_topics_data.size(), 1U);
}

TEST_F(FetcherStateTest, AReplicaThatHasCaughtUpGetsTimeToJoinTheIsr) {
  leave_isr(0);
  ask();
  respond({records_for(0, 0, 2)});
  FetchResponse::PartitionData behind = records_for(0, 2, 2);
  behind.high_watermark = 100;
  ask();
  respond({behind});
  EXPECT_TRUE(state_.release_reclassified(now_).empty());
  now_ += seconds(6);
  ask();
  respond({});
  EXPECT_EQ(state_.release_reclassified(now_).size(), 1U);
}

TEST_F(FetcherStateTest, WithoutASessionThePartitionThatWasServedIsNamedLast) {
  ask();
  for (const ResponseSlice& slice : respond_in_slices()) state_.on_slice(slice, now_, kWallMs);
  EXPECT_EQ(ask(), (std::vector{1, 0}));
}

TEST_F(FetcherStateTest, ARestartFromRemoteStorageEndsBeforeItsPartitionMoves) {
  ask();
  respond({answer_for(0, ErrorCode::kOffsetMovedToTieredStorage)});
  const std::vector<TieredRestart> restarts = state_.take_restarts();
  leave_isr(0);
  EXPECT_TRUE(state_.release_reclassified(now_).empty());
  state_.on_restart_ended(restarts.at(0), {}, now_);
  EXPECT_EQ(state_.release_reclassified(now_).size(), 1U);
}

TEST_F(FetcherStateTest, ATopicThatBecomesReadOnlyMovesToTheBulkFetcher) {
  EXPECT_TRUE(state_.release_reclassified(now_).empty());
  PartitionConfig config;
  config.read_only_owner = "restore/nightly";
  partition(1).set_config(config);
  ask();
  respond({});
  EXPECT_TRUE(state_.release_reclassified(now_).contains(key_of(1)));
}

TEST_F(FetcherStateTest, ALostSessionIsOpenedAgain) {
  ask();
  respond({});
  ask();
  respond({}, ErrorCode::kFetchSessionIdNotFound);
  EXPECT_EQ(ask(), (std::vector<int>{0, 1}));
  EXPECT_EQ(request_->session_id, 0);
  respond({}, ErrorCode::kInvalidFetchSessionEpoch);
  EXPECT_FALSE(state_.make_request(kEpoch, now_, kWallMs)) << "not in a circle";
}

TEST_F(FetcherStateTest, DamageIsRefusedAFewTimesThenTheReplicaStops) {
  for (int i = 0; i < 5; ++i) {
    now_ += seconds(2);
    ask();
    FetchResponse::PartitionData damaged = records_for(0, 0, 2);
    base::Bytes bytes(damaged.records->bytes.begin(), damaged.records->bytes.end());
    bytes.back() ^= 1;
    damaged.records = kafka::RecordsRef::shared(std::move(bytes));
    respond({damaged});
  }
  EXPECT_EQ(partition(0).log_end_offset(), Offset(0));
  state_.remove(key_of(1));
  now_ += seconds(60);
  EXPECT_EQ(state_.due(now_), base::MonoTime::max());
  follow(0, 4);
  EXPECT_EQ(ask(), (std::vector<int>{0})) << "another leader may have it whole";
}

TEST_F(FetcherStateTest, DivergenceTruncatesAndTheNextFetchGoesOnFromThere) {
  ask();
  respond({records_for(0, 0, 4, 1)});
  ask();
  respond({records_for(0, 4, 4, 2)});
  ask();
  FetchResponse::PartitionData diverging = answer_for(0);
  diverging.diverging_epoch = {.epoch = 1, .end_offset = 3};
  respond({diverging});
  EXPECT_EQ(partition(0).log_end_offset(), Offset(3));
  EXPECT_EQ(ask(), (std::vector<int>{0}));
  EXPECT_EQ(request_->topics[0].partitions[0].last_fetched_epoch, 1);
  diverging.diverging_epoch = {.epoch = 1, .end_offset = 9};
  respond({diverging});
  EXPECT_EQ(partition(0).log_end_offset(), Offset(3));
  EXPECT_TRUE(ask().empty()) << "a leader that is never content is not asked in a circle";
}

TEST_F(FetcherStateTest, OutOfRangeAsksWhereTheLeadersLogIs) {
  ask();
  respond({answer_for(0, ErrorCode::kOffsetOutOfRange)});
  ASSERT_TRUE(state_.has_lookups());
  const auto lookup = state_.make_lookup(kLatestTimestamp);
  EXPECT_EQ(lookup.replica_id, kSelf.value());
  ASSERT_EQ(lookup.topics.size(), 1U);
  EXPECT_EQ(lookup.topics[0].partitions[0].current_leader_epoch, 3);
  state_.on_lookups(std::nullopt, std::nullopt, now_);
  EXPECT_FALSE(state_.has_lookups());
  now_ += milliseconds(20);
  ask();
  respond({answer_for(0, ErrorCode::kOffsetOutOfRange)});
  state_.on_lookups(offset_is(0, 40), offset_is(0, 90), now_);
  EXPECT_EQ(partition(0).log_end_offset(), Offset(40));
  now_ += milliseconds(40);
  EXPECT_EQ(ask(), (std::vector<int>{0}));
  EXPECT_EQ(request_->topics[0].partitions[0].fetch_offset, 40);
  EXPECT_EQ(request_->topics[0].partitions[0].log_start_offset, 40);
}

TEST_F(FetcherStateTest, AThrottledPartitionDoesNotShrinkTheResponseForOthers) {
  ReplicationQuotas quotas;
  quotas.follower.set_rate(1000);
  set_.set_quotas(&quotas);
  PartitionConfig config;
  config.follower_throttled.is_all = true;
  partition(1).set_config(config);
  follow(0, 4);
  leave_isr(1);
  EXPECT_EQ(ask().size(), 2U);
  EXPECT_GT(request_->max_bytes, 1000);
  for (const auto& wanted : request_->topics.front().partitions)
    EXPECT_EQ(wanted.partition_max_bytes == 250, wanted.partition == 1);
  set_.set_quotas(nullptr);
}

TEST_F(FetcherStateTest, OnlyAReplicaOutsideTheIsrWaitsForTheThrottle) {
  ReplicationQuotas quotas;
  quotas.follower.set_rate(1000);
  quotas.follower.spend(ReplicationThrottle::Traffic::kCatchUp, 10'000, now_);
  set_.set_quotas(&quotas);
  PartitionConfig config;
  config.follower_throttled.is_all = true;
  for (const int index : {0, 1}) partition(index).set_config(config);
  follow(0, 4);
  leave_isr(1);
  EXPECT_EQ(ask(), std::vector{0});
  respond({});
  now_ += seconds(10);
  EXPECT_EQ(ask(), std::vector{1});
  set_.set_quotas(nullptr);
}

TEST_F(FetcherStateTest, AnOverloadOfRestingLogsIsWokenWhileAnOpenLogReplicates) {
  constexpr int kWakeWorkers = 4;
  int end = 2;
  for (const int factor : {2, 10}) {
    const int first = std::exchange(end, end + factor * kWakeWorkers);
    const auto replicate = [&](std::int64_t offset) {
      const std::int64_t open_end = partition(0).log_end_offset().value();
      std::vector<FetchResponse::PartitionData> data;
      for (int i = first; i < end; ++i) data.push_back(records_for(i, offset, 2));
      data.push_back(records_for(0, open_end, 2));
      ask();
      respond(std::move(data));
      EXPECT_EQ(partition(0).log_end_offset(), Offset(open_end + 2));
    };
    for (int i = first; i < end; ++i) host(i);
    replicate(0);
    for (int i = first; i < end; ++i) ASSERT_TRUE(partition(i).log().flush() && partition(i).log().rest());
    replicate(2);
    EXPECT_EQ(partition(first).log_end_offset(), Offset(2));
    scheduler_.run_for(factor * aio::SimScheduler::Options{}.blocking_max);
    now_ += milliseconds(20);
    replicate(2);
    for (int i = first; i < end; ++i) EXPECT_EQ(partition(i).log_end_offset(), Offset(4));
  }
}

TEST_F(FetcherStateTest, AnOverloadOfRefetchesTakesTurnsWhileOtherPartitionsReplicate) {
  constexpr int kSlots = 4;
  storage::LogConfig compacted;
  compacted.is_compacted = true;
  compacted.compaction.delete_retention_ms = 0;
  int end = 2;
  for (const int factor : {2, 10}) {
    const int first = std::exchange(end, end + factor * kSlots);
    const auto replicate = [&](int from, int count, std::int64_t offset) {
      const std::int64_t other_end = partition(0).log_end_offset().value();
      std::vector<FetchResponse::PartitionData> data = {records_for(0, other_end, 2)};
      for (int i = from; i < from + count; ++i)
        data.emplace_back(records_for(i, offset, 2)).high_watermark = offset + 2;
      ask();
      respond(std::move(data));
      scheduler_.run_for(milliseconds(100));
      EXPECT_EQ(partition(0).log_end_offset(), Offset(other_end + 2));
    };
    for (int i = first; i < end; ++i) host(i, compacted);
    replicate(first, end - first, 0);
    now_ += std::chrono::hours(1);
    replicate(first, end - first, 10);  // The gap makes each of them need a refetch.
    for (int next = first; next < end; next += kSlots) {
      const auto started = state_.update_refetches(now_);
      ASSERT_EQ(std::ssize(started), kSlots);
      EXPECT_TRUE(state_.update_refetches(now_).empty());
      for (const auto& refetch : started) {
        refetch->set_epoch_start(Offset(0));
        aio::start_detached(
            LogRefetch::run(refetch, {.has_disk_space = [] { return true; }, .on_change = [] {}}));
      }
      scheduler_.run_for(milliseconds(100));
      replicate(next, kSlots, 10);
    }
    EXPECT_TRUE(state_.update_refetches(now_).empty());
    EXPECT_FALSE(state_.has_refetches());
    for (int i = first; i < end; ++i) EXPECT_EQ(partition(i).log_end_offset(), Offset(12));
  }
}

}  // namespace
}  // namespace penstock::replication::fetcher_state_test
