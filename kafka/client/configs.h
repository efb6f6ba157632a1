// The configuration of topics, brokers and groups, and where each value comes from.
//
// Threads: values; read_configs() on the client's reactor. Source: KIP-226.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kafka/client/admin_client.h"
#include "kafka/client/gap.h"

namespace penstock::view {

// As the protocol numbers them.
enum class ConfigOwner : std::int8_t { kTopic = 2, kBroker = 4, kGroup = 32 };
enum class ConfigSource : std::int8_t {
  kUnknown,
  kTopic,
  kBroker,   // Set for this broker while it runs.
  kCluster,  // Set for all brokers while they run.
  kFile,     // server.properties.
  kDefault,
  kLogger,
  kClientMetrics,
  kGroup
};
// "topic", "broker", "cluster", "file", "default", ...
std::string_view source_name(ConfigSource source);

struct ConfigValue {
  std::string name;
  std::optional<std::string> value;  // None also when it is sensitive.
  ConfigSource source = ConfigSource::kUnknown;
};

struct Config : ConfigValue {
  bool is_sensitive = false;
  bool is_read_only = false;
  std::vector<ConfigValue> synonyms;  // With synonyms: all that say something of it; the first counts.
  std::int8_t type = 0;               // This is the number of a base::ConfigType.
};

struct Configs {
  std::string name;                                 // Of their owner.
  std::vector<Config> configs;                      // By name.
  std::optional<base::Error> error;                 // Why there are none; codes as in Gap.
  kafka::ErrorCode code = kafka::ErrorCode::kNone;  // This is set if the broker returned the error.

  // Null when there is none.
  const Config* find(std::string_view key) const;
  // These return an empty string or nothing if the config has no such value.
  std::string text(std::string_view key) const;
  std::optional<std::int64_t> number(std::string_view key) const;
  // Returns the values that are set at `source`, or at any source.
  std::map<std::string, std::string> values(std::optional<ConfigSource> source = {}) const;
};

struct ConfigQuery {
  ConfigOwner owner = ConfigOwner::kTopic;
  std::vector<std::string> names{};  // A broker's is its id; "" is what is set for all brokers.
  std::vector<std::string> keys{};   // Empty: all.
  bool with_synonyms = false;
  base::Duration patience = kPatience;
  bool without_defaults = false;  // Those are nine tenths of it.
};

// These return one result for each name, in their order.
// This one retries, and fails if a request gets no response. REQUIRES: the names differ.
// ERRORS: those of the client.
aio::Task<base::Result<std::vector<Configs>>> describe_configs(kafka::AdminClient& admin, ConfigQuery query);
// This one sends each request once, and to all brokers at the same time.
aio::Task<std::vector<Configs>> read_configs(kafka::AdminClient& admin, ConfigQuery query);

}  // namespace penstock::view
