// The record values of the topic __remote_log_metadata, and the partition that each goes to. Keys are null.
//
// Source:  Kafka's RemoteLogMetadataSerde and RemoteLogMetadataTopicPartitioner.
// Threads: These are pure functions.
#pragma once

#include <cstdint>

#include "base/bytes.h"
#include "base/error.h"
#include "broker/remote/segment_metadata.h"

namespace penstock::remote {

// ERRORS: kInvalidArgument (the topic name is too long for the format).
base::Result<base::Bytes> encode_record(const MetadataRecord& record);

// ERRORS: kUnsupported (an unknown frame, type or version), kCorrupt (malformed bytes or impossible values).
base::Result<MetadataRecord> decode_record(base::ByteSpan bytes);

// All records of one topic partition go to this partition, which orders them. REQUIRES: count > 0.
kafka::PartitionId metadata_partition(const TopicIdPartition& partition, std::int32_t count);

}  // namespace penstock::remote
