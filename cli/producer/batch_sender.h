// Sends the records of a source to one topic. It batches with an Accumulator, and keeps up to
// max.in.flight.requests.per.connection requests under way to each broker.
//
// librdkafka cannot stand in for it: that sends one partition per request, replaces the timestamp 0, and
// takes several times the CPU time. The tools use it only for the properties that this lacks.
//
// Threads: send_records() blocks the calling thread, on which it calls the source.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/client/session.h"
#include "cli/producer/record_source.h"

namespace penstock::producer {

struct SenderOptions {
  std::string topic;
  BatchingOptions batching;
  cli::AdminOptions client;
  std::int16_t acks = -1;
  base::milliseconds request_timeout{};
  base::milliseconds block_max{};
  // Without it, a record waits for buffer space until earlier ones have timed out.
  std::optional<base::milliseconds> buffer_wait_max{};
  base::milliseconds metadata_age_max{};
};

struct WireTotals {
  std::int64_t requests = 0;
  std::int64_t responses = 0;
  std::int64_t records = 0;
  std::int64_t outgoing_bytes = 0;
  std::int64_t incoming_bytes = 0;
};

// Returns a property that only librdkafka implements, such as transactional.id, if there is one.
// ERRORS: those of reading the TLS and SASL properties.
base::Result<std::optional<std::string>> property_for_librdkafka(const base::Properties& properties);

// Reads validated properties, and warns of those that it ignores. REQUIRES: property_for_librdkafka() finds
// nothing. ERRORS: kInvalidArgument; those of reading the TLS and SASL properties.
base::Result<SenderOptions> sender_options_of(const std::string& bootstrap, std::string topic,
                                              base::Properties properties, BatchingOptions defaults);

// Returns when the source has ended and each record has an outcome, or kInterruptedWait after Ctrl-C.
// ERRORS: kPermissionDenied; kUnavailable without a broker or the topic within max.block.ms.
base::Result<WireTotals> send_records(const SenderOptions& options, RecordSource& source);

}  // namespace penstock::producer
