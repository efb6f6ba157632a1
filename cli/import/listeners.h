// The parts of a listener's translation that all sources share. `result` is the new listener.
//
// Errors: they are findings at the Fields.
// Threads: one.
#pragma once

#include <cstdint>
#include <string>

#include "cli/import/target.h"

namespace penstock::importer {

// Returns `name`, or a replacement if a listener cannot have it.
std::string listener_name_for(const Field& origin, std::string name, std::int64_t port);
// Adds an authentication method that has only a type, unless the listener has it.
void add_method(const char* type, Json& result);
// Returns the method for the configs of Kafka's own token validator, or null without a JWKS.
Json translate_kafka_oauth(const Field& jwks, const Field& issuer, const Field& audiences,
                           const Field& claim);
void add_peers(const Target& target, const Field& peers, Json& result);
// Opens a listener without peers to all namespaces. The operator does that only if it has authentication.
void keep_reachable(const Field& origin, Json& result);

// Consumes a hostname, an IP address or a port that leads to the old cluster, and returns whether to keep it.
bool keeps_address(const Target& target, const Field& address);
// Sets service[key] if keeps_address() is true. `service` is the bootstrap or an item of brokers.
void copy_address(const Target& target, const Field& address, const char* key, Json& service);
// Reports each annotation that is not known to be harmless.
void copy_service_annotations(const Target& target, const Field& annotations, Json& service);
// Returns whether the listener is a NodePort without advertised hosts.
bool advertises_node_addresses(const Json& result);
// Moves what the Services share to the listener, so that it also applies to brokers that are added later, and
// sets allowInsecure if needed. REQUIRES: result["brokers"] has an item for each broker.
void finish_external_listener(const Field& origin, Json& result);

// Returns a KafkaMirror that reads the old cluster through a listener and its Service.
Json mirror_of(const Target& target, const Field& origin, const std::string& listener,
               const std::string& service, std::int64_t port, bool needs_secret);

}  // namespace penstock::importer
