#include "broker/coordinator/transaction/transaction.h"

#include <algorithm>
#include <array>

namespace penstock::coordinator {

using kafka::ErrorCode;
using kafka::kNoProducerEpoch;
using kafka::kNoProducerId;

namespace {

constexpr std::array<std::string_view, 6> kStatusNames = {"Empty",        "Ongoing",        "PrepareCommit",
                                                          "PrepareAbort", "CompleteCommit", "CompleteAbort"};

std::unexpected<ErrorCode> refuse(ErrorCode error) { return std::unexpected(error); }

Transaction changed(const Transaction& from, std::int64_t now_ms) {
  Transaction to = from;
  to.previous_producer_id = from.producer_id;
  to.updated_ms = now_ms;
  return to;
}

void renew(Transaction& to, kafka::ProducerId fresh, kafka::ProducerEpoch last_epoch) {
  to.producer_id = fresh;
  to.epoch = kafka::ProducerEpoch(0);
  to.last_epoch = last_epoch;
}

// The end as its record says it first. What has no partitions may be complete at once.
Transaction prepare_end(const Transaction& from, bool is_commit, std::int16_t version,
                        kafka::ProducerId next_producer_id, std::int64_t now_ms) {
  Transaction to = changed(from, now_ms);
  to.status = is_commit ? TransactionStatus::kPrepareCommit : TransactionStatus::kPrepareAbort;
  to.version = static_cast<std::int8_t>(version);
  to.next_producer_id = next_producer_id;
  if (!from.is_ongoing()) to.started_ms = now_ms;
  if (version >= kVersionWithEpochs) {
    to.last_epoch = from.epoch;
    if (from.epoch <= kLastClientEpoch) ++to.epoch;
  }
  return to;
}

// Clients that keep their epoch: a late request cannot be told from a retry of the last one.
Step end_with_same_epoch(const Transaction& from, Producer producer, bool is_commit, std::int64_t now_ms) {
  if (producer.id != from.producer_id) return refuse(ErrorCode::kInvalidProducerIdMapping);
  if (producer.epoch != from.epoch) return refuse(ErrorCode::kProducerFenced);
  if (from.is_ending()) return refuse(ErrorCode::kConcurrentTransactions);
  if (from.is_ongoing()) return prepare_end(from, is_commit, 0, kNoProducerId, now_ms);
  const auto same = is_commit ? TransactionStatus::kCompleteCommit : TransactionStatus::kCompleteAbort;
  return refuse(from.is(same) ? ErrorCode::kNone : ErrorCode::kInvalidTxnState);
}

// Whether the end with which the client left this epoch is the last that there was.
bool is_retry(const Transaction& from, Producer producer) {
  if (producer.id == from.producer_id) return from.epoch == producer.epoch + 1;
  return producer == Producer{from.previous_producer_id, kLastClientEpoch} && from.epoch.value() == 0;
}

// After a retry the client goes on with what it is told. An epoch that no client may have is replaced.
Step answer_retry(const Transaction& from, kafka::ProducerId fresh, std::int64_t now_ms) {
  if (from.epoch <= kLastClientEpoch) return refuse(ErrorCode::kNone);
  if (fresh == kNoProducerId) return refuse(ErrorCode::kCoordinatorNotAvailable);
  Transaction to = changed(from, now_ms);
  renew(to, fresh, kLastClientEpoch);
  return to;
}

}  // namespace

bool contains_all(const TopicPartitions& all, const TopicPartitions& some) {
  return std::ranges::all_of(some, [&](const auto& topic) {
    const auto found = all.find(topic.first);
    return found != all.end() && std::ranges::includes(found->second, topic.second);
  });
}

std::string_view status_name(TransactionStatus status) {
  return kStatusNames[static_cast<std::size_t>(status)];
}

std::optional<TransactionStatus> find_status(std::string_view name) {
  const auto found = std::ranges::find(kStatusNames, name);
  if (found == kStatusNames.end()) return std::nullopt;
  return static_cast<TransactionStatus>(found - kStatusNames.begin());
}

Step start_producer(const Transaction& from, Producer known, kafka::ProducerId fresh, std::int32_t timeout_ms,
                    std::int64_t now_ms) {
  Transaction to = changed(from, now_ms);
  to.status = TransactionStatus::kEmpty;
  to.partitions.clear();
  to.started_ms = kafka::kNoTimestamp;
  to.timeout_ms = timeout_ms;
  const bool is_new = from.epoch == kNoProducerEpoch;
  if (is_new) known = {};
  if (known == Producer{} || known == from.producer()) {
    to.last_epoch = known.epoch;
    if (is_exhausted(from.epoch)) {
      renew(to, fresh, known.epoch);
    } else {
      ++to.epoch;
    }
    return to;
  }
  // The client may have missed the answer to such a request, and nobody has come since.
  const bool was_renewed = known.id == from.previous_producer_id && is_exhausted(known.epoch);
  if ((known.id != from.producer_id && !was_renewed) || known.epoch != from.last_epoch)
    return refuse(ErrorCode::kProducerFenced);
  if (from.epoch > kLastClientEpoch) renew(to, fresh, known.epoch);
  return to;
}

Step add_partitions(const Transaction& from, Producer producer, const TopicPartitions& added,
                    std::int16_t version, std::int64_t now_ms) {
  if (from.is_ending()) return refuse(ErrorCode::kConcurrentTransactions);
  if (producer.id != from.producer_id) return refuse(ErrorCode::kInvalidProducerIdMapping);
  if (producer.epoch != from.epoch) return refuse(ErrorCode::kProducerFenced);
  if (from.is_ongoing() && contains_all(from.partitions, added)) return refuse(ErrorCode::kNone);
  Transaction to = changed(from, now_ms);
  if (!from.is_ongoing()) to.started_ms = now_ms;
  to.status = TransactionStatus::kOngoing;
  to.version = static_cast<std::int8_t>(version);
  for (const auto& [topic, partitions] : added)
    to.partitions[topic].insert(partitions.begin(), partitions.end());
  return to;
}

Step end_by_client(const Transaction& from, Producer producer, bool is_commit, std::int16_t version,
                   kafka::ProducerId fresh, std::int64_t now_ms) {
  if (version < kVersionWithEpochs) return end_with_same_epoch(from, producer, is_commit, now_ms);
  if (from.is_ending()) return refuse(ErrorCode::kConcurrentTransactions);
  const bool is_repeated = from.is_idle() && is_retry(from, producer);
  if (producer.id != from.producer_id && !is_repeated) return refuse(ErrorCode::kInvalidProducerIdMapping);
  if (producer.epoch != from.epoch && (!is_repeated || from.is(TransactionStatus::kEmpty)))
    return refuse(ErrorCode::kProducerFenced);
  if (is_repeated) {
    const auto same = is_commit ? TransactionStatus::kCompleteCommit : TransactionStatus::kCompleteAbort;
    if (from.is(same)) return answer_retry(from, fresh, now_ms);
    // A client repeats its own decision, so the coordinator has aborted the transaction that this one
    // commits. Applications recover from being fenced, but not from an invalid state (KAFKA-20785).
    return refuse(is_commit ? ErrorCode::kProducerFenced : ErrorCode::kInvalidTxnState);
  }
  // A client may abort what it has not begun, since it cannot know whether a partition was added for it.
  if (from.is_idle() && is_commit) return refuse(ErrorCode::kInvalidTxnState);
  if (!is_exhausted(from.epoch)) return prepare_end(from, is_commit, version, kNoProducerId, now_ms);
  if (fresh == kNoProducerId) return refuse(ErrorCode::kCoordinatorNotAvailable);
  return prepare_end(from, is_commit, version, fresh, now_ms);
}

Transaction fence(const Transaction& from, std::int16_t version, std::int64_t now_ms) {
  Transaction to = prepare_end(from, false, kVersionWithEpochs, kNoProducerId, now_ms);
  if (version < kVersionWithEpochs) {
    to.version = 0;
    to.last_epoch = kNoProducerEpoch;
  }
  return to;
}

Transaction complete(const Transaction& from, std::int64_t now_ms) {
  Transaction to = changed(from, now_ms);
  to.status = from.is(TransactionStatus::kPrepareCommit) ? TransactionStatus::kCompleteCommit
                                                         : TransactionStatus::kCompleteAbort;
  if (from.next_producer_id != kNoProducerId) renew(to, from.next_producer_id, from.last_epoch);
  to.next_producer_id = kNoProducerId;
  to.partitions.clear();
  return to;
}

}  // namespace penstock::coordinator
