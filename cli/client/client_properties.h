// The properties of Kafka's Java producer, consumer and admin client: their types, their valid values, and
// the combinations that the clients reject. The ssl.*, sasl.* and security.* properties are read elsewhere.
//
// Source: ProducerConfig, ConsumerConfig and AdminClientConfig of Apache Kafka 4.4.
// Threads: pure functions, except for warn_ignored_property(), which is for one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/config.h"
#include "base/error.h"

namespace penstock::cli {

enum class ClientType : char { kProducer = 'P', kConsumer = 'C', kAdmin = 'A' };

bool is_java_property(std::string_view name);
bool is_java_property(ClientType client, std::string_view name);

// Returns where a value was set, such as "client.properties: line 3", or empty text if that is unknown.
using PropertyOrigin = std::function<std::string(const std::string& name, const std::string& value)>;

// Returns the properties with the values of this client in canonical form: trimmed, with plain decimal
// numbers, and with booleans and choices in lower case. Other properties are unchanged.
// ERRORS: kInvalidArgument naming the property and its origin, or the properties that conflict.
base::Result<base::Properties> validate_client_properties(ClientType client, base::Properties properties,
                                                          const PropertyOrigin& origin = {});

// These read validated properties.
std::string property_or(const base::Properties& properties, std::string_view name, std::string_view fallback);
std::optional<std::int64_t> integer_property(const base::Properties& properties, std::string_view name);
bool is_idempotent_producer(const base::Properties& properties);
// Returns the duration of auto.offset.reset=by_duration:..., or nothing for another strategy.
std::optional<std::int64_t> offset_reset_duration_ms(const base::Properties& properties);

// Prints a warning to stderr, once for each property.
void warn_ignored_property(std::string_view name, std::string_view reason);

}  // namespace penstock::cli
