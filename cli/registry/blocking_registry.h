// Looks up schemas for a command that handles one record at a time, and caches them.
//
// Threads: one. A fetch blocks it, and runs on another thread, so the caller may be a reactor.
#pragma once

#include <utility>

#include "cli/decode/schema_cache.h"
#include "cli/registry/registry_client.h"

namespace penstock::registry {

class BlockingRegistry {
 public:
  explicit BlockingRegistry(RegistrySettings settings) : settings_(std::move(settings)) {}

  // ERRORS: those of RegistryClient::fetch() and decode::compile_schema().
  base::Result<decode::SharedSchema> find(const decode::SchemaId& id);
  // These two functions are those of RegistryClient, and are not cached.
  base::Result<RegisteredSchema> fetch_for_encoding(std::int32_t id);
  base::Result<std::optional<RegisteredSchema>> fetch_latest(const std::string& subject);

 private:
  const base::SystemClock clock_;
  const RegistrySettings settings_;
  RegistryClient client_{settings_};
  decode::SchemaCache cache_{clock_};
};

}  // namespace penstock::registry
