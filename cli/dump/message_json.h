// Any message as the JSON that Kafka's tools print of it: the fields of its version in their order, tagged
// ones only when they are set, bytes in base64.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/error.h"
#include "kafka/descriptor.h"

namespace penstock::dump {

// The JSON of a field that is to be shown in another way; nullopt for the others. It sees them in their
// order.
using FieldText =
    std::function<std::optional<std::string>(const kafka::FieldDescriptor& field, const void* member)>;

// ERRORS: those of kafka::decode_message().
base::Result<std::string> message_json(const kafka::MessageDescriptor& type, std::int16_t version,
                                       base::ByteSpan bytes, const FieldText& special = {});

// As Java prints a double: "1024.0", "1.0E7".
std::string double_text(double number);

}  // namespace penstock::dump
