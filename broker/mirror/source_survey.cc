#include "broker/mirror/source_survey.h"

#include <algorithm>

#include "broker/mirror/channel_planner.h"

namespace penstock::mirror {

namespace {

constexpr std::size_t kCheckpointsMax = 16'384;
// Even the smallest request reaches the next checkpoint.
constexpr std::size_t kCheckpointBytes = kRequestBytesMin;
constexpr int kShortResponsesMax = 16;

}  // namespace

void SourceSurvey::Checkpoint::add(const kafka::RecordBatchView& batch) {
  offset = batch.next_offset().value();
  if (batch.count() == 0) return;
  for (const std::int64_t value : {offset, std::int64_t{batch.count()}}) {
    digest = (digest ^ static_cast<std::uint64_t>(value)) * 0x9e37'79b9'7f4a'7c15;
    digest ^= digest >> 32;
  }
}

void SourceSurvey::on_local_log(std::int64_t start, std::int64_t end) {
  if (start == end) {
    *this = {};
    copied_ = Checkpoint{.offset = end};
  }
  if (copied_ && copied_->offset != end) copied_ = before_last_append_;
  if (!copied_ || copied_->offset != end) *this = {};
}

void SourceSurvey::on_appended(base::ByteSpan batches) {
  if (!copied_ || batches.empty()) return;
  before_last_append_ = copied_;
  short_responses_ = 0;
  kafka::BatchCursor cursor(batches);
  for (auto next = cursor.next(); next && *next; next = cursor.next()) {
    // The source's log may start inside its first batch.
    if (!first_offset_) first_offset_ = (*next)->last_offset().value();
    copied_->add(**next);
  }
  if (!checkpoints_.empty() && copied_->offset >= checkpoints_.back().offset)
    checkpoints_ = std::vector<Checkpoint>();
}

bool SourceSurvey::start(std::int64_t log_start, std::int64_t high_watermark) {
  if (!copied_ || !first_offset_ || log_start > *first_offset_) return false;
  if (phase_ == Phase::kReadAhead || phase_ == Phase::kReadCopied) return true;
  phase_ = Phase::kReadAhead;
  read_ = *copied_;
  end_offset_ = high_watermark;
  checkpoints_.clear();
  short_responses_ = 0;
  return true;
}

bool SourceSurvey::read(base::ByteSpan records) {
  if (phase_ == Phase::kNone) return false;
  if (phase_ == Phase::kReadCopied) return read_copied(records);
  read_ahead(records);
  return true;
}

// Each response ends with a checkpoint, because it may end with the source's segment.
void SourceSurvey::read_ahead(base::ByteSpan records) {
  std::size_t bytes = 0;
  kafka::BatchCursor cursor(records);
  auto next = cursor.next();
  for (; next && *next && checkpoints_.size() < kCheckpointsMax; next = cursor.next()) {
    const kafka::RecordBatchView& batch = **next;
    if (batch.next_offset().value() <= read_.offset) continue;
    if (bytes == 0 || bytes + batch.bytes().size() > kCheckpointBytes) {
      checkpoints_.emplace_back();
      bytes = 0;
    }
    bytes += batch.bytes().size();
    read_.add(batch);
    checkpoints_.back() = read_;
  }
  // The copy reports an unreadable batch when it gets there.
  if (next && read_.offset < end_offset_ && checkpoints_.size() < kCheckpointsMax) return;
  phase_ = Phase::kReadCopied;
  read_ = {.offset = first_offset_.value_or(0)};
}

bool SourceSurvey::read_copied(base::ByteSpan records) {
  if (!copied_) return false;
  kafka::BatchCursor cursor(records);
  while (read_.offset < copied_->offset) {
    const auto next = cursor.next();
    if (!next) break;
    if (!*next) return true;
    if ((*next)->base_offset().value() >= copied_->offset) {
      read_.offset = copied_->offset;
    } else if ((*next)->next_offset().value() > read_.offset) {
      read_.add(**next);
    }
  }
  phase_ = Phase::kProven;
  if (read_ != copied_) *this = {};
  return false;
}

std::optional<std::size_t> SourceSurvey::proven_bytes(base::ByteSpan batches) {
  if (phase_ != Phase::kProven || !copied_) return std::nullopt;
  Checkpoint reached = *copied_;
  auto expected = std::ranges::upper_bound(checkpoints_, reached.offset, {}, &Checkpoint::offset);
  std::size_t bytes = 0;
  kafka::BatchCursor cursor(batches);
  for (auto next = cursor.next(); next && *next && expected != checkpoints_.end(); next = cursor.next()) {
    reached.add(**next);
    if (reached != *expected) continue;
    bytes = cursor.position();
    ++expected;
  }
  const bool is_short = expected != checkpoints_.end() && reached.offset < expected->offset;
  if (bytes > 0 || (is_short && ++short_responses_ <= kShortResponsesMax)) return bytes;
  return std::nullopt;
}

}  // namespace penstock::mirror
