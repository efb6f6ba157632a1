#include "cli/decode/schema_cache.h"

#include <bit>

#include <fmt/format.h>

#include "base/text_decoding.h"

namespace penstock::decode {

std::optional<base::Result<SharedSchema>> SchemaCache::find(const SchemaId& id) {
  const std::scoped_lock lock(mutex_);
  const auto found = by_id_.find(id);
  if (found != by_id_.end()) {
    const auto entry = found->second;
    if (entry->schema) schemas_.splice(schemas_.begin(), schemas_, entry);
    if (entry->schema || clock_.now() - entry->added < kFailureLifetime) return entry->schema;
    erase(entry);
  }
  const FailureWindow& window = window_of(id);
  if (window.count < kSimilarFailuresMax) return std::nullopt;
  return base::fail(base::Errc::kLimitExceeded,
                    fmt::format("it was not looked up, because {} similar IDs just failed, so the bytes may "
                                "not be a schema ID; the last failure was: {}",
                                window.count, window.last_reason));
}

// A registry assigns IDs in sequence, while false IDs are scattered. Separate classes keep false IDs from
// using up the lookups of real ones.
SchemaCache::FailureWindow& SchemaCache::window_of(const SchemaId& id) {
  constexpr int kNearDistance = 100;
  constexpr int kNearClass = -1;
  const auto next = known_numbers_.lower_bound(id.number - kNearDistance);
  const bool is_near = id.guid.empty() && next != known_numbers_.end() && *next - id.number <= kNearDistance;
  // A GUID has the number 0, and so has its own class.
  const int hex_digits = (35 - std::countl_zero(static_cast<std::uint32_t>(id.number))) / 4;
  FailureWindow& window = windows_[is_near ? kNearClass : hex_digits];
  if (clock_.now() >= window.end) window = {clock_.now() + kFailureLifetime};
  return window;
}

base::Result<SharedSchema> SchemaCache::add(const SchemaId& id, const base::Result<SchemaSource>& fetched) {
  constexpr std::size_t kReasonBytesMax = 500;
  base::Result<SharedSchema> schema = fetched ? compile_schema(*fetched) : base::fail(fetched.error());
  if (!schema) {
    // The reason may quote any amount of the registry's response.
    schema = base::fail(schema.error().code(),
                        base::replace_invalid_utf8(schema.error().what().substr(0, kReasonBytesMax)));
  }
  const std::scoped_lock lock(mutex_);
  if (const auto found = by_id_.find(id); found != by_id_.end()) {
    if (found->second->schema) return found->second->schema;
    erase(found->second);
  }
  if (!fetched) {
    FailureWindow& window = window_of(id);
    ++window.count;
    window.last_reason = schema.error().what();
  }
  if (schema && id.guid.empty()) known_numbers_.insert(id.number);
  Entries& entries = schema ? schemas_ : failures_;
  entries.push_front({id, schema, schema ? source_bytes(*fetched) : 0, clock_.now()});
  by_id_[id] = entries.begin();
  source_bytes_ += entries.front().source_bytes;
  while (entries.size() > kEntriesMax || source_bytes_ > kSourceBytesMax) erase(std::prev(entries.end()));
  return schema;
}

void SchemaCache::erase(Entries::iterator entry) {
  source_bytes_ -= entry->source_bytes;
  known_numbers_.erase(entry->id.number);
  by_id_.erase(entry->id);
  (entry->schema ? schemas_ : failures_).erase(entry);
}

}  // namespace penstock::decode
