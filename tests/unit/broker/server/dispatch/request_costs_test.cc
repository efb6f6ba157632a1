// Tests which requests are too large, and what the others reserve.
#include "broker/server/dispatch/request_costs.h"

#include <gtest/gtest.h>

#include "kafka/codec.h"
#include "kafka/messages/alter_partition_request.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/list_groups_request.h"
#include "kafka/messages/produce_request.h"
#include "kafka/messages/request_header.h"

namespace penstock::server::request_costs_test {
namespace {

constexpr std::size_t kResponseBytesMax = 64 << 20;

template <typename Request>
base::Bytes frame_of(const Request& request, std::int16_t version) {
  kafka::RequestHeader header;
  header.request_api_key = std::to_underlying(Request::kApiKey);
  header.request_api_version = version;
  base::ByteWriter writer;
  EXPECT_TRUE(kafka::encode(header, kafka::request_header_version(Request::kApiKey, version), writer));
  EXPECT_TRUE(kafka::encode(request, version, writer));
  return writer.take();
}

base::Bytes fetch_of(std::size_t partitions) {
  kafka::FetchRequest request;
  request.topics.emplace_back().partitions.resize(partitions);
  return frame_of(request, 13);
}

TEST(RequestCosts, TheLimitOnEntriesGrowsWithTheMemory) {
  const RequestCosts costs;
  EXPECT_TRUE(costs.estimate(fetch_of(249'999), kResponseBytesMax));
  const base::Bytes too_wide = fetch_of(250'000);
  EXPECT_EQ(costs.estimate(too_wide, kResponseBytesMax).error().code(), base::Errc::kLimitExceeded);
  EXPECT_TRUE(costs.estimate(too_wide, std::size_t{512} << 20));
}

TEST(RequestCosts, StringsHaveALimitToo) {
  kafka::FetchRequest request;
  request.topics.resize(2001, {.topic = std::string(32'000, 'x')});
  EXPECT_FALSE(RequestCosts().estimate(frame_of(request, 12), kResponseBytesMax));
  request.topics.assign(100'000, {.topic = std::string(249, 'x'), .partitions = {{.partition = 0}}});
  EXPECT_TRUE(RequestCosts().estimate(frame_of(request, 12), kResponseBytesMax));
}

TEST(RequestCosts, ALeaderMayChangeTheIsrsOfAHundredThousandPartitions) {
  kafka::AlterPartitionRequest request;
  request.topics.emplace_back().partitions.emplace_back().new_isr_with_epochs.resize(5);
  request.topics.resize(100'000, request.topics.front());
  EXPECT_TRUE(RequestCosts().estimate(frame_of(request, 3), kResponseBytesMax));
}

TEST(RequestCosts, RecordsReserveNothingBecauseTheyAreNotCopied) {
  kafka::ProduceRequest request;
  request.topic_data.emplace_back().partition_data.push_back(
      {.index = 0, .records = kafka::RecordsRef::shared(base::Bytes(1 << 20))});
  EXPECT_EQ(*RequestCosts().estimate(frame_of(request, 9), kResponseBytesMax), 2048U);
}

TEST(RequestCosts, AListReservesForItsRecentResponses) {
  RequestCosts costs;
  const base::Bytes list = frame_of(kafka::ListGroupsRequest(), 4);
  costs.note_response(kafka::ApiKey::kListGroups, 10 << 20);
  costs.note_response(kafka::ApiKey::kListGroups, 100);
  EXPECT_GT(*costs.estimate(list, kResponseBytesMax), 30U << 20);
  for (int i = 0; i < 100; ++i) costs.note_response(kafka::ApiKey::kListGroups, 100);
  EXPECT_LT(*costs.estimate(list, kResponseBytesMax), 1024U);
}

}  // namespace
}  // namespace penstock::server::request_costs_test
