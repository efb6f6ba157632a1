// Keeps the registry's schemas, and the failures to get them.
//
// Bounds:  1,000 schemas whose sources total 8 MiB, of which the least recently used are evicted, and 1,000
//          failures. A failure expires after 10 seconds, so a schema that is registered late is found.
// Threads: any.
#pragma once

#include <list>
#include <map>
#include <mutex>
#include <optional>

#include "base/clock.h"
#include "cli/decode/framing.h"
#include "cli/decode/schema.h"

namespace penstock::decode {

class SchemaCache {
 public:
  static constexpr std::size_t kEntriesMax = 1000;
  static constexpr std::size_t kSourceBytesMax = 8 << 20;
  static constexpr base::Duration kFailureLifetime = base::seconds(10);

  // The clock outlives the cache.
  explicit SchemaCache(const base::Clock& clock) : clock_(clock) {}

  // Returns nothing if the schema must be fetched.
  std::optional<base::Result<SharedSchema>> find(const SchemaId& id);
  // Compiles and keeps the result of a fetch. Returns what find() then returns.
  base::Result<SharedSchema> add(const SchemaId& id, const base::Result<SchemaSource>& fetched);

 private:
  struct Entry {
    SchemaId id;
    base::Result<SharedSchema> schema;
    std::size_t source_bytes = 0;
    base::MonoTime added{};
  };
  using Entries = std::list<Entry>;

  void erase(Entries::iterator entry);

  const base::Clock& clock_;
  std::mutex mutex_;
  // The newest entries come first. Failures have their own list, so that false IDs evict no schema.
  Entries schemas_, failures_;
  std::map<SchemaId, Entries::iterator> by_id_;
  std::size_t source_bytes_ = 0;
};

}  // namespace penstock::decode
