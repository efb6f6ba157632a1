// Keeps the registry's schemas, and the failures to get them.
//
// Bounds:  1,000 schemas whose sources total 8 MiB, of which the least recently used are evicted, and 1,000
//          failures. A failure expires after 10 seconds, so a schema that is registered late is found.
//          After 20 failures in 10 seconds, similar IDs are not looked up for the rest of that time.
// Threads: any.
#pragma once

#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <set>

#include "base/clock.h"
#include "cli/decode/framing.h"
#include "cli/decode/schema.h"

namespace penstock::decode {

class SchemaCache {
 public:
  static constexpr std::size_t kEntriesMax = 1000;
  static constexpr std::size_t kSourceBytesMax = 8 << 20;
  static constexpr int kSimilarFailuresMax = 20;
  static constexpr base::Duration kFailureLifetime = base::seconds(10);

  // The clock outlives the cache.
  explicit SchemaCache(const base::Clock& clock) : clock_(clock) {}

  // Returns nothing if the schema must be fetched. Call it immediately before each fetch, because it
  // also bounds the fetches: beyond the bound, it returns kLimitExceeded.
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

  struct FailureWindow {
    base::MonoTime end{};
    int count = 0;
    std::string last_reason{};
  };

  // Returns the recent failures of the IDs that are similar to this one.
  FailureWindow& window_of(const SchemaId& id);
  void erase(Entries::iterator entry);

  const base::Clock& clock_;
  std::mutex mutex_;
  // The newest entries come first. Failures have their own list, so that false IDs evict no schema.
  Entries schemas_, failures_;
  std::map<SchemaId, Entries::iterator> by_id_;
  std::set<std::int32_t> known_numbers_;  // These are the IDs of schemas_.
  std::map<int, FailureWindow> windows_;  // There are at most 10 classes of IDs.
  std::size_t source_bytes_ = 0;
};

}  // namespace penstock::decode
