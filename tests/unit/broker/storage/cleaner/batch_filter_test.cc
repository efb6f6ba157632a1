#include "broker/storage/cleaner/batch_filter.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "tests/unit/broker/storage/batches.h"

namespace penstock::storage::batch_filter_test {
namespace {

constexpr std::int64_t kDeleteRetentionMs = 100;

// A log of one segment that is cleaned whole.
class OneSegment : public ::testing::Test {
 protected:
  // A batch of keys with the value "v"; "-key" is a tombstone.
  void append(std::vector<std::string_view> keys, kafka::RecordBatchOptions options = {}) {
    options.base_offset = end_;
    kafka::RecordBatchBuilder builder(options);
    for (const std::string_view key : keys) {
      const bool is_tombstone = key.starts_with('-');
      builder.append(timestamp_, base::as_bytes(key.substr(is_tombstone ? 1 : 0)),
                     is_tombstone ? std::nullopt : std::optional(base::as_bytes("v")));
    }
    end_ = builder.next_offset();
    push(*builder.build());
  }
  void append_marker(std::int64_t producer, bool is_commit) {
    base::Bytes bytes = marker(producer, 0, is_commit);
    kafka::set_base_offset(bytes, end_);
    end_ = end_ + 1;
    push(bytes);
  }

  // Cleans up to `covered`, as when the map is full there. Returns an error's text.
  std::string clean(std::int64_t now_ms, std::optional<Offset> covered = {}) {
    OffsetMap map(Offset{0}, 1 << 20, 0.9, {});
    CleanedTransactions transactions;
    transactions.add_aborted(aborted_);
    kafka::Decompressor decompressor;
    kafka::BatchCursor dirty(log_);
    for (auto batch = dirty.next(); batch && *batch; batch = dirty.next()) {
      if (covered && (*batch)->base_offset() >= *covered) break;
      if (const auto added = add_keys(**batch, transactions, decompressor, 1 << 20, map); !added)
        return added.error().what();
    }
    map.complete();
    BatchFilter filter(map, producers_,
                       {.now_ms = now_ms, .delete_retention_ms = delete_retention_ms_, .end = Offset{1000}});
    filter.transactions().add_aborted(aborted_);
    base::Bytes kept;
    kafka::BatchCursor all(log_);
    for (auto batch = all.next(); batch && *batch; batch = all.next()) {
      if (const auto done = filter.filter(**batch, kept); !done) return done.error().what();
    }
    log_ = std::move(kept);
    aborted_ = filter.transactions().take_aborted();
    return "";
  }

  // "0:a 2:-b": offsets and keys of what is left; "[5]" is an empty batch that ends at 5, "C" a marker.
  std::string content() const {
    std::string text;
    kafka::Decompressor decompressor;
    kafka::BatchCursor cursor(log_);
    for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
      if ((*batch)->count() == 0) text += fmt::format("[{}] ", (*batch)->last_offset());
      kafka::RecordCursor records(**batch, *(*batch)->records(decompressor, 1 << 20));
      for (kafka::Record record; records.next(record);) {
        const std::string_view key = (*batch)->is_control() ? "C" : base::as_text(*record.key);
        text += fmt::format("{}:{}{} ", record.offset, record.value ? "" : "-", key);
      }
    }
    return text;
  }

  static kafka::RecordBatchOptions of_transaction(std::int64_t producer) {
    return {.producer_id = kafka::ProducerId{producer},
            .producer_epoch = kafka::ProducerEpoch{0},
            .base_sequence = 0,
            .is_transactional = true};
  }

  std::vector<std::int64_t> timestamps() const {
    std::vector<std::int64_t> found;
    kafka::BatchCursor cursor(log_);
    for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
      kafka::RecordCursor records(**batch, (*batch)->payload());
      for (kafka::Record record; records.next(record);) found.push_back(record.timestamp);
    }
    return found;
  }

  std::int64_t delete_retention_ms_ = kDeleteRetentionMs;
  std::int64_t timestamp_ = 50;
  base::Bytes log_;
  std::vector<AbortedEntry> aborted_;
  LastOfProducers producers_;

 private:
  void push(const base::Bytes& batch) { log_.insert(log_.end(), batch.begin(), batch.end()); }
  Offset end_{0};
};

TEST_F(OneSegment, KeepsTheNewestRecordOfEachKeyWhereItWas) {
  append({"a", "b", "a"});
  append({"c", "b"});
  EXPECT_EQ(clean(0), "");
  EXPECT_EQ(content(), "2:a 3:c 4:b ");
}

TEST_F(OneSegment, WhatIsWholeStaysByteForByte) {
  append({"a", "b"}, {.compression = kafka::Compression::kZstd});
  const base::Bytes before = log_;
  EXPECT_EQ(clean(0), "");
  EXPECT_EQ(log_, before);
}

TEST_F(OneSegment, ATombstoneStaysForTheDeleteRetentionAfterItsFirstCleaning) {
  append({"a", "b"});
  append({"-a"});
  for (const std::int64_t now_ms : {1000, 1050, 1099}) {
    EXPECT_EQ(clean(now_ms), "");
    EXPECT_EQ(content(), "1:b 2:-a ") << now_ms;
  }
  EXPECT_EQ(clean(1000 + kDeleteRetentionMs), "");
  EXPECT_EQ(content(), "1:b ");
}

// Who has read the old value meanwhile must still be told.
TEST_F(OneSegment, TheTimeOfATombstoneBeginsWhenItIsApplied) {
  append({"a", "b"});
  append({"-a"});
  EXPECT_EQ(clean(1000, Offset{2}), "");
  EXPECT_EQ(content(), "0:a 1:b 2:-a ");
  EXPECT_EQ(clean(1000 + kDeleteRetentionMs), "");
  EXPECT_EQ(content(), "1:b 2:-a ");
}

TEST_F(OneSegment, AMarkerStaysForTheDeleteRetentionAfterItsLastRecordHasGone) {
  append({"a"}, of_transaction(1));
  append_marker(1, true);
  append({"a"});
  EXPECT_EQ(clean(1000), "");  // This one still reads the record.
  EXPECT_EQ(content(), "1:C 2:a ");
  EXPECT_EQ(clean(2000), "");
  EXPECT_EQ(clean(2099), "");
  EXPECT_EQ(content(), "1:C 2:a ");
  EXPECT_EQ(clean(2000 + kDeleteRetentionMs), "");
  EXPECT_EQ(content(), "2:a ");
}

TEST_F(OneSegment, AbortedRecordsGoAndHideNothing) {
  append({"a"});
  append({"a", "b"}, of_transaction(1));
  append_marker(1, false);
  aborted_ = {{kafka::ProducerId{1}, Offset{1}, Offset{3}, Offset{4}}};
  EXPECT_EQ(clean(1000), "");
  EXPECT_EQ(content(), "0:a 3:C ");
  EXPECT_EQ(aborted_.size(), 1U);
  EXPECT_EQ(clean(2000), "");
  EXPECT_TRUE(aborted_.empty());
}

TEST_F(OneSegment, TheLastBatchOfAProducerStaysWithoutItsRecords) {
  append({"a", "b"}, {.compression = kafka::Compression::kGzip,
                      .producer_id = kafka::ProducerId{7},
                      .producer_epoch = kafka::ProducerEpoch{2},
                      .base_sequence = 40});
  append({"a", "b"});
  producers_[kafka::ProducerId{7}] = {.last_data_offset = Offset{1}, .epoch = kafka::ProducerEpoch{2}};
  EXPECT_EQ(clean(0), "");
  EXPECT_EQ(content(), "[1] 2:a 3:b ");
  const auto batch = kafka::RecordBatchView::parse(log_);
  ASSERT_TRUE(batch);
  EXPECT_TRUE(batch->is_crc_valid());
  EXPECT_EQ(batch->last_sequence(), 41);
  EXPECT_EQ(batch->producer_epoch(), kafka::ProducerEpoch{2});
  producers_.clear();
  EXPECT_EQ(clean(0), "");
  EXPECT_EQ(content(), "2:a 3:b ");
}

TEST_F(OneSegment, AnUnlimitedDeleteRetentionKeepsTombstonesAndMarkersUnchanged) {
  append({"-a"});
  append_marker(1, true);
  const base::Bytes before = log_;
  for (const std::int64_t retention_ms : {INT64_MAX, INT64_MAX - 1, INT64_MAX / 2}) {
    delete_retention_ms_ = retention_ms;
    for (const std::int64_t now_ms : {1000, 2000}) EXPECT_EQ(clean(now_ms), "");
    EXPECT_EQ(content(), "0:-a 1:C ") << retention_ms;
    EXPECT_EQ(log_, before) << retention_ms;
  }
  // No horizon was written, so a shorter retention still takes effect.
  delete_retention_ms_ = kDeleteRetentionMs;
  EXPECT_EQ(clean(3000), "");
  EXPECT_EQ(clean(3000 + kDeleteRetentionMs), "");
  EXPECT_EQ(content(), "");
}

TEST_F(OneSegment, AHorizonThatOverflowedInAnOlderReleaseIsIgnored) {
  append({"-a", "b"}, {.delete_horizon_ms = INT64_MIN + 999});
  append({"b"});
  delete_retention_ms_ = INT64_MAX;
  EXPECT_EQ(clean(1000), "");
  EXPECT_EQ(clean(2000), "");
  EXPECT_EQ(content(), "0:-a 2:b ");
  EXPECT_EQ(timestamps(), (std::vector<std::int64_t>{50, 50}));
}

TEST_F(OneSegment, ExtremeTimestampsSurviveAHorizon) {
  const std::vector<std::int64_t> written{INT64_MIN, -5000, -1, 0, INT64_MAX};
  for (const std::int64_t timestamp : written) {
    timestamp_ = timestamp;
    append({fmt::format("-key{}", timestamp)});
  }
  EXPECT_EQ(clean(1000), "");
  EXPECT_EQ(timestamps(), written);
  EXPECT_EQ(clean(1000 + kDeleteRetentionMs), "");
  EXPECT_EQ(content(), "");
}

TEST_F(OneSegment, DamageIsNotCleanedAway) {
  append({"a", "b"});
  append({"a"});
  const base::Bytes before = log_;
  log_[kafka::kBatchHeaderBytes + 8] ^= 1;
  EXPECT_EQ(clean(0), "batch at offset 0 is corrupt: CRC mismatch");
  log_ = before;
  EXPECT_EQ(clean(0), "");
}

}  // namespace
}  // namespace penstock::storage::batch_filter_test
