// Sends the records of the console producer, whose tags are their line numbers.
//
// Bounds:   its buffer is bounded, and send() waits for space in it.
// Lifetime: the outcomes outlive it. Call flush() before it is destroyed.
// Threads:  one.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "base/config.h"
#include "base/error.h"
#include "cli/producer/line_outcomes.h"
#include "cli/producer/record_chunk.h"

namespace penstock::producer {

struct ConsoleSettings {
  std::string bootstrap;
  base::Properties properties;  // They are validated.
  bool is_sync = false;         // Each record is acknowledged before the next is sent.
};

class RecordProducer {
 public:
  virtual ~RecordProducer() = default;

  virtual std::size_t record_bytes_max() const = 0;
  // Each record gets an outcome. One that cannot be sent does not affect the others.
  // Returns false if the producer has stopped. flush() then returns the cause.
  virtual bool send(RecordChunk records) = 0;
  // Waits until each record is acknowledged or has timed out. After an interrupt, it waits at most
  // kInterruptedWait. ERRORS: those of send_records().
  virtual base::Result<> flush() = 0;
};

// ERRORS: kInvalidArgument; kPermissionDenied if the credentials are rejected.
base::Result<std::unique_ptr<RecordProducer>> open_batching_producer(ConsoleSettings settings,
                                                                     LineOutcomes& outcomes);
// This is for the properties that property_for_librdkafka() finds. ERRORS: the same.
base::Result<std::unique_ptr<RecordProducer>> open_rdkafka_producer(ConsoleSettings settings,
                                                                    LineOutcomes& outcomes);

}  // namespace penstock::producer
