// Azure turns a backslash in a name into a slash, which would give two keys one blob. A backslash is
// therefore stored as U+FF3C, which no valid key contains.
//
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/text.h"

namespace penstock::objects::azure {

inline constexpr std::string_view kFullwidthBackslash = "\xEF\xBC\xBC";

inline std::string blob_name_of(std::string_view key) {
  return base::replace_all(std::string(key), "\\", kFullwidthBackslash);
}

inline std::string key_of_blob(const std::string& name) {
  return base::replace_all(name, kFullwidthBackslash, "\\");
}

}  // namespace penstock::objects::azure
