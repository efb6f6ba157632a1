// Looks up schemas for a command that handles one record at a time, and caches them.
//
// Threads: one. A fetch blocks it, and runs on another thread, so the caller may be a reactor.
#pragma once

#include <map>
#include <utility>

#include "cli/decode/schema_cache.h"
#include "cli/registry/registry_client.h"

namespace penstock::registry {

class BlockingRegistry {
 public:
  explicit BlockingRegistry(RegistrySettings settings) : settings_(std::move(settings)) {}

  // If false IDs have used up the cache's lookups, fetches the latest schema of the topic's subject, at most
  // once in SchemaCache::kFailureLifetime. The cache then admits that ID and those near it.
  // ERRORS: those of RegistryClient::fetch() and decode::compile_schema().
  base::Result<decode::SharedSchema> find(const decode::SchemaId& id, std::string_view topic, bool is_key);
  // These two functions are those of RegistryClient, and are not cached.
  base::Result<RegisteredSchema> fetch_for_encoding(std::int32_t id);
  base::Result<std::optional<RegisteredSchema>> fetch_latest(const std::string& subject);

 private:
  void cache_latest(const std::string& subject);

  const base::SystemClock clock_;
  const RegistrySettings settings_;
  RegistryClient client_{settings_};
  decode::SchemaCache cache_{clock_};
  std::map<std::string, base::MonoTime> next_fetch_by_subject_;  // Each topic has at most two entries.
};

}  // namespace penstock::registry
