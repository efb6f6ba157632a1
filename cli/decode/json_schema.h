// Decodes the payload of a JSON Schema record, which is already JSON. It checks the syntax and removes the
// whitespace, but does not validate the value against the schema. Only encoding does, so only encoding needs
// a valid schema.
//
// Threads: any.
#pragma once

#include "cli/decode/schema.h"

namespace penstock::decode {

// Returns whether the text has a keyword or a type that JSON Schema has and Avro lacks.
bool looks_like_json_schema(std::string_view text);

SharedSchema json_schema(const SchemaSource& source);

}  // namespace penstock::decode
