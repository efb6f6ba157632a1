// Checks strings against the values of JSON Schema's keyword "format".
//
// Threads: any.
#pragma once

#include <string>
#include <string_view>

namespace penstock::decode {

using FormatCheck = bool (*)(const std::string& text);

// Returns null if the format cannot be checked.
FormatCheck find_format_check(std::string_view format);

}  // namespace penstock::decode
