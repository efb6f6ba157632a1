#include "broker/traffic/ledger.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "broker/metadata/image_builder.h"
#include "kafka/restore_configs.h"

namespace penstock::traffic::ledger_test {
namespace {

using kafka::TrafficZone;

constexpr std::int64_t kIntervalMs = 60'000;
constexpr std::int64_t kTickMs = 5'000;
constexpr std::int64_t kStartMs = 1000 * kIntervalMs;
constexpr base::Uuid kOrders{1, 1};

class LedgerTest : public ::testing::Test {
 protected:
  LedgerTest() {
    EXPECT_TRUE(builder_.replay(kafka::TopicRecord{.name = "orders", .topic_id = kOrders}));
    kafka::PartitionRecord record;
    record.partition_id = 0;
    record.topic_id = kOrders;
    record.replicas = record.isr = {1, 2};
    EXPECT_TRUE(builder_.replay(record));
    publish();
  }
  void publish() {
    builder_.set_position(kafka::Offset(++offset_), kafka::LeaderEpoch(1));
    image_ = builder_.publish().after;
  }
  void reassign(std::vector<std::int32_t> replicas) {
    kafka::PartitionChangeRecord record;
    record.partition_id = 0;
    record.topic_id = kOrders;
    record.isr = replicas;
    record.directories = std::vector<base::Uuid>(replicas.size());
    record.replicas = std::move(replicas);
    EXPECT_TRUE(builder_.replay(record));
    publish();
  }
  void write(std::size_t bytes) {
    PartitionCounts& counts = tally_.of({kOrders, kafka::PartitionId(0)});
    counts.records += Counts::of_request(bytes, 0, TrafficZone::kOther);
    counts.is_written = true;
  }
  void request(const std::string& client_id, std::size_t bytes) {
    tally_.count_client("User:a", client_id, TrafficZone::kSame,
                        Counts::of_request(bytes, 0, TrafficZone::kSame));
  }
  void tick(std::int64_t ms = kTickMs) {
    ledger_.add_tick({tally_.take()}, *image_, kafka::NodeId(1), now_ms_ += ms);
  }
  Report report() const { return ledger_.report(true); }
  const TopicUseTable::Row& use() { return ledger_.topic_use().rows().at(kOrders); }

  metadata::ImageBuilder builder_;
  metadata::ImagePtr image_;
  std::int64_t offset_ = 0;
  std::int64_t now_ms_ = kStartMs;
  Tally tally_;
  Ledger ledger_{kIntervalMs, kStartMs, {}};
};

TEST_F(LedgerTest, APartitionHasRatesAndAHistoryUntilItHasBeenQuietForLong) {
  for (int i = 0; i < 24; ++i) {
    write(i < 12 ? 5000 : 10'000);
    tick();
  }
  const auto row = report().topics.at(0).partitions.at(0);
  EXPECT_EQ(row.bytes_in, 2000);
  EXPECT_EQ(row.cross_zone_bytes, 2000);
  EXPECT_EQ(row.bytes_in_history, (std::vector<std::int64_t>{120'000, 60'000}));
  EXPECT_EQ(report().history_end_ms, now_ms_);
  for (int i = 0; i < 12 * 6; ++i) tick();
  EXPECT_TRUE(report().topics.at(0).partitions.empty());
  EXPECT_EQ(report().counting_since_ms, kStartMs);
}

TEST_F(LedgerTest, AStepOfTheClockRestartsTheHistory) {
  for (const std::int64_t step_ms : {3 * kIntervalMs, -kIntervalMs}) {
    tick(step_ms);
    EXPECT_EQ(report().counting_since_ms, now_ms_);
  }
}

TEST_F(LedgerTest, ALateHeavyClientIsNamedAmongAnyNumberOfOthersAndNoByteIsLost) {
  std::int64_t sent = 0;
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 30'000; ++i) {
      // The early clients of the tick are heavier than any one request of the late one.
      const std::size_t bytes = i < 1000 ? 20'000 : 100;
      request(round == 2 && i > 10'000 && i % 20 == 0 ? "heavy" : std::to_string(round * 30'000 + i), bytes);
      sent += static_cast<std::int64_t>(bytes);
    }
    tick();
  }
  const auto clients = report().clients;
  EXPECT_LE(clients.size(), ClientLedger::kClientsMax + 1);
  EXPECT_EQ(std::ranges::count(clients, "heavy", [](const auto& row) { return row.client_id; }), 1);
  const Totals totals = ledger_.totals();
  EXPECT_EQ(totals.clients.size(), ClientLedger::kNamedMax + 1);
  EXPECT_EQ(std::ranges::count(totals.clients, "heavy",
                               [](const auto& row) { return split_client_key(row.first).second; }),
            1);
  EXPECT_EQ(totals.flows.at({.zone = TrafficZone::kSame}).bytes_in, sent);
  double bytes_in = 0;
  for (const auto& row : clients) bytes_in += row.bytes_in;
  EXPECT_NEAR(bytes_in, report().flows.at(0).bytes_in, 1);
}

TEST_F(LedgerTest, OnlyAReassignmentRestartsTheObservationOfATopic) {
  write(1);
  tick();
  const std::int64_t first_ms = now_ms_;
  reassign({2, 1});
  tick();
  EXPECT_EQ(use().observed_since_ms, first_ms);
  reassign({1, 3});
  tick();
  EXPECT_EQ(use().observed_since_ms, now_ms_);
  reassign({2, 3});
  tick();
  EXPECT_EQ(use().observed_since_ms, TopicUseTable::kNever);
  EXPECT_EQ(use().last_write_ms, first_ms);
}

TEST_F(LedgerTest, TheUseOfAMirroredTopicIsUnknownUntilItsPromotion) {
  tick();
  for (const bool is_mirrored : {true, false}) {
    EXPECT_TRUE(builder_.replay(
        kafka::ConfigRecord{.resource_type = 2,
                            .resource_name = "orders",
                            .name = std::string(kafka::kReadOnlyConfig),
                            .value = is_mirrored ? std::optional<std::string>("mirror") : std::nullopt}));
    publish();
    tick();
    EXPECT_EQ(use().observed_since_ms, is_mirrored ? TopicUseTable::kNever : now_ms_);
  }
}

TEST_F(LedgerTest, SteadyUseIsSavedRarelyAndAnOldFileProvesNoAbsenceOfUse) {
  int saves = 0;
  std::string text;
  for (int i = 0; i < 720; ++i) {
    write(1);
    tick();
    if (!ledger_.topic_use().is_save_due(now_ms_)) continue;
    text = ledger_.topic_use().save(now_ms_);
    ++saves;
  }
  EXPECT_EQ(saves, 6);
  text[text.size() / 2] ^= 4;
  const TopicUseTable::Row row = TopicUseTable::parse(text, now_ms_).value().rows().at(kOrders);
  EXPECT_EQ(row.observed_since_ms, now_ms_) << "the last uses were not saved";
  EXPECT_GE(row.last_write_ms, now_ms_ - TopicUseTable::kUnsavedMsMax);
  const auto late = TopicUseTable::parse(text, now_ms_ + TopicUseTable::kFileAgeMsMax + 1);
  EXPECT_EQ(late.value().rows().at(kOrders).observed_since_ms, TopicUseTable::kNever);
  EXPECT_FALSE(TopicUseTable::parse(text.substr(0, text.size() - 3), now_ms_));
}

}  // namespace
}  // namespace penstock::traffic::ledger_test
