#include "broker/storage/aborted_check.h"

#include <algorithm>
#include <utility>

#include "broker/storage/producer_rebuild.h"

namespace penstock::storage {

using base::Errc;

void AbortedCheck::set_index(std::optional<base::Bytes> index) {
  if (index) index_ = decode_aborted(*index, segment_->base(), &is_index_whole_);
}

base::Result<> AbortedCheck::begin() {
  const LogFiles& files = *segment_->log_files();
  const auto content =
      base::read_file(files.disk, files.path(segment_->base(), ".snapshot"), kSideFileBytesMax);
  if (!content && content.error().code() == Errc::kLimitExceeded) return base::fail(content.error());
  const bool is_loaded = content && producers_.load_snapshot(*content, segment_->base());
  is_known_ = is_loaded || where_.i == 0;
  if (is_known_ || is_index_whole_) return {};
  auto before = transactions_before(where_.view, where_.i);
  if (!before && before.error().code() == Errc::kLimitExceeded) return base::fail(before.error());
  is_known_ = before.has_value();
  if (before) producers_ = std::move(*before);
  return {};
}

base::Result<> AbortedCheck::add(const kafka::RecordBatchView& batch) {
  if (!batch.has_producer_id() || !(batch.is_transactional() || batch.is_control())) return {};
  if (!std::exchange(has_begun_, true)) TRY(begin());
  if (!batch.is_control() && !producers_.has_open_transaction(batch.producer_id())) note_begin(batch);
  const auto aborted = producers_.apply(batch);
  if (!aborted) return {};
  // With a delete horizon the marker may be all that compaction has left of its transaction.
  is_optional_.push_back(batch.has_delete_horizon());
  waiting_[batch.producer_id()].push_back(aborted_.size());
  aborted_.push_back(*aborted);
  begun_after_.push_back(kafka::kNoOffset);
  return {};
}

void AbortedCheck::note_begin(const kafka::RecordBatchView& batch) {
  std::erase_if(waiting_, [&](const auto& of_producer) {
    if (of_producer.first == batch.producer_id()) return false;
    for (const std::size_t i : of_producer.second) begun_after_[i] = batch.base_offset();
    return true;
  });
}

bool AbortedCheck::is_equal(const AbortedList& entries) const {
  if (entries.size() != aborted_.size()) return false;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    AbortedEntry expected = aborted_.begin()[i];
    const AbortedEntry& entry = entries.begin()[i];
    // A follower of Kafka's counts a transaction as open that came together with the marker, but behind it.
    if (entry.last_stable_offset == begun_after_[i] &&
        expected.last_stable_offset == expected.last_offset + 1)
      expected.last_stable_offset = begun_after_[i];
    if (entry != expected) return false;
  }
  return true;
}

// The first batches of a transaction may have been removed, or all of them.
bool AbortedCheck::has_all(const AbortedList& entries) const {
  std::size_t i = 0;
  return std::ranges::all_of(aborted_, [&](const AbortedEntry& expected) {
    if (is_optional_[i++]) return true;
    const auto* const found =
        std::ranges::lower_bound(entries, expected.last_offset, {}, &AbortedEntry::last_offset);
    return found != entries.end() && found->last_offset == expected.last_offset &&
           found->producer_id == expected.producer_id;
  });
}

std::optional<AbortedList> AbortedCheck::judge() const {
  if (!is_known_) return std::nullopt;
  if (is_index_whole_ && (where_.may_have_gaps ? has_all(index_) : is_equal(index_))) return std::nullopt;
  return aborted_;
}

}  // namespace penstock::storage
