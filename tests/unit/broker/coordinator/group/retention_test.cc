// A new coordinator learns from the log's timestamps when a consumer or streams group became empty.
#include <gtest/gtest.h>

#include "broker/coordinator/group/common/group_records.h"
#include "broker/coordinator/group/common/record_codec.h"
#include "broker/coordinator/group/consumer/consumer_records.h"
#include "broker/coordinator/group/streams/streams_replay.h"
#include "kafka/record_batch_builder.h"
#include "tests/unit/broker/coordinator/group/host_fixture.h"

namespace penstock::coordinator::retention_test {
namespace {

constexpr std::int64_t kHourMs = 3'600'000;

class LoadedRetention : public Coordinator {
 protected:
  LoadedRetention() {
    EXPECT_TRUE(config.load({{"offsets.retention.minutes", "600"}}));
    reactor.set_wall_ahead_ms(100 * kHourMs);
  }
  void write(const base::Result<CoordinatorRecord>& record, int hours_ago) {
    kafka::RecordBatchBuilder batch({});
    batch.append(reactor.wall_ms() - hours_ago * kHourMs, base::ByteSpan(record->key),
                 base::ByteSpan(*record->value));
    ASSERT_TRUE(MemoryLog(partition).append(*batch.build()));
  }
  void write_offset(const std::string& group_id, int hours_ago) {
    kafka::OffsetCommitValue value;
    value.commit_timestamp = reactor.wall_ms() - hours_ago * kHourMs;
    write(offset_record({group_id, "t", 0}, value), hours_ago);
  }
  void write_empty_groups(int hours_ago) {
    write(encode_record(kafka::ConsumerGroupMetadataKey{"consumer"}, kafka::ConsumerGroupMetadataValue{}),
          hours_ago);
    write(encode_record(kafka::StreamsGroupMetadataKey{"streams"}, StreamsGroup::initial_metadata()),
          hours_ago);
  }
  bool has_offset(const std::string& group_id) {
    std::optional<kafka::OffsetFetchResponse> fetched;
    run(coordinator->ask(caller, fetch_request({group_id})), fetched);
    EXPECT_EQ(fetched->groups.at(0).error_code, 0);
    return !fetched->groups.at(0).topics.empty();
  }
  void expect_expiry_in_two_hours() {
    start();
    scheduler.run_for(std::chrono::minutes(105));
    for (const char* group_id : {"consumer", "streams"}) EXPECT_TRUE(has_offset(group_id)) << group_id;
    scheduler.run_for(std::chrono::minutes(30));
    for (const char* group_id : {"consumer", "streams"}) EXPECT_FALSE(has_offset(group_id)) << group_id;
    stop();
  }
};

TEST_F(LoadedRetention, CountsFromWhenTheGroupBecameEmpty) {
  for (const char* group_id : {"consumer", "streams"}) write_offset(group_id, 50);
  write_empty_groups(8);
  expect_expiry_in_two_hours();
}

TEST_F(LoadedRetention, CountsFromALaterCommitToAnEmptyGroup) {
  write_empty_groups(50);
  for (const char* group_id : {"consumer", "streams"}) write_offset(group_id, 8);
  expect_expiry_in_two_hours();
}

}  // namespace
}  // namespace penstock::coordinator::retention_test
