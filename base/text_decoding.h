// Unicode conversions, by Boost.Locale. Text is UTF-8, or what its byte order mark says.
//
// Threads: pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace penstock::base {

inline constexpr std::string_view kByteOrderMark = "\uFEFF";
// This follows the name of a value in the error for bytes that are not UTF-8.
inline constexpr std::string_view kNotUtf8 =
    R"(is not valid UTF-8; save the file as UTF-8, or write each character outside ASCII as \uXXXX)";

// Removes a byte order mark, and converts the text if the mark says that it is UTF-16. Other bytes stay as
// they are, because a comment may hold anything. The caller checks its values with is_well_formed_utf8().
// ERRORS: kInvalidArgument for invalid UTF-16.
Result<std::string> decode_by_byte_order_mark(std::string_view bytes);
// Returns nothing if a surrogate is unpaired.
std::optional<std::string> utf16_to_utf8(std::u16string_view units);

// Returns the size of the character that `text` begins with, or 0 if it is invalid or `text` is empty.
std::size_t utf8_sequence_bytes(std::string_view text);
bool is_well_formed_utf8(std::string_view bytes);
// Replaces each byte that is not part of a character.
std::string replace_invalid_utf8(std::string_view bytes, std::string_view replacement = "\uFFFD");

// LF, CRLF and CR each count as one line break.
int count_line_breaks(std::string_view text);

}  // namespace penstock::base
