#include "broker/coordinator/transaction/transaction_shard.h"

#include <algorithm>

#include "base/log.h"
#include "broker/coordinator/transaction/transaction_records.h"

namespace penstock::coordinator {

using kafka::ErrorCode;

namespace {
constexpr base::Logger log_("coordinator");
}  // namespace

TransactionShard::Entry* TransactionShard::find(const std::string& transactional_id) {
  const auto found = transactions_.find(transactional_id);
  return found == transactions_.end() ? nullptr : &found->second;
}

const Transaction* TransactionShard::transaction(const std::string& transactional_id) const {
  const auto found = transactions_.find(transactional_id);
  return found == transactions_.end() ? nullptr : &found->second.state;
}

void TransactionShard::answer_committed(RequestId id, const Entry* about, Response response, Now now) {
  if (about != nullptr && about->written < commits_.high_watermark()) return answer(id, std::move(response));
  commits_.wait(
      [this, id, response = std::move(response)](ErrorCode error, Now) mutable {
        if (error != ErrorCode::kNone) std::visit([&](auto& failed) { fail(failed, error); }, response);
        answer(id, std::move(response));
      },
      now);
}

ErrorCode TransactionShard::store(const std::string& transactional_id, Transaction next, Now now) {
  if (next.is_ending() && next.partitions.empty()) next = complete(next, now.wall_ms);
  const RecordList record = transaction_record(transactional_id, next, cluster_version_);
  if (record.error || (next.is_ongoing() && record.records[0].value->size() > kRecordBytesMax))
    return ErrorCode::kInvalidRequest;
  const auto written = commits_.append(record.records, now);
  if (!written) return write_error(written.error());
  Entry& entry = transactions_[transactional_id];
  entry = {std::move(next), *written};
  follow(transactional_id, entry, now);
  return ErrorCode::kNone;
}

// What happens next to an id in this state, if nobody asks.
void TransactionShard::follow(const std::string& transactional_id, const Entry& entry, Now now) {
  const Transaction& state = entry.state;
  const Timer timeout{TimerKind::kTimeout, transactional_id};
  if (!state.is_ongoing()) {
    timers_.cancel(timeout);
  } else if (!timers_.has(timeout) && state.timeout_ms != kNoTimeout) {
    // Another coordinator's clock may have been ahead.
    const std::int64_t open_ms = std::max<std::int64_t>(now.wall_ms - state.started_ms, 0);
    const std::int64_t left_ms = std::max<std::int64_t>(state.timeout_ms - open_ms, 0);
    timers_.set(timeout, now.mono + base::milliseconds(left_ms));
  }
  if (state.is_ending()) endings_.emplace(entry.written, transactional_id);
}

void TransactionShard::order_markers() {
  while (!endings_.empty() && endings_.begin()->first < commits_.high_watermark()) {
    const std::string transactional_id = std::move(endings_.extract(endings_.begin()).mapped());
    const Entry* entry = find(transactional_id);
    if (entry == nullptr || !entry->state.is_ending()) continue;
    const Transaction& state = entry->state;
    markers_.send({.transactional_id = transactional_id,
                   .producer_id = state.producer_id,
                   .producer_epoch = state.epoch,
                   .coordinator_epoch = epoch_,
                   .is_commit = state.is(TransactionStatus::kPrepareCommit),
                   .transaction_version = state.version,
                   .partitions = state.partitions,
                   .commit_time_ms = state.is(TransactionStatus::kPrepareCommit) ? state.updated_ms : -1});
  }
}

base::Result<> TransactionShard::replay(kafka::Offset at, kafka::ProducerId, base::ByteSpan key,
                                        std::optional<base::ByteSpan> value, std::int64_t) {
  TRY_ASSIGN(auto record, parse_transaction(key, value));
  if (!record) {
    ++foreign_record_count_;
  } else if (record->transaction) {
    transactions_.insert_or_assign(std::move(record->transactional_id),
                                   Entry{std::move(*record->transaction), at});
  } else {
    transactions_.erase(record->transactional_id);
  }
  return {};
}

void TransactionShard::finish_loading(const Term& term, Now now) {
  epoch_ = term.epoch;
  commits_.begin(term.end, term.high_watermark);
  for (const auto& [transactional_id, entry] : transactions_)
    if (!entry.state.is_idle()) follow(transactional_id, entry, now);
  order_markers();
  timers_.set({TimerKind::kExpiry},
              now.mono + base::milliseconds(config_.transaction_remove_expired_interval_ms()));
}

void TransactionShard::on_committed(kafka::Offset high_watermark, Now now) {
  commits_.on_committed(high_watermark, now);
  order_markers();
}

void TransactionShard::on_time(Now now) {
  commits_.on_time(now);
  for (std::size_t i = 0; i < kTimersPerTurn; ++i) {
    const auto due = timers_.pop_due(now.mono);
    if (!due) return;
    switch (due->kind) {
      case TimerKind::kTimeout:
        abort_timed_out(due->transactional_id, now);
        break;
      case TimerKind::kPatience:
        lose_patience(*due);
        break;
      // What is left of these is due at once, and others have their turn before.
      case TimerKind::kListing:
        return list_some(due->request, now);
      case TimerKind::kExpiry:
        return expire_ids(now);
    }
  }
}

void TransactionShard::abort_timed_out(const std::string& transactional_id, Now now) {
  const Entry* entry = find(transactional_id);
  log_.info(
      "Aborting the ongoing transaction of transactionalId {} due to timeout (transaction.timeout.ms={})",
      transactional_id, entry->state.timeout_ms);
  if (store(transactional_id, fence(entry->state, cluster_version_, now.wall_ms), now) != ErrorCode::kNone)
    timers_.set({TimerKind::kTimeout, transactional_id}, now.mono + kAbortRetry);
}

void TransactionShard::expire_ids(Now now) {
  RecordList tombstones;
  std::vector<std::string> expired;
  std::size_t bytes = 0;
  auto at = transactions_.lower_bound(next_to_expire_);
  for (std::size_t steps = 0; at != transactions_.end() && steps < kStepsMax && bytes < kRecordBytesMax / 2;
       ++at, ++steps) {
    const Transaction& state = at->second.state;
    if (!state.is_idle() || now.wall_ms - state.updated_ms < config_.transactional_id_expiration_ms())
      continue;
    tombstones.add(transaction_tombstone(at->first));
    expired.push_back(at->first);
    bytes += at->first.size();
  }
  bool is_done = at == transactions_.end();
  next_to_expire_ = is_done ? std::string() : at->first;
  if (!expired.empty()) {
    if (commits_.append(tombstones.records, now)) {
      for (const std::string& transactional_id : expired) transactions_.erase(transactional_id);
    } else {
      is_done = true;  // The next round finds them again.
    }
  }
  const auto pause =
      is_done ? base::milliseconds(config_.transaction_remove_expired_interval_ms()) : base::milliseconds(0);
  timers_.set({TimerKind::kExpiry}, now.mono + pause);
}

void TransactionShard::resign(Now now) {
  commits_.resign(now);
  for (auto& [transactional_id, requests] : std::exchange(waiting_, {}))
    for (const Waiting& waiting : requests)
      std::visit(
          [&](const auto& request) { answer(waiting.id, refuse(request, ErrorCode::kNotCoordinator)); },
          waiting.request);
  for (auto& [id, listing] : std::exchange(listings_, {}))
    answer(id, refuse(ListTransactions{}, ErrorCode::kNotCoordinator));
  timers_.clear();
  endings_.clear();
}

std::optional<base::MonoTime> TransactionShard::next_deadline() const {
  const auto of_commits = commits_.next_deadline();
  const auto of_timers = timers_.next();
  if (!of_commits || !of_timers) return of_commits ? of_commits : of_timers;
  return std::min(*of_commits, *of_timers);
}

}  // namespace penstock::coordinator
