// A RecordSink receives the records of a consumer, and decides when the consumer stops.
//
// Threads: calls never overlap. is_finished() runs on the reactor, and the others on the blocking pool, so
// that a slow output does not delay heartbeats.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/error.h"
#include "kafka/record.h"

namespace penstock::consumer {

struct ConsumedRecord {
  std::string_view topic;
  std::int32_t partition = 0;
  const kafka::Record& record;
  bool is_log_append_time = false;
  std::optional<std::int16_t> delivery_count{};  // Only a share group counts deliveries.
};

class RecordSink {
 public:
  virtual ~RecordSink() = default;

  virtual bool wants_records() const = 0;
  // Returns true if the sink wants no more records, or has waited long enough for one.
  virtual bool is_finished() const = 0;
  // Returns an error if the sink cannot process this record, which then does not count as consumed.
  virtual base::Result<> write(const ConsumedRecord& record) = 0;
  // Records are committed or acknowledged only after this has succeeded.
  virtual base::Result<> flush() = 0;
};

}  // namespace penstock::consumer
