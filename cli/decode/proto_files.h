// Builds libprotobuf's descriptors of a schema and its imports. A text is either a .proto file or a
// FileDescriptorProto in base64, because registries return both.
//
// Threads: any.
#pragma once

#include <google/protobuf/descriptor.h>

#include "base/error.h"
#include "cli/decode/schema.h"

namespace penstock::decode {

inline bool is_proto_descriptor(std::string_view text) {
  return text.find_first_of(" ;{\n") == std::string_view::npos;
}

// Returns the schema's own file, which the pool owns. An import may be missing if no field needs it.
// ERRORS: kInvalidArgument, kLimitExceeded.
base::Result<const google::protobuf::FileDescriptor*> build_proto_files(
    const SchemaSource& source, google::protobuf::DescriptorPool& pool);

}  // namespace penstock::decode
