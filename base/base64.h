// Base64 (RFC 4648), by Abseil.
//
// Threads: pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace penstock::base {

// These return nothing for invalid text. They ignore whitespace, and do not require the padding.
std::optional<std::string> decode_base64(std::string_view text);
std::optional<std::string> decode_base64url(std::string_view text);

// With padding, as Secrets hold it.
std::string encode_base64(std::string_view bytes);
// The alphabet of URLs and file names, without padding.
std::string encode_base64url(std::string_view bytes);

}  // namespace penstock::base
