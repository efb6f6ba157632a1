// A follower of a compacted partition returns after its leader has removed tombstones and transaction
// markers.
#include "broker/replication/log_refetch.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "base/log.h"
#include "broker/replication/fetcher_state.h"
#include "broker/replication/partition_set.h"
#include "broker/storage/cleaner/cleaning_run.h"
#include "fixture.h"
#include "tests/support/watched_disk.h"
#include "tests/unit/broker/storage/batches.h"
#include "tests/unit/broker/storage/cleaner/history.h"

namespace penstock::replication::log_refetch_test {
namespace {

using kafka::LeaderEpoch;
using kafka::Offset;
using std::chrono::hours;
using storage::View;
using namespace testing;

constexpr std::int64_t kFetchBytes = 200;
constexpr int kFillerKeys = 8;

// Returns what a read_committed consumer learns from all segments of the log.
View committed_state(storage::Log& log) {
  log.set_high_watermark(log.log_end_offset());
  log.drop_tail_cache();
  std::vector<storage::AbortedEntry> aborted;
  const auto found = log.view().aborted_transactions(log.log_start_offset(), log.log_end_offset());
  for (const auto& each : found.value())
    aborted.push_back({.producer_id = each.producer_id, .first_offset = each.first_offset});
  View state;
  storage::read_committed(storage::read_all(log, log.log_start_offset()), aborted,
                          [&](const kafka::Record& record) {
                            if (record.offset >= log.last_stable_offset()) return;
                            const std::string key(base::as_text(record.key.value_or(base::ByteSpan())));
                            state.erase(key);
                            if (record.value) state[key] = base::as_text(*record.value);
                          });
  return state;
}

// A leader's log and a follower that fetches from it.
class Replicas {
 public:
  explicit Replicas(std::int64_t delete_retention_ms = 86'400'000) {
    base::set_log_level(base::LogLevel::kError);
    options_.config.segment_bytes = 400;
    options_.config.is_deleted = false;
    options_.config.is_compacted = true;
    options_.config.compaction = {.dirty_ratio_min = 0, .delete_retention_ms = delete_retention_ms};
    options_.directory = kDataDirectory + "/orders-0";
    options_.tail_cache_bytes_max = 0;
    options_.disk = &leader_disk_;
    leader_ = storage::Log::open(options_).value();
    options_.disk = &watched_;
    start_follower();
  }
  ~Replicas() { stop_follower(); }
  Replicas(const Replicas&) = delete;
  Replicas& operator=(const Replicas&) = delete;
  Replicas(Replicas&&) = delete;
  Replicas& operator=(Replicas&&) = delete;

  storage::Log& leader() { return *leader_; }
  Partition& follower() { return *set_->find(key_of(0)); }
  penstock::testing::SimDisk& disk() { return disk_; }
  penstock::testing::WatchedDisk& watched() { return watched_; }
  int refetches() const { return refetches_; }
  void set_disk_space(bool has_space) { has_disk_space_ = has_space; }
  void wait(base::Duration time) { scheduler_.run_for(time); }

  // A producer id makes the record transactional.
  void put(const std::string& key, std::optional<std::string> value, std::int64_t producer = -1) {
    kafka::RecordBatchOptions options;
    if (producer >= 0) {
      options.producer_id = kafka::ProducerId(producer);
      options.producer_epoch = kafka::ProducerEpoch(0);
      options.base_sequence = sequences_[producer]++;
      options.is_transactional = true;
    }
    kafka::RecordBatchBuilder builder(options);
    builder.append(reactor_.wall_ms(), base::as_bytes(key),
                   value ? std::optional(base::as_bytes(*value)) : std::nullopt);
    append(builder.build().value());
  }
  void end_transaction(std::int64_t producer, bool is_commit) {
    append(storage::marker(producer, 0, is_commit, 0, reactor_.wall_ms()));
  }
  // As from a mirror, the record follows a gap, and is not committed until the follower has it.
  void put_after_gap(const std::string& key) {
    kafka::RecordBatchBuilder builder({.base_offset = leader_->log_end_offset() + 5, .leader_epoch = epoch_});
    builder.append(reactor_.wall_ms(), base::as_bytes(key), base::as_bytes(key));
    ASSERT_TRUE(leader_->append_as_follower(builder.build().value(), reactor_.wall_ms()));
  }
  void overwrite_fillers() {
    for (int i = 0; i < kFillerKeys; ++i)
      put("filler" + std::to_string(i), std::to_string(leader_->log_end_offset().value()));
  }

  void clean_leader() {
    overwrite_fillers();
    ASSERT_TRUE(leader_->roll(reactor_.wall_ms()));
    leader_->expire_producers(reactor_.wall_ms());
    const storage::LogView view = leader_->view();
    const storage::LogConfig& config = leader_->config();
    const auto facts = storage::read_facts(view, leader_->cleaned_until(), config.compaction).value();
    storage::CleaningRun run(view, storage::plan_cleaning(facts, config.compaction, reactor_.wall_ms()),
                             {.config = config,
                              .producers = leader_->last_of_producers(),
                              .now_ms = reactor_.wall_ms(),
                              .hash_key = {}});
    while (!run.is_done()) {
      const auto step = run.advance(1 << 20).value();
      if (step)
        ASSERT_TRUE(
            leader_->replace(step->old, step->by, storage::DeletionReason::kCompaction).value().run());
    }
    leader_->set_cleaned_until(run.cleaned_until());
  }
  // Days pass, in which the leader removes all tombstones and markers that it has.
  void expire_deletions() {
    for (int i = 0; i < 4; ++i) {
      clean_leader();
      wait(hours(25));
    }
  }
  // The follower gets a key and two open transactions. It misses the key's tombstone and both markers.
  void fall_behind() {
    put("deleted", "old");
    put("kept", "old");
    overwrite_fillers();
    put("aborted", "dirty", 7);
    put("kept", "dirty", 8);
    ASSERT_TRUE(catch_up());
    ASSERT_TRUE(follower().log().flush());
    options_.recovery_point = options_.high_watermark = follower().log_end_offset();
    put("deleted", std::nullopt);
    end_transaction(7, false);
    end_transaction(8, false);
    elect_leader();
    expire_deletions();
    put("committed", "new", 7);
    end_transaction(7, true);
    put("aborted-later", "dirty", 9);
    end_transaction(9, false);
  }
  void elect_leader() {
    epoch_ = LeaderEpoch(epoch_.value() + 1);
    leader_->assign_epoch_start(epoch_);
    follow();
  }

  // Exchanges one fetch and returns the offset that it named, if there was one.
  std::optional<Offset> fetch(base::Duration response_delay = {}) {
    for (auto& refetch : state_->update_refetches(reactor_.now())) {
      ++refetches_;
      LogRefetch::Hooks hooks{.has_disk_space = [this] { return has_disk_space_; }, .on_change = [] {}};
      aio::spawn(*gate_, "refetch", LogRefetch::run(std::move(refetch), std::move(hooks)));
    }
    std::optional<Offset> from;
    if (const auto request = state_->make_request(epoch_of(1), reactor_.now(), reactor_.wall_ms())) {
      from = Offset(request->topics.at(0).partitions.at(0).fetch_offset);
      const kafka::FetchResponse response =
          response_for(*from, LeaderEpoch(request->topics.at(0).partitions.at(0).last_fetched_epoch));
      wait(response_delay);
      state_->on_response(response, reactor_.now(), reactor_.wall_ms());
    }
    wait(base::milliseconds(50));
    return from;
  }
  // Returns true once the follower fetches at the leader's log end, which puts it into the ISR.
  bool catch_up() {
    for (int i = 0; i < 100; ++i) {
      if (fetch() != leader_->log_end_offset()) continue;
      EXPECT_EQ(follower().log_end_offset(), leader_->log_end_offset());
      return true;
    }
    return false;
  }

  void start_follower() {
    set_ = std::make_unique<PartitionSet>(reactor_);
    gate_ = std::make_unique<aio::Gate>();
    state_ = std::make_unique<FetcherState>(*set_, FetcherOptions{.self = kSelf});
    set_->add(std::make_unique<Partition>(key_of(0), "orders-0", kSelf, storage::Log::open(options_).value(),
                                          PartitionConfig{}));
    follow();
  }
  void stop_follower() {
    state_->cancel_refetches();
    Running<bool> closing(reactor_, finish(close()));
    wait(base::seconds(1));
    EXPECT_TRUE(closing.is_done());
    state_.reset();
    set_.reset();
  }
  void restart_follower() {
    stop_follower();
    start_follower();
  }
  bool has_unfinished_files() const {
    return std::ranges::any_of(disk_.files(), [](const std::string& name) {
      return name.ends_with(".cleaned") || name.ends_with(".swap") || name.ends_with(".log.deleted");
    });
  }

 private:
  aio::Task<> close() {
    co_await gate_->close();
    co_await set_->stop();
  }
  void follow() {
    follower().follow(replica_of({1, 2}, {2}, epoch_.value(), 0, 2));
    state_->add(key_of(0), "orders", epoch_);
  }
  void append(base::Bytes batch) {
    const storage::AppendInfo appended = storage::append(
        *leader_, std::move(batch),
        {.epoch = epoch_, .now_ms = reactor_.wall_ms(), .origin = storage::AppendOrigin::kCoordinator});
    ASSERT_EQ(appended.error, kafka::ErrorCode::kNone) << appended.message;
    leader_->set_high_watermark(leader_->log_end_offset());
  }
  kafka::FetchResponse response_for(Offset from, LeaderEpoch last_epoch) {
    kafka::FetchResponse response;
    auto& topic = response.responses.emplace_back();
    topic.topic_id = key_of(0).topic_id;
    auto& data = topic.partitions.emplace_back();
    data.high_watermark = leader_->high_watermark().value();
    data.log_start_offset = leader_->log_start_offset().value();
    const storage::EpochEndOffset agreed = leader_->end_offset_for_epoch(last_epoch);
    if (last_epoch != kafka::kNoLeaderEpoch && agreed.end_offset < from) {
      data.diverging_epoch = {.epoch = agreed.epoch.value(), .end_offset = agreed.end_offset.value()};
      return response;
    }
    data.records =
        leader_->read({.from = from, .bytes_max = kFetchBytes, .is_memory_required = true}).value().records;
    return response;
  }

  penstock::testing::SimDisk leader_disk_;
  penstock::testing::SimDisk disk_;
  penstock::testing::WatchedDisk watched_{disk_};
  aio::SimScheduler scheduler_{1};
  aio::SimReactor reactor_{scheduler_};
  storage::LogOptions options_;
  std::unique_ptr<storage::Log> leader_;
  std::unique_ptr<PartitionSet> set_;
  std::unique_ptr<aio::Gate> gate_;
  std::unique_ptr<FetcherState> state_;
  LeaderEpoch epoch_{1};
  std::map<std::int64_t, std::int32_t> sequences_;
  bool has_disk_space_ = true;
  int refetches_ = 0;
};

void expect_same_state(Replicas& replicas) {
  storage::Log& log = replicas.follower().log();
  EXPECT_EQ(committed_state(log), committed_state(replicas.leader()));
  EXPECT_EQ(log.last_stable_offset(), replicas.leader().log_end_offset());
  EXPECT_EQ(log.latest_epoch(), replicas.leader().epoch_at(log.log_end_offset() - 1));
}

TEST(LogRefetch, DeletedKeysAndAbortedRecordsDoNotReturnAndNoTransactionHangs) {
  Replicas replicas;
  replicas.fall_behind();
  const std::uint64_t history = replicas.follower().log().committed_generation();
  ASSERT_TRUE(replicas.catch_up());
  expect_same_state(replicas);
  const View state = committed_state(replicas.follower().log());
  EXPECT_EQ(state.size(), kFillerKeys + 2U);
  EXPECT_EQ(state.at("kept"), "old");
  EXPECT_EQ(replicas.refetches(), 1);
  EXPECT_NE(replicas.follower().log().committed_generation(), history) << "a standby coordinator must reload";
  EXPECT_FALSE(replicas.has_unfinished_files());

  replicas.restart_follower();
  replicas.overwrite_fillers();
  ASSERT_TRUE(replicas.catch_up());
  expect_same_state(replicas);
  EXPECT_EQ(replicas.refetches(), 1);
}

TEST(LogRefetch, TheNewLogHasTheHighWatermarkWithoutAnotherResponse) {
  Replicas replicas;
  replicas.fall_behind();
  const Offset end = replicas.leader().log_end_offset();
  for (int i = 0; i < 100 && replicas.follower().log_end_offset() < end; ++i) {
    replicas.fetch();
    replicas.wait(base::seconds(1));
  }
  EXPECT_EQ(replicas.follower().high_watermark(), end);
}

TEST(LogRefetch, AShortAbsenceNeedsNoRefetch) {
  for (const bool is_restarted : {false, true}) {
    Replicas replicas;
    replicas.put("deleted", "old");
    ASSERT_TRUE(replicas.catch_up());
    if (is_restarted) replicas.restart_follower();
    replicas.put("deleted", std::nullopt);
    for (int i = 0; i < 3; ++i) replicas.clean_leader();
    replicas.wait(hours(2));
    ASSERT_TRUE(replicas.catch_up());
    expect_same_state(replicas);
    EXPECT_EQ(replicas.refetches(), 0);
  }
}

TEST(LogRefetch, ALongAbsenceNeedsNoRefetchIfTheLeaderHasNotCompactedWhatWasMissed) {
  Replicas replicas;
  replicas.overwrite_fillers();
  ASSERT_TRUE(replicas.catch_up());
  replicas.overwrite_fillers();
  replicas.wait(hours(1000));
  ASSERT_TRUE(replicas.catch_up());
  EXPECT_EQ(replicas.refetches(), 0);
}

TEST(LogRefetch, AResponseThatIsReadLateIsNoEvidenceOfBeingCurrent) {
  Replicas replicas;
  replicas.put("deleted", "old");
  ASSERT_TRUE(replicas.catch_up());
  replicas.fetch(hours(100));
  replicas.clean_leader();
  replicas.clean_leader();
  ASSERT_TRUE(replicas.catch_up());
  EXPECT_EQ(replicas.refetches(), 1);
}

TEST(LogRefetch, AGapInALogThatIsNotCompactedReplacesNothing) {
  Replicas replicas;
  replicas.fall_behind();
  replicas.follower().log().set_config({});
  ASSERT_TRUE(replicas.catch_up());
  EXPECT_EQ(replicas.refetches(), 0);
}

TEST(LogRefetch, AnElectionDuringTheRefetchFindsTheOldLogWhole) {
  for (int fetches = 2; fetches <= 6; ++fetches) {
    Replicas replicas;
    replicas.fall_behind();
    const base::Bytes before = storage::read_all(replicas.follower().log(), Offset{0});
    for (int i = 0; i < fetches; ++i) replicas.fetch();
    ASSERT_EQ(replicas.refetches(), 1);
    replicas.follower().become_leader(replica_of({1, 2}, {1}, 9), {});
    replicas.fetch();
    replicas.follower().log().drop_tail_cache();
    EXPECT_EQ(storage::read_all(replicas.follower().log(), Offset{0}), before);
    EXPECT_FALSE(replicas.has_unfinished_files());
  }
}

TEST(LogRefetch, ANewLeaderEpochRestartsTheCopy) {
  Replicas replicas;
  replicas.fall_behind();
  for (int i = 0; i < 4; ++i) replicas.fetch();
  replicas.elect_leader();
  ASSERT_TRUE(replicas.catch_up());
  expect_same_state(replicas);
  EXPECT_EQ(replicas.refetches(), 2);
}

// Below min.insync.replicas the high watermark cannot advance until this follower is in sync.
TEST(LogRefetch, ALeaderThatLostItsHighWatermarkIsCopiedUpToItsEpochStart) {
  Replicas replicas;
  replicas.fall_behind();
  replicas.elect_leader();
  replicas.leader().set_high_watermark(Offset{0});
  ASSERT_TRUE(replicas.catch_up());
  expect_same_state(replicas);
  EXPECT_EQ(replicas.refetches(), 1);
}

TEST(LogRefetch, AFollowerThatHasAllCommittedRecordsAppendsTheGapsOfAMirror) {
  for (const bool has_new_leader : {false, true}) {
    Replicas replicas(0);
    replicas.put("kept", "old");
    ASSERT_TRUE(replicas.catch_up());
    replicas.wait(hours(100));
    if (has_new_leader) replicas.elect_leader();
    replicas.put_after_gap("copied");
    ASSERT_TRUE(replicas.catch_up()) << has_new_leader;
    expect_same_state(replicas);
    EXPECT_FALSE(replicas.has_unfinished_files());
  }
}

TEST(LogRefetch, AnOpenTransactionWhoseRecordsWereDeletedStillGetsItsEnd) {
  Replicas replicas;
  replicas.fall_behind();
  ASSERT_TRUE(replicas.follower().log().increment_log_start_offset(replicas.follower().log_end_offset(),
                                                                   storage::DeletionReason::kDeleteRecords));
  ASSERT_TRUE(replicas.catch_up());
  EXPECT_EQ(replicas.follower().log().last_stable_offset(), replicas.leader().log_end_offset());
}

TEST(LogRefetch, WithoutDiskSpaceTheReplicaKeepsItsLogAndStaysOutOfSync) {
  Replicas replicas;
  replicas.fall_behind();
  const Offset end = replicas.follower().log_end_offset();
  replicas.set_disk_space(false);
  EXPECT_FALSE(replicas.catch_up());
  EXPECT_EQ(replicas.follower().log_end_offset(), end);
  EXPECT_LE(replicas.refetches(), 3) << "it pauses longer after each failure";
  replicas.set_disk_space(true);
  replicas.wait(base::seconds(10));
  ASSERT_TRUE(replicas.catch_up());
  expect_same_state(replicas);
}

TEST(LogRefetch, ATinyDeleteRetentionCausesOneRefetchAlthoughTheLeaderKeepsCleaning) {
  Replicas replicas(0);
  replicas.fall_behind();
  for (int i = 0; i < 10; ++i) {
    replicas.fetch();
    replicas.clean_leader();
  }
  ASSERT_TRUE(replicas.catch_up());
  expect_same_state(replicas);
  EXPECT_EQ(replicas.refetches(), 1);
}

TEST(LogRefetch, ACopyThatIsInterruptedForTooLongIsRepeated) {
  Replicas replicas;
  replicas.fall_behind();
  for (int i = 0; i < 4; ++i) replicas.fetch();  // The copy has the key "kept" now.
  replicas.put("kept", std::nullopt);
  replicas.expire_deletions();
  ASSERT_TRUE(replicas.catch_up());
  expect_same_state(replicas);
  EXPECT_EQ(replicas.refetches(), 2);
}

TEST(LogRefetch, ACopyIsRepeatedOnlyTwice) {
  Replicas replicas(0);
  replicas.fall_behind();
  for (int i = 0; i < 60; ++i) {
    replicas.fetch();
    replicas.wait(hours(1));
  }
  EXPECT_EQ(replicas.follower().log_end_offset(), replicas.leader().log_end_offset());
  EXPECT_EQ(replicas.refetches(), 3);
}

// Returns false if the refetch needed no more than `calls` calls to the disk.
bool kill_refetch_after(int calls, bool is_power_lost) {
  base::SeededRandom random(static_cast<std::uint64_t>(calls));
  Replicas replicas;
  replicas.fall_behind();
  const Offset old_end = replicas.follower().log_end_offset();
  const base::Bytes old_bytes = storage::read_all(replicas.follower().log(), Offset{0});
  replicas.watched().watch([&](std::string_view, const std::string&) -> base::Result<> {
    if (--calls < 0) return base::fail(base::Errc::kIo, "killed");
    return {};
  });
  for (int i = 0; i < 30 && calls >= 0; ++i) replicas.fetch();
  replicas.stop_follower();
  replicas.watched().watch(nullptr);
  if (is_power_lost) replicas.disk().crash(random);
  replicas.start_follower();
  EXPECT_FALSE(replicas.follower().log().is_missing_records());
  if (replicas.follower().log_end_offset() == old_end) {
    EXPECT_EQ(storage::read_all(replicas.follower().log(), Offset{0}), old_bytes);
  } else {
    expect_same_state(replicas);
  }
  EXPECT_TRUE(replicas.catch_up());
  expect_same_state(replicas);
  return calls < 0;
}

TEST(LogRefetch, AKillAtAnyPointLeavesTheOldLogOrTheCompleteCopy) {
  int calls = 0;
  while (!HasFailure()) {
    SCOPED_TRACE("killed after " + std::to_string(calls) + " calls");
    if (!kill_refetch_after(calls, false) || !kill_refetch_after(calls, true)) break;
    ++calls;
  }
  EXPECT_GT(calls, 30);
}

}  // namespace
}  // namespace penstock::replication::log_refetch_test
