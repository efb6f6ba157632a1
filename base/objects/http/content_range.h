// Parses the header Content-Range (RFC 9110).
//
// Threads: a pure function.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace penstock::objects::http {

struct ContentRange {
  std::int64_t first = 0;
  std::int64_t last = 0;
  std::int64_t object_bytes = 0;
};

// Parses "bytes 0-9/100".
std::optional<ContentRange> parse_content_range(std::string_view text);

}  // namespace penstock::objects::http
