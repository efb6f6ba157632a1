// The key and value of a record as kafka-dump-log shows them. What cannot be decoded is said in their place.
//
// Source: Kafka's DumpLogSegments; KIP-631 (frames of metadata records), KIP-915 (records of coordinators).
// Threads: pure functions.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "kafka/record.h"

namespace penstock::dump {

struct Decoded {
  std::optional<std::string> key;
  std::optional<std::string> value;
};
using Decoder = std::function<Decoded(const kafka::Record& record)>;

// By the names of Java's classes; empty is StringDecoder. ERRORS: kUnsupported for one that is not Kafka's
// own.
base::Result<Decoder> class_decoder(std::string_view of_keys, std::string_view of_values);

Decoded decode_metadata(const kafka::Record& record);
Decoded decode_group(const kafka::Record& record);
Decoded decode_transaction(const kafka::Record& record);
Decoded decode_share_state(const kafka::Record& record);

// "endTxnMarker: COMMIT coordinatorEpoch: 0", "LeaderChange: {...}".
std::string control_text(const kafka::Record& record);

}  // namespace penstock::dump
