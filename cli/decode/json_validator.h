// Validates a value against a compiled JSON schema, and reports the first mismatch.
//
// Bounds:  those of MatchBudget.
// Threads: a pure function.
#pragma once

#include "cli/decode/json_rules.h"

namespace penstock::decode {

// ERRORS: kInvalidArgument, which names the field; kLimitExceeded.
base::Result<> validate_json(const JsonRules& rules, const JsonValue& value);

}  // namespace penstock::decode
