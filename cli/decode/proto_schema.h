// A Protobuf schema, which selects the message that a record's message indexes name.
//
// Threads: any.
#pragma once

#include "cli/decode/schema.h"

namespace penstock::decode {

// ERRORS: kInvalidArgument, kLimitExceeded.
base::Result<SharedSchema> compile_proto_schema(const SchemaSource& source);

}  // namespace penstock::decode
