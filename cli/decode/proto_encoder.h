// Encodes JSON as a Protobuf message, which reverses ProtoConverter. It also accepts the camel-case names and
// quoted numbers of Protobuf's JSON mapping.
//
// Like generated code, it orders fields by number and omits implicit defaults, so that a key has the same
// bytes and the same partition as an application's.
//
// Threads: a pure function.
#pragma once

#include <google/protobuf/descriptor.h>

#include "cli/decode/json_document.h"

namespace penstock::decode {

// ERRORS: kInvalidArgument, kLimitExceeded.
base::Result<> append_proto(const google::protobuf::Descriptor& message, const JsonValue& value,
                            std::string& out);

}  // namespace penstock::decode
