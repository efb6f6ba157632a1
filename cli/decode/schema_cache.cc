#include "cli/decode/schema_cache.h"

#include "base/text_decoding.h"

namespace penstock::decode {

std::optional<base::Result<SharedSchema>> SchemaCache::find(const SchemaId& id) {
  const std::scoped_lock lock(mutex_);
  const auto found = by_id_.find(id);
  if (found == by_id_.end()) return std::nullopt;
  const auto entry = found->second;
  if (entry->schema) {
    schemas_.splice(schemas_.begin(), schemas_, entry);
  } else if (clock_.now() - entry->added >= kFailureLifetime) {
    erase(entry);
    return std::nullopt;
  }
  return entry->schema;
}

base::Result<SharedSchema> SchemaCache::add(const SchemaId& id, const base::Result<SchemaSource>& fetched) {
  constexpr std::size_t kReasonBytesMax = 500;
  base::Result<SharedSchema> schema = fetched ? compile_schema(*fetched) : base::fail(fetched.error());
  if (!schema) {
    // The reason may quote any amount of the registry's response.
    schema = base::fail(schema.error().code(),
                        base::repair_utf8(schema.error().what().substr(0, kReasonBytesMax)).text);
  }
  const std::scoped_lock lock(mutex_);
  if (const auto found = by_id_.find(id); found != by_id_.end()) {
    if (found->second->schema) return found->second->schema;
    erase(found->second);
  }
  Entries& entries = schema ? schemas_ : failures_;
  entries.push_front({id, schema, schema ? source_bytes(*fetched) : 0, clock_.now()});
  by_id_[id] = entries.begin();
  source_bytes_ += entries.front().source_bytes;
  while (entries.size() > kEntriesMax || source_bytes_ > kSourceBytesMax) erase(std::prev(entries.end()));
  return schema;
}

void SchemaCache::erase(Entries::iterator entry) {
  source_bytes_ -= entry->source_bytes;
  by_id_.erase(entry->id);
  (entry->schema ? schemas_ : failures_).erase(entry);
}

}  // namespace penstock::decode
