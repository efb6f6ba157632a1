// Selects records by their key, by text, or by a field, for the console's search and `penstock consume`.
//
// Bounds:  it builds no tree, and stops at a value that is nested deeper than base::kJsonDepthMax.
// Threads: a filter is immutable, so any thread may use it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "cli/decode/exact_number.h"

namespace re2 {
class RE2;
}

namespace penstock::decode {

// Matches JSON in which a field has a given value, as in `address.city=Zürich`.
// A path passes through arrays, of which any element may match. A value in quotes matches only a string.
class FieldFilter {
 public:
  // ERRORS: kInvalidArgument.
  static base::Result<FieldFilter> parse(std::string_view text);

  // Reads only as far as the first match or syntax error.
  bool matches(std::string_view json) const;

 private:
  class Matcher;

  std::string path_;  // A dot follows each name.
  std::string literal_, unquoted_;
  std::optional<ExactNumber> number_;
};

// Matches bytes that contain a text, in any case. In JSON, it also matches the text with its escapes decoded.
class TextFilter {
 public:
  explicit TextFilter(std::string_view text);

  bool matches(std::optional<std::string_view> bytes) const;

 private:
  std::shared_ptr<const re2::RE2> pattern_;
};

// Returns whether a key is exactly `wanted`, as bytes or as the JSON that it was decoded to.
bool is_wanted_key(std::string_view wanted, std::optional<std::string_view> bytes,
                   std::optional<std::string_view> json);

}  // namespace penstock::decode
