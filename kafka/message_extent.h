// Measures what an encoded message contains, without allocating, so that memory can be reserved before it is
// decoded.
//
// Threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/bytes.h"
#include "kafka/descriptor.h"

namespace penstock::kafka {

struct MessageExtent {
  std::size_t encoded_bytes = 0;
  std::size_t entries = 0;  // These are the structs and strings in arrays, such as topics and partitions.
  std::size_t numbers = 0;  // These are the integers and UUIDs in arrays, except for single bytes.
  std::size_t text_bytes =
      0;  // These are the contents of strings, bytes and byte arrays, but not of records.
  // This counts a string once for each array element below it, such as a topic's name for each partition.
  std::size_t inherited_bytes = 0;
};

// Stops early at a malformed field, or once it has found more than `entries_max` entries. In the first case,
// the result still covers everything that decode_message() allocates before it fails.
// REQUIRES: the message has that version.
MessageExtent measure_message(const MessageDescriptor& message, std::int16_t version, base::ByteSpan bytes,
                              std::size_t entries_max);

}  // namespace penstock::kafka
