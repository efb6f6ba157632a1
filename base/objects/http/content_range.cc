#include "base/objects/http/content_range.h"

#include <string>

#include <re2/re2.h>

namespace penstock::objects::http {

std::optional<ContentRange> parse_content_range(std::string_view text) {
  static const RE2 kRange(R"(bytes (\d+)-(\d+)/(\d+))");
  ContentRange range;
  const bool is_valid =
      RE2::FullMatch(std::string(text), kRange, &range.first, &range.last, &range.object_bytes) &&
      range.first <= range.last && range.last < range.object_bytes;
  return is_valid ? std::optional(range) : std::nullopt;
}

}  // namespace penstock::objects::http
