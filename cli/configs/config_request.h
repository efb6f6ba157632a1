// What `kafka-configs` was asked to do, read from its options and checked as Kafka's tool checks it.
//
// Threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/config.h"
#include "base/error.h"
#include "cli/framework/options.h"
#include "kafka/client/access.h"

namespace penstock::cli {

// What can have a configuration of its own.
struct ConfigEntity {
  std::string_view type;          // "topics", as --entity-type has it.
  std::string_view option;        // "topic": the option that names one of them.
  std::int8_t resource_type;      // Of the protocol; 0 for what has no such configs here.
  std::int8_t dynamic_source;     // config_source of what was set for one of them.
  std::string_view quota_type{};  // What quotas call it; empty for what has none.
  std::string_view singular() const { return type.substr(0, type.size() - 1); }
};

inline constexpr std::int8_t kResourceGroup = 32;

struct ConfigRequest {
  bool alters = false;  // Else it describes.
  const ConfigEntity* entity = nullptr;
  std::optional<std::string> name;  // Empty: what all have by default. None: each that there is.
  kafka::QuotaOwner owner;          // Of users, clients and addresses; else empty.
  bool shows_all = false;           // Also what was not set for it.
  bool is_at_controller = false;    // The client knows one node, which is asked whatever the entity is.
  base::Properties to_set;
  std::vector<std::string> to_delete;
};

std::span<const OptionSpec> config_options();

// ERRORS: kInvalidArgument, in the words of Kafka's tool; those of reading --add-config-file.
base::Result<ConfigRequest> read_config_request(const Options& options);

// "a=1,b=[x,y]". ERRORS: kInvalidArgument.
base::Result<base::Properties> parse_added_configs(std::string_view text);

}  // namespace penstock::cli
