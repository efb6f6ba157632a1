// The names and wire types of Protobuf fields.
//
// libprotobuf 3.21 rejects proto3 fields whose names differ only in case and underscores, such as "deleted"
// and Debezium's "__deleted". Registries accept them, so such a field has another name in its descriptor.
//
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

#include "cli/decode/proto_wire.h"

namespace penstock::decode {

// It also changes the nested messages.
void rename_conflicting_fields(google::protobuf::DescriptorProto& message);
// Returns the field's name in the schema.
std::string_view declared_name(const google::protobuf::FieldDescriptor& field);
// Restores the names in a text that libprotobuf printed.
std::string with_declared_names(std::string text);

WireType wire_type_of(const google::protobuf::FieldDescriptor& field);

}  // namespace penstock::decode
