// Resolves YAML scalars to the JSON values that kubectl sends. This header is internal to the reader.
//
// Source: YAML 1.1 as go-yaml v2 implements it. Dates and base 60 numbers stay strings.
// Threads: pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "base/error.h"

namespace penstock::document {

inline constexpr std::string_view kStandardTagPrefix = "tag:yaml.org,2002:";

// Resolves a scalar that has neither quotes nor a tag.
nlohmann::json resolve_plain(std::string text);
// ERRORS: kInvalidArgument if the text is not of the tag's type.
base::Result<nlohmann::json> resolve_tagged(std::string_view tag, std::string text);

// kubectl sends 1.0 and 1e3 as integers, and an integer above the range of int64 as a float.
nlohmann::json normalize_number(nlohmann::json value);
// Returns the JSON key for a resolved scalar. Null has none.
std::optional<std::string> key_text(const nlohmann::json& value);

// Quotes, escapes and shortens input for an error message.
std::string excerpt(std::string_view text);

}  // namespace penstock::document
