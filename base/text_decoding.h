// Converts the text files that editors, shells and spreadsheets save to UTF-8.
//
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>

namespace penstock::base {

// Removes a byte order mark, and converts the text if the mark says that it is UTF-16. Text without a mark is
// returned as it is.
std::string decode_by_byte_order_mark(std::string_view bytes);

bool is_well_formed_utf8(std::string_view bytes);
std::string latin1_to_utf8(std::string_view bytes);
// An unpaired surrogate becomes '?', as it does when Java encodes a string.
std::string utf16_to_utf8(std::u16string_view units);

}  // namespace penstock::base
