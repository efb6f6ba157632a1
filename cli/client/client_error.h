// What librdkafka and the admin client say when something is wrong, in words that help a person.
//
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>

namespace penstock::cli {

// "localhost:8080 does not answer as a Kafka broker: ...". Empty for what adds nothing to the errors before
// it.
std::string explain_client_error(std::string_view text);

}  // namespace penstock::cli
