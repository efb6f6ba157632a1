// Matches JSON in which a field has a given value, as in `address.city=Zürich`.
//
// A path passes through arrays, of which any element may match. A value in quotes matches only a string.
//
// Bounds:  it builds no tree, and stops at an object that is nested deeper than base::kJsonDepthMax.
// Threads: a filter is immutable, so any thread may use it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "cli/decode/exact_number.h"

namespace penstock::console {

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
  std::optional<decode::ExactNumber> number_;
};

}  // namespace penstock::console
