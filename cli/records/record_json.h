// The JSON form of a record, which `consume -o json` prints and `produce --input json` reads.
//
// A record is one line with the fields headers, key, offset, partition, timestamp, topic and value. A header
// has a key and a value. Bytes that are not UTF-8 are in keyBase64 or valueBase64 instead.
//
// Threads: pure functions.
#pragma once

#include <optional>
#include <string_view>

#include "cli/decode/json_writer.h"
#include "cli/records/line_reader.h"
#include "cli/records/record_decoder.h"

namespace penstock::cli {

// A part that was decoded replaces its bytes, and adds keySchema or valueSchema. One that failed to decode
// keeps its bytes, and adds keyError or valueError.
void write_record_json(std::string_view topic, const OutputRecord& record,
                       const std::optional<DecodedPart>& key, const std::optional<DecodedPart>& value,
                       decode::JsonWriter& out);

// Only the value is required, and the topic and the offset are ignored.
// ERRORS: kInvalidArgument for an unknown field, a wrong type or a decoded part.
base::Result<InputRecord> read_record_json(std::string_view line);

}  // namespace penstock::cli
