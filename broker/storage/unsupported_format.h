// Tells intact data in a format that Penstock does not support from corruption. Corruption may be truncated,
// repaired or rebuilt. Unsupported data stays unchanged, and its reader fails with the errors built here.
//
// Source: Kafka's LegacyRecord for message formats 0 and 1.
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

#include "base/bytes.h"
#include "base/error.h"

namespace penstock::storage {

struct SegmentBytes {
  std::string_view path;
  std::int64_t end = 0;
  // Returns at least `size` bytes from `position` on, unless the file ends earlier. They are valid until the
  // next call.
  std::function<base::Result<base::ByteSpan>(std::int64_t position, std::size_t size)> read;
};

// Call it where a record batch was expected, but is not. It succeeds if the bytes there are corrupt.
// ERRORS: kUnsupported if an intact entry of another message format starts at `position`; those of `read`.
base::Result<> reject_unsupported_format(const SegmentBytes& segment, std::int64_t position);

// Adds the path and the remedy to the kUnsupported error of a checkpoint, a manifest or a producer snapshot.
base::Error unsupported_file(std::string_view path, const base::Error& error);

}  // namespace penstock::storage
