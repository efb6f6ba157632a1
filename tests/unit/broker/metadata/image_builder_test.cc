// Records that do not fit what came before are refused, naming them; those that fit make the image.
#include "broker/metadata/image_builder.h"

#include <malloc.h>

#include <limits>
#include <string>

#include <gtest/gtest.h>

#include "broker/metadata/batch_replay.h"
#include "broker/metadata/config_view.h"
#include "broker/metadata/features.h"
#include "kafka/codec.h"
#include "kafka/messages/client_quota_record.h"
#include "kafka/record_batch_builder.h"

namespace penstock::metadata::image_builder_test {
namespace {

constexpr std::int32_t kLast = std::numeric_limits<std::int32_t>::max();
constexpr base::Uuid kTopic{1, 2};

kafka::PartitionRecord partition_record() {
  kafka::PartitionRecord record;
  record.topic_id = kTopic;
  record.replicas = record.isr = {1, 2};
  record.leader = 1;
  record.leader_epoch = record.partition_epoch = 0;
  record.partition_id = 0;
  return record;
}

kafka::PartitionChangeRecord change_record() {
  kafka::PartitionChangeRecord record;
  record.topic_id = kTopic;
  record.partition_id = 0;
  return record;
}

class Image : public ::testing::Test {
 protected:
  Image() {
    kafka::TopicRecord topic;
    topic.name = "orders";
    topic.topic_id = kTopic;
    EXPECT_TRUE(builder_.replay(topic).has_value());
  }
  // What is said of a record that is refused; empty when it is not.
  std::string refusal(const Record& record) {
    const auto replayed = builder_.replay(record);
    return replayed ? "" : replayed.error().what();
  }
  const Partition& partition() { return *builder_.image().partition(kTopic, kafka::PartitionId(0)); }

  ImageBuilder builder_;
};

TEST_F(Image, RefusesPartitionsThatNobodyCanWorkWith) {
  auto record = partition_record();
  record.replicas.clear();
  EXPECT_EQ(refusal(record), "PartitionRecord: partition orders-0 has no replicas");
  record = partition_record();
  record.directories = {kTopic};
  EXPECT_EQ(refusal(record), "PartitionRecord: partition orders-0 has 1 directories for 2 replicas");
  record = partition_record();
  record.partition_id = 1'000'000;
  EXPECT_EQ(
      refusal(record),
      "PartitionRecord: partition index 1000000 is out of range for topic 'orders', which has 0 partitions");
  record.partition_id = -1;
  EXPECT_EQ(refusal(record),
            "PartitionRecord: partition index -1 is out of range for topic 'orders', which has 0 partitions");
  EXPECT_EQ(refusal(partition_record()), "");
  EXPECT_EQ(partition().directories.size(), 2U);
}

TEST_F(Image, TellsOfWhatRecordsHaveTakenButNotOfWhatASnapshotLacks) {
  EXPECT_EQ(refusal(partition_record()), "");
  auto record = change_record();
  record.replicas = {2, 3};
  EXPECT_EQ(refusal(record), "");
  ImageUpdate update = builder_.publish();
  const TakenReplica taken{kTopic, kafka::PartitionId(0), kafka::NodeId(1)};
  EXPECT_EQ(update.taken_replicas, std::vector{taken});
  EXPECT_TRUE(update.deleted_topics.empty());
  ImageBuilder other(builder_.image());
  other.become(MetadataImage());
  update = other.publish();
  EXPECT_EQ(update.changed_topics, std::vector{kTopic});
  EXPECT_TRUE(update.deleted_topics.empty() && update.taken_replicas.empty());
  EXPECT_EQ(refusal(kafka::RemoveTopicRecord{.topic_id = kTopic}), "");
  update = builder_.publish();
  EXPECT_EQ(update.deleted_topics, std::vector{kTopic});
  EXPECT_TRUE(builder_.publish().deleted_topics.empty());
}

TEST_F(Image, RefusesChangesThatAPartitionCannotTake) {
  EXPECT_EQ(refusal(change_record()), "PartitionChangeRecord: topic 'orders' has no partition 0");
  ASSERT_EQ(refusal(partition_record()), "");
  const Partition before = partition();
  auto change = change_record();
  change.directories = {kTopic};
  EXPECT_EQ(refusal(change), "PartitionChangeRecord: partition orders-0 has 1 directories for 2 replicas");
  change = change_record();
  change.replicas.emplace();
  EXPECT_EQ(refusal(change), "PartitionChangeRecord: partition orders-0 has no replicas");
  EXPECT_EQ(partition(), before);
  change.replicas = {2};
  EXPECT_EQ(refusal(change), "");
  EXPECT_EQ(partition().directories.size(), 1U);
}

TEST_F(Image, RefusesAnEpochBehindTheLast) {
  auto record = partition_record();
  record.leader_epoch = kLast;
  ASSERT_EQ(refusal(record), "");
  auto change = change_record();
  change.leader = 2;
  EXPECT_EQ(refusal(change),
            "PartitionChangeRecord: the leader epoch or partition epoch of orders-0 would overflow");
  record.leader_epoch = 0;
  record.partition_epoch = kLast;
  record.eligible_leader_replicas = {2};
  ASSERT_EQ(refusal(record), "");
  EXPECT_EQ(refusal(change_record()),
            "PartitionChangeRecord: the leader epoch or partition epoch of orders-0 would overflow");
  EXPECT_EQ(refusal(kafka::ClearElrRecord{}),
            "ClearElrRecord: orders has a partition whose partition epoch would overflow");
}

TEST_F(Image, RefusesAFeatureBelowZero) {
  kafka::FeatureLevelRecord record;
  record.name = kMetadataVersion;
  record.feature_level = -1;
  EXPECT_EQ(refusal(record), "FeatureLevelRecord: feature 'metadata.version' has negative level -1");
}

TEST_F(Image, ReadsALogThatBeganBeforeKafka4) {
  const auto decoded = decode_record(*encode_record(kafka::ZkMigrationStateRecord{}));
  ASSERT_TRUE(decoded.has_value());
  EXPECT_EQ(refusal(*decoded), "");
}

TEST_F(Image, NamesARecordOfATransactionThatDoesNotFit) {
  ASSERT_EQ(refusal(kafka::BeginTransactionRecord{}), "");
  kafka::RemoveTopicRecord remove;
  ASSERT_EQ(refusal(remove), "");
  EXPECT_EQ(refusal(kafka::EndTransactionRecord{}),
            "EndTransactionRecord: RemoveTopicRecord: unknown topic ID AAAAAAAAAAAAAAAAAAAAAA");
}

base::Bytes framed_quota(const std::vector<std::pair<std::string, std::optional<std::string>>>& entity) {
  kafka::ClientQuotaRecord record;
  for (const auto& [type, name] : entity) {
    auto& part = record.entity.emplace_back();
    part.entity_type = type;
    part.entity_name = name;
  }
  record.key = "producer_byte_rate";
  base::ByteWriter writer;
  writer.write_unsigned_varint(1);
  writer.write_unsigned_varint(static_cast<std::uint32_t>(kafka::ClientQuotaRecord::kRecordKey));
  writer.write_unsigned_varint(0);
  EXPECT_TRUE(kafka::encode(record, 0, writer).has_value());
  return writer.take();
}

TEST_F(Image, KeepsQuotasOfEntitiesApartWhoseNamesLookAlike) {
  for (const auto& bytes : {framed_quota({{"user", std::nullopt}}), framed_quota({{"user", "<default>"}}),
                            framed_quota({{"user", "default"}}), framed_quota({{"user", "a/user=b"}}),
                            framed_quota({{"user", "a"}, {"client-id", "b"}}),
                            framed_quota({{"client-id", "b"}, {"user", "a"}})}) {
    const auto record = decode_record(bytes);
    ASSERT_TRUE(record.has_value());
    ASSERT_EQ(refusal(*record), "");
  }
  int quotas = 0;
  const auto count = [&](const Record& record) -> base::Result<> {
    quotas += std::holds_alternative<kafka::ClientQuotaRecord>(record) ? 1 : 0;
    return {};
  };
  ASSERT_TRUE(ImageBuilder::take_apart(builder_.image(), count).has_value());
  EXPECT_EQ(quotas, 5);
}

TEST_F(Image, ABatchThatEndsEarlyIsRefusedAndSoIsARecordInIt) {
  kafka::RecordBatchOptions options;
  options.base_offset = kafka::Offset(7);
  kafka::RecordBatchBuilder records(options);
  records.append(0, std::nullopt, base::ByteSpan(*encode_record(kafka::NoOpRecord{})));
  records.append(0, std::nullopt, base::ByteSpan(*encode_record(kafka::RemoveTopicRecord{})));
  auto bytes = records.build().value();
  auto replayed = replay_batch(kafka::RecordBatchView::parse(bytes).value(), builder_);
  ASSERT_FALSE(replayed.has_value());
  EXPECT_TRUE(replayed.error().what().starts_with(
      "failed to replay the metadata record at offset 8: RemoveTopicRecord: "));
  base::store_be(bytes.data() + kafka::kBatchCountAt, std::int32_t{1});
  replayed = replay_batch(kafka::RecordBatchView::parse(bytes).value(), builder_);
  ASSERT_FALSE(replayed.has_value());
  EXPECT_TRUE(replayed.error().what().starts_with("failed to replay the metadata batch at offset 7: "));
}

// Nothing of the cluster's size is copied for a commit: the memory that a new image takes tells.
TEST_F(Image, AChangeTakesNoMoreMemoryInALargeCluster) {
  constexpr int kTopics = 20'000;
  const auto configure = [&](int topic, const std::string& value) {
    return refusal(kafka::ConfigRecord{.resource_type = static_cast<std::int8_t>(ResourceType::kTopic),
                                       .resource_name = "topic-" + std::to_string(topic),
                                       .name = "retention.ms",
                                       .value = value});
  };
  for (int i = 0; i < kTopics; ++i) ASSERT_EQ(configure(i, "1"), "");
  for (int i = 0; i < 1000; ++i) {
    ASSERT_EQ(refusal(kafka::RegisterBrokerRecord{.broker_id = i, .broker_epoch = i}), "");
  }
  const ImageUpdate kept = builder_.publish();
  const std::size_t before = mallinfo2().uordblks;
  ASSERT_EQ(configure(77, "2"), "");
  const ImageUpdate changed = builder_.publish();
  const std::size_t after = mallinfo2().uordblks;  // Both 0 where a sanitizer allocates.
  EXPECT_LT(after, before + 32'768);
  const Resource resource{ResourceType::kTopic, "topic-77"};
  EXPECT_EQ(kept.after->configs(resource).at("retention.ms"), "1");
  EXPECT_EQ(changed.after->configs(resource).at("retention.ms"), "2");
  EXPECT_EQ(changed.changed_configs, std::vector<Resource>{resource});
}

TEST_F(Image, HoursThatAreLongerThanTimeAreUnreadable) {
  kafka::ConfigRecord record;
  record.resource_type = static_cast<std::int8_t>(ResourceType::kBroker);
  record.name = "log.retention.hours";
  record.value = "9223372036854775807";
  ASSERT_EQ(refusal(record), "");
  const BrokerConfigView configs(kafka::NodeId(1), {}, {});
  EXPECT_TRUE(configs.topic_value(builder_.image(), "orders", "retention.ms").error.has_value());
}

}  // namespace
}  // namespace penstock::metadata::image_builder_test
