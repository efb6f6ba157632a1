// Trimming, splitting and ASCII case conversion. Config values follow Java's rules instead, which are in
// base/config_text.h.
//
// Lifetime: a returned view points into the text that was passed.
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace penstock::base {

inline constexpr std::string_view kAsciiWhitespace = " \t\n\v\f\r";

// These functions remove any of `characters` from both ends, from the start, or from the end of the text.
std::string_view trim(std::string_view text, std::string_view characters = kAsciiWhitespace);
std::string_view trim_start(std::string_view text, std::string_view characters = kAsciiWhitespace);
std::string_view trim_end(std::string_view text, std::string_view characters = kAsciiWhitespace);

// Keeps empty parts, so there is always one more part than there are separators.
std::vector<std::string_view> split(std::string_view text, char separator);
// Splits like split(), but drops the last part if it is empty. Use it for lines.
std::vector<std::string_view> split_terminated(std::string_view text, char terminator);
// Splits at any of the separators and drops empty words.
std::vector<std::string> split_words(std::string_view text, std::string_view separators);
// Splits at commas, removes the spaces around each item, and drops empty items.
std::vector<std::string> split_list(std::string_view text);

// These functions convert only ASCII letters.
std::string to_lower(std::string_view text);
std::string to_upper(std::string_view text);

// Replacements are not searched again. REQUIRES: `from` is not empty.
std::string replace_all(std::string text, std::string_view from, std::string_view to);

}  // namespace penstock::base
