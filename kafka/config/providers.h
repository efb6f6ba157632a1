// Kafka's built-in config providers, which replace ${provider:[path:]key} in a config value with an entry of
// a properties file, the content of a file in a directory, or an environment variable.
//
// Resolve only configs that the owner of the process supplied. A config that arrives in a request must never
// be resolved, because the client could then read this machine's files.
//
// Errors: errors and warnings name configs, files and providers, but never a resolved value.
// Threads: any; it blocks. Source: KIP-297, KIP-421, KIP-632, KIP-887 and KIP-993.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/config.h"
#include "base/error.h"

namespace penstock::kafka {

inline constexpr std::size_t kProviderFileBytesMax = 1 << 20;
// This bounds the sum of the files that are read and the values that are inserted.
inline constexpr std::size_t kProvidedBytesMax = 16 << 20;
inline constexpr std::size_t kProviderWarningsMax = 20;  // Further warnings are dropped.

struct ResolvedConfigs {
  std::vector<std::string> names;     // These configs now contain a value from a provider.
  std::vector<std::string> warnings;  // As in Kafka, a variable that has no value stays as it is.
};

// Resolves the variables of the providers that config.providers lists, and removes the config.providers.*
// settings. Inserted values are not scanned for variables.
// ERRORS: kUnsupported for any other provider class; kInvalidArgument, also for a variable without a value in
// a JAAS config; kLimitExceeded; those of reading a file.
base::Result<ResolvedConfigs> resolve_config_providers(base::Properties& properties);

}  // namespace penstock::kafka
