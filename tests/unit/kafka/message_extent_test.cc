// Tests that measuring a message follows the same layout as decoding it.
#include "kafka/message_extent.h"

#include <gtest/gtest.h>

#include "kafka/codec.h"
#include "kafka/message_registry.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/produce_request.h"

namespace penstock::kafka::message_extent_test {
namespace {

template <typename Message>
MessageExtent extent_of(const Message& message, std::int16_t version, std::size_t entries_max = SIZE_MAX) {
  base::ByteWriter writer;
  EXPECT_TRUE(encode(message, version, writer));
  const base::Bytes bytes = writer.take();
  const MessageExtent extent = measure_message(Message::kDescriptor, version, bytes, entries_max);
  EXPECT_EQ(extent.encoded_bytes, bytes.size());
  return extent;
}

FetchRequest wide_fetch() {
  FetchRequest request;
  request.topics.assign(2, {.topic = "orders", .partitions = std::vector<FetchRequest::FetchPartition>(10)});
  request.forgotten_topics_data.push_back({.topic = "old", .partitions = {1, 2, 3}});
  return request;
}

TEST(MessageExtent, CountsEntriesNumbersAndTextInBothEncodings) {
  for (const std::int16_t version : std::initializer_list<std::int16_t>{11, 12}) {
    const MessageExtent extent = extent_of(wide_fetch(), version);
    EXPECT_EQ(extent.entries, 2U + 20 + 1);
    EXPECT_EQ(extent.numbers, 3U);
    EXPECT_EQ(extent.text_bytes, 2U * 6 + 3);
    EXPECT_EQ(extent.inherited_bytes, 20U * 6 + 3 * 3);
  }
}

TEST(MessageExtent, IncludesTaggedFieldsButNotRecords) {
  FetchRequest fetch;
  fetch.cluster_id = "cluster";
  fetch.replica_state = {.replica_id = 3, .replica_epoch = 7};
  EXPECT_EQ(extent_of(fetch, 17).text_bytes, 7U);

  ProduceRequest produce;
  produce.topic_data.push_back(
      {.name = "t", .partition_data = {{.index = 0, .records = RecordsRef::shared(base::Bytes(1000))}}});
  EXPECT_EQ(extent_of(produce, 9).text_bytes, 1U);
}

TEST(MessageExtent, StopsAtTheLimit) { EXPECT_EQ(extent_of(wide_fetch(), 12, 5).entries, 2U + 10); }

TEST(MessageExtent, EndsWhereEveryMessageEnds) {
  for (const MessageDescriptor* type : all_messages()) {
    for (std::int16_t version = type->versions.lowest; version <= type->versions.highest; ++version) {
      base::ByteWriter writer;
      if (!AnyMessage(*type).encode(version, writer))
        continue;  // A default is null where this version has none.
      const std::size_t size = writer.size();
      writer.write_int64(0);
      EXPECT_EQ(measure_message(*type, version, writer.take(), SIZE_MAX).encoded_bytes, size)
          << type->name << " v" << version;
    }
  }
}

}  // namespace
}  // namespace penstock::kafka::message_extent_test
