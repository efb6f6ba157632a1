// Translates Kafka's broker and topic configs.
//
// Errors: they are findings at the Fields.
// Threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/import/target.h"

namespace penstock::importer {

inline constexpr const char* kAllowEveryone = "allow.everyone.if.no.acl.found";

// Consumes a config that must be a positive integer, which Kafka also accepts as a string.
std::optional<std::int64_t> config_count(const Field& field);
// Consumes a config, and returns it as Kafka would read it. An absent one is empty.
std::string config_string(const Field& field);
// Returns whether the authorizer is one of Kafka's, which decide by ACLs.
bool is_acl_authorizer(std::string_view class_name);

// Sets config and topicDefaults. A finding about an absent config is reported below `parent`.
void translate_broker_configs(Target& target, const Fields& configs, const Field& parent, Json& spec);
void set_replication_factor(const Target& target, const Field& field, std::int64_t factor, Json& spec);
void translate_topic_configs(const Target& target, const Field& configs, Json& spec);

}  // namespace penstock::importer
