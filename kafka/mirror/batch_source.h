// The log of one partition, as a consumer sees it.
//
// Threads: one reactor.
#pragma once

#include <cstdint>
#include <map>

#include "base/aio/task.h"
#include "base/error.h"
#include "kafka/records_ref.h"

namespace penstock::mirror {

enum class LogBound : std::uint8_t { kStart, kLastStable, kEnd };

struct FetchedBatches {
  kafka::RecordsRef records{};  // They include aborted records and markers. The last batch may be partial.
  // This maps the first offset of each aborted transaction to its producer ID.
  std::multimap<std::int64_t, std::int64_t> aborted{};
};

class BatchSource {
 public:
  virtual ~BatchSource() = default;

  virtual aio::Task<base::Result<std::int64_t>> list_offset(LogBound bound) const = 0;
  // An empty result does not mean that there are no records. With `is_committed`, the result ends at the last
  // stable offset and lists the aborted transactions. ERRORS: kOutOfRange if the log lacks the offset.
  virtual aio::Task<base::Result<FetchedBatches>> fetch(std::int64_t offset, bool is_committed) const = 0;
};

}  // namespace penstock::mirror
