// Decodes Avro's binary encoding. A union becomes its value, and a logical type becomes text.
//
// libavro's reader is not used, because it trusts the payload. See docs/adr/0044-record-decoding.md.
//
// Source:  the Apache Avro specification, version 1.12.
// Threads: any.
#pragma once

#include "cli/decode/schema.h"

namespace penstock::decode {

// ERRORS: kInvalidArgument.
base::Result<SharedSchema> compile_avro_schema(const SchemaSource& source);

}  // namespace penstock::decode
