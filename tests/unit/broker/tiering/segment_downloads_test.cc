#include "broker/tiering/segment_downloads.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "broker/remote/object_names.h"
#include "tests/support/memory_store.h"
#include "tests/unit/base/objects/simulated_calls.h"

namespace penstock::remote::segment_downloads_test {
namespace {

constexpr std::int64_t kSegmentBytes = (40 << 20) + 123;
constexpr std::int64_t kReadBytes = 1'000'000;

class SegmentDownloadsTest : public ::testing::Test {
 protected:
  SegmentDownloadsTest() {
    bucket_.inject = [this](testing::StoreOperation, const std::string&) {
      peak_bytes_ = std::max(peak_bytes_, budget_.claimed_bytes());
      return testing::StoreInjection{.delay = delay_, .fault = fault_};
    };
  }
  ~SegmentDownloadsTest() override { calls_.scheduler.run_for(base::seconds(20)); }

  SegmentDownloads::Segment add_segment() {
    SegmentMetadata segment{};
    segment.id = base::Uuid::random(random_);
    segment.size_bytes = kSegmentBytes;
    base::Bytes& content = bucket_.objects[object_name(segment, ObjectKind::kLog)].content;
    content.resize(kSegmentBytes);
    for (std::size_t i = 0; i < content.size(); i += 509)
      content[i] = static_cast<std::uint8_t>(random_.below(256));
    return std::make_shared<const SegmentMetadata>(segment);
  }

  aio::Task<base::Result<base::Bytes>> consume(SegmentDownloads::Segment segment, std::int64_t position,
                                               std::int64_t end) {
    downloads_.prefetch(segment, position, end, consumer_);
    co_return co_await downloads_.read(segment, position, end, base::MonoTime::max());
  }

  // Returns whether a consumer gets the object's bytes at the position.
  bool reads(const SegmentDownloads::Segment& segment, std::int64_t position) {
    const std::int64_t end = std::min(position + kReadBytes, kSegmentBytes);
    const auto bytes = calls_.wait(consume(segment, position, end));
    const base::Bytes& content = bucket_.objects.at(object_name(*segment, ObjectKind::kLog)).content;
    return bytes && *bytes == base::Bytes(content.begin() + position, content.begin() + end);
  }

  objects::test::SimulatedCalls calls_;
  base::SeededRandom random_{1};
  testing::MemoryBucket bucket_;
  testing::MemoryStore store_{calls_.reactor, bucket_};
  aio::Gate gate_;
  transfer::Budget budget_{48 << 20};
  SegmentDownloads downloads_{calls_.reactor, store_, gate_, {}, 24 << 20, budget_};
  SegmentDownloads::Consumer consumer_;
  base::Duration delay_ = base::milliseconds(100);
  std::int64_t peak_bytes_ = 0;
  std::optional<objects::Fault> fault_;
};

TEST_F(SegmentDownloadsTest, AConsumerDownloadsEachByteOnceInFewRequests) {
  const auto segment = add_segment();
  for (std::int64_t position = 0; position < kSegmentBytes; position += kReadBytes)
    ASSERT_TRUE(reads(segment, position));
  EXPECT_EQ(bucket_.downloaded_bytes, kSegmentBytes);
  EXPECT_LE(bucket_.calls[testing::StoreOperation::kGet], 11);
}

TEST_F(SegmentDownloadsTest, ConsumersOfSeveralSegmentsDoNotEvictEachOthersRuns) {
  const auto segments = {add_segment(), add_segment(), add_segment()};
  for (std::int64_t position = 0; position < kSegmentBytes; position += kReadBytes) {
    for (const auto& segment : segments) ASSERT_TRUE(reads(segment, position));
  }
  EXPECT_LE(bucket_.downloaded_bytes, 3 * kSegmentBytes * 11 / 10);
}

TEST_F(SegmentDownloadsTest, TheStartOfTheNextSegmentIsReadWithoutAWait) {
  const auto segment = add_segment();
  consumer_.following = {add_segment()};
  ASSERT_TRUE(reads(segment, kSegmentBytes - 1000));
  calls_.scheduler.run_for(base::seconds(1));
  fault_ = objects::Fault::kUnavailable;
  EXPECT_TRUE(reads(std::exchange(consumer_.following, {}).front(), 0));
}

TEST_F(SegmentDownloadsTest, AFastConsumerGrowsTheWindowUpToTheBudgetAndDownloadsEachByteOnce) {
  consumer_ = {.recent_bytes = 1 << 30, .following = {add_segment(), add_segment(), add_segment()}};
  while (!consumer_.following.empty()) {
    const auto segment = consumer_.following.front();
    consumer_.following.erase(consumer_.following.begin());
    for (std::int64_t position = 0; position < kSegmentBytes; position += kReadBytes)
      ASSERT_TRUE(reads(segment, position));
  }
  EXPECT_GT(peak_bytes_, 36 << 20);
  EXPECT_LE(peak_bytes_, budget_.bytes());
  EXPECT_EQ(bucket_.downloaded_bytes, 3 * kSegmentBytes);
}

TEST_F(SegmentDownloadsTest, OneSlowRequestShowsThatTheBucketHasBecomeSlower) {
  delay_ = base::milliseconds(1);
  ASSERT_TRUE(reads(add_segment(), 0));
  calls_.scheduler.run_for(base::seconds(20));
  delay_ = base::milliseconds(100);
  consumer_.recent_bytes = 30 << 20;
  const auto segment = add_segment();
  ASSERT_TRUE(reads(segment, 0));
  ASSERT_TRUE(reads(segment, kReadBytes));
  EXPECT_GT(peak_bytes_, 20 << 20);
}

TEST_F(SegmentDownloadsTest, AConsumerThatReadsOnceDownloadsLittleAndItsMemoryIsReleased) {
  ASSERT_TRUE(reads(add_segment(), 3'500'000));
  calls_.scheduler.run_for(base::seconds(20));
  EXPECT_LE(bucket_.downloaded_bytes, 8 << 20);
  EXPECT_EQ(budget_.claimed_bytes(), 0);
}

TEST_F(SegmentDownloadsTest, ASlowConsumerDownloadsEachByteOnce) {
  const auto segment = add_segment();
  for (std::int64_t position = 0; position < kSegmentBytes; position += kReadBytes) {
    ASSERT_TRUE(reads(segment, position));
    calls_.scheduler.run_for(base::seconds(15));
  }
  EXPECT_EQ(bucket_.downloaded_bytes, kSegmentBytes);
}

TEST_F(SegmentDownloadsTest, ReadsAtAnyPositionSurviveFailuresAndEvictions) {
  const auto segment = add_segment();
  for (int round = 0; round < 30; ++round) {
    const auto position = static_cast<std::int64_t>(random_.below(kSegmentBytes));
    if (round % 10 == 9) {
      downloads_.forget(segment->id);
      fault_ = objects::Fault::kUnavailable;
      ASSERT_FALSE(reads(segment, position));
      calls_.scheduler.run_for(base::seconds(1));
      fault_.reset();
    }
    ASSERT_TRUE(reads(segment, position));
    calls_.scheduler.run_for(base::seconds(1));
  }
}

}  // namespace
}  // namespace penstock::remote::segment_downloads_test
