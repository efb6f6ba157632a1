// The reader of .properties files, for the broker, the operator and the tools. base/config.h declares
// parse_properties(), which returns the same entries as a map.
//
// The syntax is that of java.util.Properties. The text is UTF-8, or what its byte order mark says, while
// Kafka reads it as ISO-8859-1. A comment may hold any bytes.
//
// Threads: pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace penstock::base {

inline constexpr std::size_t kPropertiesBytesMax = 4 << 20;

struct PropertyEntry {
  std::string key;
  std::string value;
  int line = 0;           // The line on which the entry begins, counted from 1.
  bool has_utf8 = false;  // The entry has unescaped UTF-8, which Java reads as other characters.
};

// Returns the entries in the order of the file, including those that a later one replaces.
// ERRORS: kInvalidArgument naming the line; kLimitExceeded.
Result<std::vector<PropertyEntry>> parse_property_entries(std::string_view bytes);

// Returns the warning for an entry that `has_utf8`. It omits the value, which may be a password.
std::string utf8_property_warning(std::string_view path, const PropertyEntry& entry);

}  // namespace penstock::base
