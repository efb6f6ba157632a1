// Kafka's numeric deserializers: big-endian numbers, printed as Java's toString() prints them.
//
// Source:  org.apache.kafka.common.serialization in Apache Kafka 4.4, and Double.toString() in Java 19.
// Threads: pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace penstock::decode {

enum class NumberType { kShort, kInteger, kLong, kFloat, kDouble };

// `name` is the start of the class's name, such as "Long", in any case.
std::optional<NumberType> find_number_type(std::string_view name);

// ERRORS: kCorrupt if the size is not that of the type.
base::Result<std::string> java_number_text(NumberType type, std::string_view bytes);

}  // namespace penstock::decode
