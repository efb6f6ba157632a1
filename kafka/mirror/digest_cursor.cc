#include "kafka/mirror/digest_cursor.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/saturating.h"
#include "kafka/record_validation.h"

namespace penstock::mirror {

namespace {

constexpr int kEmptyFetchesMax = 20;
constexpr std::size_t kOpenTransactionsMax = 100'000;

}  // namespace

aio::Task<base::Result<>> DigestCursor::fill() {
  const base::Result<> read = co_await read_on();
  if (read) co_return read;
  co_return base::fail(read.error().context(fmt::format("offset {} of the {}", position_, log_.name)));
}

aio::Task<base::Result<>> DigestCursor::read_on() {
  for (int fetches = 0; needs_fill();) {
    const std::int64_t before = position_;
    CO_TRY_ASSIGN(const auto batch, batches_.next());
    if (batch) {
      CO_TRY(take(*batch));
    } else if (fetches++ < kEmptyFetchesMax) {
      CO_TRY(co_await fetch());
    } else {
      co_return base::fail(base::Errc::kUnavailable,
                           "the leader returns no records. It may be slow or throttled, or compaction may "
                           "have removed the partition's last records");
    }
    if (position_ > before) fetches = 0;
  }
  co_return base::Result<>{};
}

aio::Task<base::Result<>> DigestCursor::fetch() {
  // Only a read_committed fetch lists the aborted transactions, but it ends at the last stable offset.
  if (key_seed_ && position_ >= last_stable_) {
    CO_TRY_ASSIGN(last_stable_, co_await log_.batches.list_offset(kafka::LogBound::kLastStable));
  }
  is_stable_ = position_ < last_stable_;
  fetched_ = {};
  batches_ = kafka::CommittedCursor();
  auto fetched = co_await log_.batches.fetch(position_, is_stable_);
  if (fetched) {
    if (gaps_.accepts(position_, fetched->records.bytes)) fetched_ = std::move(*fetched);
    batches_ = fetched_.cursor();
    co_return base::Result<>{};
  }
  if (fetched.error().code() != base::Errc::kOutOfRange) co_return base::fail(fetched.error());
  CO_TRY_ASSIGN(const std::int64_t start, co_await log_.batches.list_offset(kafka::LogBound::kStart));
  log_.start = std::max(log_.start, start);
  if (start > position_) open_producers_.clear();
  position_ = std::max(position_, start);
  co_return base::Result<>{};
}

base::Result<> DigestCursor::take(const kafka::RecordBatchView& batch) {
  if (open_producers_.size() > kOpenTransactionsMax)
    return base::fail(base::Errc::kLimitExceeded,
                      fmt::format("more than {} transactions are open", kOpenTransactionsMax));
  TRY(kafka::check_batch(batch));
  TRY_ASSIGN(records_, digest_records(batch, key_seed_));
  next_ = 0;

  const std::int64_t producer = batch.producer_id().value();
  is_marker_ = batch.is_control();
  outcome_ = Outcome::kCommitted;
  transactional_producer_.reset();
  if (key_seed_ && batch.is_transactional()) {
    transactional_producer_ = base::saturating_sub(producer, log_.producer_id_shift);
    if (!is_stable_) outcome_ = Outcome::kUndecided;
    if (batches_.is_aborted()) outcome_ = Outcome::kAborted;
  }

  std::erase_if(records_, [this](const RecordDigest& record) {
    return record.offset < position_ || record.offset >= end_;
  });
  position_ = std::max(position_, batch.next_offset().value());
  return {};
}

DigestCursor::Entry DigestCursor::pop() {
  Entry entry{.record = records_[next_++], .outcome = outcome_};
  if (transactional_producer_ && is_marker_) {
    entry.ended_producer = transactional_producer_;
    open_producers_.erase(*transactional_producer_);
  } else if (transactional_producer_) {
    open_producers_.insert(*transactional_producer_);
  }
  return entry;
}

}  // namespace penstock::mirror
