// The Protobuf files that Confluent's serializers import without registering them: google/protobuf,
// google/type and confluent. Each has only the declarations that determine the encoding.
//
// Threads: a pure function.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace penstock::decode {

// Returns the text of the file, if it is built in.
std::optional<std::string> builtin_proto(std::string_view path);

}  // namespace penstock::decode
