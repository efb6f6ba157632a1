// Converts the text files that editors, shells and spreadsheets save to UTF-8.
//
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>

namespace penstock::base {

inline constexpr std::string_view kByteOrderMark = "\uFEFF";

struct DecodedText {
  std::string text;
  int first_invalid_line = 0;  // This is the first line in which something was replaced, or 0.
};

// Removes a byte order mark, and converts the text if the mark says that it is UTF-16. Text without a mark is
// returned as it is.
std::string decode_by_byte_order_mark(std::string_view bytes);
// Decodes like decode_by_byte_order_mark(), but replaces everything that is not valid Unicode with U+FFFD.
DecodedText decode_to_valid_utf8(std::string_view bytes);
// Replaces each byte that is not part of a UTF-8 character with U+FFFD.
DecodedText repair_utf8(std::string_view bytes);

bool is_well_formed_utf8(std::string_view bytes);
std::string latin1_to_utf8(std::string_view bytes);
// An unpaired surrogate becomes '?', as it does when Java encodes a string.
std::string utf16_to_utf8(std::u16string_view units);

// LF, CRLF and CR each count as one line break.
int count_line_breaks(std::string_view text);

}  // namespace penstock::base
