#include "broker/server/config/cache_sizes.h"

#include <cstdint>
#include <string>

#include "broker/maintenance/cleaner_config.h"
#include "broker/replication/config.h"
#include "broker/server/config/transfer_config.h"
#include "broker/tiering/config.h"

namespace penstock::server {

void fit_caches_to_memory(std::size_t memory_bytes, base::Properties& properties) {
  const auto limit = [&](const base::Key<std::int64_t>& key, std::size_t divisor) {
    const std::size_t share = memory_bytes / divisor;
    if (share < static_cast<std::size_t>(key())) properties.emplace(key.name(), std::to_string(share));
  };
  const replication::ReplicationConfig replication;
  limit(replication.tail_cache_bytes_max, 16);
  limit(replication.index_cache_bytes_max, 16);
  limit(remote::TieredStorageConfig().cache_bytes, 16);
  limit(TransferConfig().memory_bytes, 8);
  limit(replication::CleanerConfig().map_bytes_max, 8);
}

void MemoryLimit::set_at_start(std::size_t bytes, base::Properties& properties) {
  bytes_ = bytes;
  fit_caches_to_memory(bytes, fitted_at_start_);
  std::erase_if(fitted_at_start_, [&](const auto& entry) { return !properties.insert(entry).second; });
}

base::Properties MemoryLimit::refit(base::Properties properties) const {
  // Another value is a dynamic config.
  for (const auto& [name, value] : fitted_at_start_) {
    if (const auto found = properties.find(name); found != properties.end() && found->second == value)
      properties.erase(found);
  }
  fit_caches_to_memory(bytes_, properties);
  return properties;
}

}  // namespace penstock::server
