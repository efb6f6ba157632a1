#include "broker/remote/aborted_search.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/assert.h"

namespace penstock::remote {

void AbortedSearch::add_remote(const SegmentRange& range, const SegmentIndexes& indexes) {
  BASE_ASSERT(range.from == position_, "the search skips no offset");
  // Markers and the producer snapshot after the range belong to another history of the log.
  const bool is_whole = range.end == range.segment->end;
  storage::AbortedList agreed = indexes.aborted;
  agreed.truncate(static_cast<std::size_t>(
      std::ranges::lower_bound(agreed, range.end, {}, &storage::AbortedEntry::last_offset) - agreed.begin()));
  const bool may_have_more = storage::collect_aborted(agreed, position_, end_, aborted_);
  is_complete_ = !may_have_more || (is_whole && indexes.resolved_until >= end_);
  position_ = range.end;
}

base::Result<> AbortedSearch::add_local(const storage::LogView& view) {
  if (position_ < view.local_start)
    return base::fail(base::Errc::kConflict, fmt::format("offset {} is no longer local", position_));
  TRY_ASSIGN(const auto local, view.aborted_transactions(position_, end_));
  aborted_.insert(aborted_.end(), local.begin(), local.end());
  is_complete_ = true;
  return {};
}

const std::vector<storage::AbortedTransaction>& AbortedSearch::aborted() const {
  BASE_ASSERT(is_complete_, "a partial list would expose aborted records");
  return aborted_;
}

}  // namespace penstock::remote
