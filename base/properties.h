// The reader of .properties files, for the broker, the operator and the tools. base/config.h declares
// parse_properties(), which returns the same entries as a map.
//
// The syntax is that of java.util.Properties. Kafka reads the bytes as ISO-8859-1, and so does this reader,
// with two exceptions: a byte order mark selects the encoding, and a key or value that is well-formed UTF-8
// is read as UTF-8. Earlier releases read and wrote such files, and a path in them must not change.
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
