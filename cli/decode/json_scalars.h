// Reads the numbers and bytes of Avro and Protobuf from JSON values, which reverses JsonWriter.
//
// Threads: pure functions.
#pragma once

#include <string>

#include "cli/decode/mismatch.h"

namespace penstock::decode {

// The two templates read a value's text, so they also accept a number in quotes.

// The type has 32 or 64 bits. A number such as 1.0 or 1e3 counts as an integer.
template <typename Integer>
Matched<Integer> integer_of(const JsonValue& value);
// It rounds, but a number beyond the type's range is a mismatch.
template <typename Real>
Matched<Real> real_of(const JsonValue& value);

// Returns whether the value is "NaN", "Infinity" or "-Infinity".
bool is_non_finite(const JsonValue& value);

// Accepts both alphabets of base64, with or without padding.
Matched<std::string> bytes_of(const JsonValue& value);

}  // namespace penstock::decode
