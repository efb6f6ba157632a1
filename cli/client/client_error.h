// What librdkafka and the admin client say when something is wrong, in words that help a person.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace penstock::cli {

// "localhost:8080 does not answer as a Kafka broker: ...". Empty for what adds nothing to the errors before
// it.
std::string explain_client_error(std::string_view text);

// The error of one item of an answer: the broker's message, else the code's text.
base::Error item_error(std::int16_t code, const std::optional<std::string>& message);

}  // namespace penstock::cli
