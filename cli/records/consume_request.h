// Describes what a TopicConsumer reads, and how it reports back. The callbacks run on the consumer's thread,
// and each may be empty.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/config.h"
#include "base/error.h"
#include "cli/client/rdkafka_handle.h"

namespace penstock::cli {

struct ConsumeRequest {
  std::string topic;
  bool is_pattern = false;  // `topic` is a regular expression (--include).
  std::string bootstrap;
  std::optional<std::string> group;
  std::optional<std::int32_t> partition;
  std::int64_t start_offset = RD_KAFKA_OFFSET_END;  // This is where `partition` starts.
  std::optional<std::int64_t> messages_max;
  std::optional<std::int64_t> timeout_ms;
  base::Properties consumer_properties;  // The caller has validated them.
  // Writes out every record that the consumer has returned. Their offsets are committed only if it succeeds.
  std::function<base::Result<>()> flush;
  // Receives the number of assigned partitions after each rebalance.
  std::function<void(int)> on_assignment;
  // Receives librdkafka's statistics as JSON, if statistics.interval.ms is set.
  std::function<void(std::string_view)> on_statistics;
};

}  // namespace penstock::cli
