// The two parsers that feed a TreeBuilder. This header is internal to the reader.
//
// Both take valid UTF-8 that starts on line `first_line` of its file. Neither one recurses.
// Errors: those of reader.h. Threads: pure functions.
#pragma once

#include <string_view>

#include "operator/kube/document/tree_builder.h"

namespace penstock::document {

// Parses all documents with libyaml.
base::Result<> parse_yaml(std::string_view text, int first_line, TreeBuilder& builder);

// Parses the first JSON value and returns the number of bytes that it consumed.
base::Result<std::size_t> parse_json_value(std::string_view text, int first_line, TreeBuilder& builder);

}  // namespace penstock::document
