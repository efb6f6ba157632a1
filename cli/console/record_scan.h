// One step of a search: the records of one fetch that match.
//
// Bounds:  a step ends behind the batch that brings it to kStepBytesMax, decompressed; it keeps `limit`
//          records, their fields cut. It also ends after the record that brings decoding to that size.
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/bytes.h"
#include "base/error.h"
#include "cli/decode/field_decoder.h"
#include "cli/decode/record_filter.h"
#include "kafka/client/committed_cursor.h"

namespace penstock::console {

inline constexpr std::size_t kStepBytesMax = 16 << 20;

struct RecordQuery {
  std::int64_t from = 0, to = 0;               // `to` is not included.
  std::optional<std::string> key{};            // The whole key.
  std::optional<std::string> text{};           // Anywhere in key, value or headers, in any case.
  std::optional<decode::FieldFilter> field{};  // It applies to the value, decoded or plain JSON.
  std::size_t limit = 1;
  bool keeps_last = false;  // Of more than `limit`. Else the step ends with the last that fits.
  bool is_whole = false;    // Fields are cut at a megabyte, not at a few kilobytes.
  // If this is set, `key` and `text` also match the decoded JSON. The function fills in the field's topic.
  std::function<std::optional<decode::DecodedField>(decode::EncodedField)> decode{};
};

struct Fetched {
  base::ByteSpan batches;
  kafka::AbortedTransactions aborted{};
  std::int64_t last_stable = INT64_MAX;
};

struct Field {
  std::string bytes;  // Perhaps only the first.
  std::size_t size = 0;
  std::optional<decode::DecodedField> decoded{};  // Its JSON may be cut too.
  std::size_t decoded_size = 0;
};

struct Found {
  std::int64_t offset = 0, timestamp = 0;
  std::optional<Field> key{}, value{};
  std::vector<std::pair<std::string, std::optional<Field>>> headers{};
  std::int32_t header_count = 0;
  const char* transaction =
      nullptr;  // "aborted"; "pending" while readers of committed records wait before it.
  bool is_cut = false;
  std::string flaw{};  // When this stands for a batch that cannot be read, and so may match: why.
};

struct Step {
  std::deque<Found> records{};
  std::int64_t next = 0;  // Where the next step begins; `from` when there was no whole batch.
  std::size_t looked = 0, bytes = 0, dropped = 0;
  std::size_t undecoded = 0;  // A filter rejected this many records that could not be decoded.
  std::optional<std::int64_t> first_timestamp{}, last_timestamp{};  // Of all that it has looked at.
};

// ERRORS: kCorrupt, kUnsupported, naming the offset, when not even the header of the first batch can be read.
// A later one ends the step.
base::Result<Step> scan_records(Fetched fetched, const RecordQuery& query);

// A field is {size, cut} with `text`, or with `base64` when it is not UTF-8 or has control characters.
// If a schema applies, it also has `error`, or `decoded`: {size, cut, text, type, name} and perhaps
// `schemaId`. The decoded JSON travels as text, so that the browser rounds no number.
nlohmann::json json_of(const Step& step, std::int32_t partition);

}  // namespace penstock::console
