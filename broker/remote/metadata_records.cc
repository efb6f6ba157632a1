#include "broker/remote/metadata_records.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "kafka/codec.h"
#include "kafka/hashing.h"
#include "kafka/messages/remote_log_segment_metadata_record.h"
#include "kafka/messages/remote_log_segment_metadata_update_record.h"
#include "kafka/messages/remote_partition_delete_metadata_record.h"

namespace penstock::remote {

namespace {

using SegmentMessage = kafka::RemoteLogSegmentMetadataRecord;
using UpdateMessage = kafka::RemoteLogSegmentMetadataUpdateRecord;
using DeletionMessage = kafka::RemotePartitionDeleteMetadataRecord;

constexpr std::uint32_t kFrameVersion = 1;
constexpr std::int16_t kRecordVersion = 0;

template <typename Message>
Message::TopicIdPartitionEntry partition_entry(const TopicIdPartition& partition) {
  return {partition.topic, partition.topic_id, partition.partition.value()};
}

SegmentMessage to_message(const SegmentMetadata& segment) {
  SegmentMessage message{
      .remote_log_segment_id = {partition_entry<SegmentMessage>(segment.partition), segment.id},
      .start_offset = segment.start.value(),
      .end_offset = segment.end.value() - 1,
      .broker_id = segment.broker.value(),
      .max_timestamp_ms = segment.max_timestamp_ms,
      .event_timestamp_ms = segment.event_timestamp_ms,
      .segment_size_in_bytes = segment.size_bytes,
      .custom_metadata = segment.custom_metadata,
      .remote_log_segment_state = std::to_underlying(segment.state),
      .txn_index_empty = segment.is_transaction_index_empty};
  for (const EpochStart& entry : segment.epochs)
    message.segment_leader_epochs.push_back({entry.epoch.value(), entry.start.value()});
  return message;
}

UpdateMessage to_message(const SegmentUpdate& update) {
  return {.remote_log_segment_id = {partition_entry<UpdateMessage>(update.partition), update.id},
          .broker_id = update.broker.value(),
          .event_timestamp_ms = update.event_timestamp_ms,
          .custom_metadata = update.custom_metadata,
          .remote_log_segment_state = std::to_underlying(update.state)};
}

DeletionMessage to_message(const PartitionDeletion& deletion) {
  return {.topic_id_partition = partition_entry<DeletionMessage>(deletion.partition),
          .broker_id = deletion.broker.value(),
          .event_timestamp_ms = deletion.event_timestamp_ms,
          .remote_partition_delete_state = std::to_underlying(deletion.state)};
}

template <typename Message>
base::Result<base::Bytes> encode_framed(const Message& message) {
  base::ByteWriter writer;
  writer.write_unsigned_varint(kFrameVersion);
  writer.write_unsigned_varint(Message::kRecordKey);
  writer.write_unsigned_varint(kRecordVersion);
  TRY(kafka::encode(message, kRecordVersion, writer));
  return writer.take();
}

// The topic name becomes part of object names, so it must not reach outside its own folder.
template <typename Entry>
base::Result<TopicIdPartition> parse_partition(Entry entry) {
  if (entry.name.empty() || entry.name.contains('/') || entry.partition < 0)
    return base::fail(base::Errc::kCorrupt, "invalid topic name or partition number");
  return TopicIdPartition{std::move(entry.name), entry.id, kafka::PartitionId(entry.partition)};
}

template <typename State>
base::Result<State> parse_state(std::int8_t number, State last) {
  if (number < 0 || number > std::to_underlying(last))
    return base::fail(base::Errc::kCorrupt, fmt::format("unknown state {}", number));
  return static_cast<State>(number);
}

// Kafka may list an epoch without records, which starts at the same offset as the next one.
base::Result<std::vector<EpochStart>> parse_epochs(const SegmentMessage& message) {
  std::vector<EpochStart> epochs;
  for (const auto& entry : message.segment_leader_epochs)
    epochs.push_back({LeaderEpoch(entry.leader_epoch), Offset(entry.offset)});
  std::ranges::sort(epochs, {}, &EpochStart::epoch);
  const auto is_out_of_order = [](const EpochStart& earlier, const EpochStart& later) {
    return earlier.epoch == later.epoch || earlier.start > later.start;
  };
  if (epochs.empty() || std::ranges::adjacent_find(epochs, is_out_of_order) != epochs.end())
    return base::fail(base::Errc::kCorrupt, "the segment's leader epochs are missing or out of order");
  return epochs;
}

base::Result<MetadataRecord> from_message(SegmentMessage message) {
  if (message.start_offset < 0 || message.end_offset < message.start_offset ||
      message.end_offset == INT64_MAX || message.segment_size_in_bytes < 0) {
    return base::fail(base::Errc::kCorrupt,
                      fmt::format("invalid segment with offsets {} to {} and {} bytes", message.start_offset,
                                  message.end_offset, message.segment_size_in_bytes));
  }
  SegmentMetadata segment{.id = message.remote_log_segment_id.id,
                          .start = Offset(message.start_offset),
                          .end = Offset(message.end_offset + 1),
                          .broker = kafka::NodeId(message.broker_id),
                          .max_timestamp_ms = message.max_timestamp_ms,
                          .event_timestamp_ms = message.event_timestamp_ms,
                          .size_bytes = message.segment_size_in_bytes,
                          .custom_metadata = std::move(message.custom_metadata),
                          .is_transaction_index_empty = message.txn_index_empty};
  TRY_ASSIGN(segment.partition, parse_partition(std::move(message.remote_log_segment_id.topic_id_partition)));
  TRY_ASSIGN(segment.epochs, parse_epochs(message));
  TRY_ASSIGN(segment.state, parse_state(message.remote_log_segment_state, SegmentState::kDeleteFinished));
  return segment;
}

base::Result<MetadataRecord> from_message(UpdateMessage message) {
  SegmentUpdate update{.id = message.remote_log_segment_id.id,
                       .broker = kafka::NodeId(message.broker_id),
                       .event_timestamp_ms = message.event_timestamp_ms,
                       .custom_metadata = std::move(message.custom_metadata)};
  TRY_ASSIGN(update.partition, parse_partition(std::move(message.remote_log_segment_id.topic_id_partition)));
  TRY_ASSIGN(update.state, parse_state(message.remote_log_segment_state, SegmentState::kDeleteFinished));
  return update;
}

base::Result<MetadataRecord> from_message(DeletionMessage message) {
  PartitionDeletion deletion{.broker = kafka::NodeId(message.broker_id),
                             .event_timestamp_ms = message.event_timestamp_ms};
  TRY_ASSIGN(deletion.partition, parse_partition(std::move(message.topic_id_partition)));
  TRY_ASSIGN(deletion.state,
             parse_state(message.remote_partition_delete_state, PartitionDeletionState::kFinished));
  return deletion;
}

template <typename Message>
base::Result<MetadataRecord> decode_as(base::ByteReader& reader) {
  TRY_ASSIGN(Message message, kafka::decode<Message>(reader, kRecordVersion));
  if (reader.remaining() != 0) {
    return base::fail(base::Errc::kCorrupt,
                      fmt::format("{} unexpected bytes after a {}", reader.remaining(), Message::kName));
  }
  return from_message(std::move(message));
}

// This is Java's Long.hashCode.
std::uint32_t java_long_hash(std::uint64_t value) {
  return static_cast<std::uint32_t>(value ^ (value >> 32));
}

}  // namespace

base::Result<base::Bytes> encode_record(const MetadataRecord& record) {
  return std::visit([](const auto& value) { return encode_framed(to_message(value)); }, record);
}

base::Result<MetadataRecord> decode_record(base::ByteSpan bytes) {
  base::ByteReader reader(bytes);
  const std::uint32_t frame_version = reader.read_unsigned_varint();
  const std::uint32_t type = reader.read_unsigned_varint();
  const std::uint32_t version = reader.read_unsigned_varint();
  if (reader.failed()) return base::fail(base::Errc::kCorrupt, reader.failure());
  if (frame_version == kFrameVersion && version == kRecordVersion) {
    if (type == SegmentMessage::kRecordKey) return decode_as<SegmentMessage>(reader);
    if (type == UpdateMessage::kRecordKey) return decode_as<UpdateMessage>(reader);
    if (type == DeletionMessage::kRecordKey) return decode_as<DeletionMessage>(reader);
  }
  // Type 3, the segment snapshot, names no partition and is not written to the topic.
  return base::fail(base::Errc::kUnsupported,
                    fmt::format("unsupported record header: frame version {}, type {}, version {}",
                                frame_version, type, version));
}

kafka::PartitionId metadata_partition(const TopicIdPartition& partition, std::int32_t count) {
  // This is Java's Objects.hash of the three values.
  std::uint32_t hash = 1;
  for (const std::uint32_t part : {java_long_hash(partition.topic_id.least_significant),
                                   java_long_hash(partition.topic_id.most_significant),
                                   static_cast<std::uint32_t>(partition.partition.value())})
    hash = 31 * hash + part;
  std::array<std::uint8_t, 4> key{};
  base::store_be(key.data(), hash);
  return kafka::PartitionId(kafka::partition_for_key(key, count));
}

}  // namespace penstock::remote
