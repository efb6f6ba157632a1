// Converts the bytes of a file to valid UTF-8. This header is internal to the reader.
//
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>

namespace penstock::document {

inline constexpr std::string_view kByteOrderMark = "\uFEFF";

struct DecodedText {
  std::string text;
  int first_invalid_line = 0;  // The first line in which something became U+FFFD, or 0.
};

// A byte order mark selects UTF-16 and is removed. Any other input is UTF-8.
DecodedText decode_text(std::string_view bytes);
DecodedText decode_utf8(std::string_view bytes);

// LF, CRLF and CR each count as one line break.
int count_line_breaks(std::string_view text);

}  // namespace penstock::document
