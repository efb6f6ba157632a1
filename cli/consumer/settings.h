// The settings of the consumers that use the group protocols of KIP-848 and KIP-932, which librdkafka 2.0
// lacks.
//
// The defaults are those of Kafka's Java consumer.
// Threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/clock.h"

namespace penstock::consumer {

enum class GroupType : std::uint8_t { kConsumer, kShare };
enum class OffsetReset : std::uint8_t { kEarliest, kLatest, kByDuration, kNone };
// These are the values of the wire protocol.
enum class AcknowledgeType : std::int8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3 };

struct Settings {
  GroupType type = GroupType::kConsumer;
  std::string group;
  std::string topic;
  bool is_pattern = false;  // `topic` is a regular expression that must match the whole name.
  bool excludes_internal_topics = true;
  bool creates_topic = true;
  std::optional<std::string> rack;
  bool checks_crcs = true;
  std::int32_t fetch_bytes_min = 1;
  std::int32_t fetch_bytes_max = 50 << 20;
  std::int32_t fetch_wait_ms = 500;
  base::Duration metadata_age_max = base::seconds(300);

  // These apply to consumer groups.
  std::optional<std::string> instance_id;
  std::optional<std::string> assignor;
  std::int32_t rebalance_timeout_ms = 300'000;
  std::int32_t partition_bytes_max = 1 << 20;
  bool is_read_committed = false;
  bool commits = true;
  base::Duration commit_interval = base::seconds(5);
  OffsetReset offset_reset = OffsetReset::kLatest;
  std::int64_t offset_reset_duration_ms = 0;
  bool continues_at_log_start = false;  // For an offset outside the log, this replaces offset_reset.

  // These apply to share groups.
  AcknowledgeType acknowledge_type = AcknowledgeType::kAccept;
  bool rejects_on_error = false;  // This covers unreadable batches, and records that the sink fails on.
  std::int32_t records_max = 500;
  bool is_record_limit = false;  // The broker does not round `records_max` up to whole batches.
};

}  // namespace penstock::consumer
