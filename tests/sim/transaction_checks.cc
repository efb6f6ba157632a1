#include "tests/sim/transaction_checks.h"

#include <fmt/core.h>

#include "broker/coordinator/transaction/transaction_records.h"

namespace penstock::sim {

void TransactionChecks::check(Host& host, replication::Partition& partition) {
  if (partition.role() == replication::Role::kOffline) return;
  Progress& progress = progress_[partition.key()];
  if (partition.name().starts_with("__transaction_state-")) {
    read(partition, progress.next, partition.high_watermark(), [this](const auto& batch) { replay(batch); });
    return;
  }
  // A deposed leader misses its successor's markers, but it cannot commit what it appends.
  if (partition.role() != replication::Role::kLeader || partition.leader_epoch() < progress.epoch) return;
  if (progress.leader != host.run() || progress.epoch != partition.leader_epoch())
    progress = {.leader = host.run(), .epoch = partition.leader_epoch(), .next = partition.log_end_offset()};
  read(partition, progress.next, partition.log_end_offset(),
       [&](const auto& batch) { check_append(partition.name(), batch); });
}

void TransactionChecks::read(replication::Partition& partition, kafka::Offset& next, kafka::Offset end,
                             const std::function<void(const kafka::RecordBatchView&)>& visit) {
  while (next < end) {
    const kafka::Offset from = next;
    if (const auto found = partition.log().read({.from = from, .end = end, .is_memory_required = true})) {
      kafka::BatchCursor batches(found->records.bytes);
      for (auto batch = batches.next(); batch && *batch && next < end; batch = batches.next()) {
        visit(**batch);
        next = (*batch)->next_offset();
      }
    }
    if (next == from) {
      history_.violation(fmt::format("{}: failed to read offset {}", partition.name(), from.value()));
      return;
    }
  }
}

void TransactionChecks::replay(const kafka::RecordBatchView& batch) {
  kafka::RecordCursor records(batch, batch.payload());
  for (kafka::Record record; records.next(record);) {
    const auto parsed = coordinator::parse_transaction(record.key.value_or(base::ByteSpan()), record.value);
    if (!parsed) {
      history_.violation("failed to parse a record of __transaction_state: " + parsed.error().what());
      return;
    }
    if (!*parsed || !(*parsed)->transaction) continue;
    const coordinator::Transaction& state = *(*parsed)->transaction;
    std::set<std::string>& open = open_partitions_[state.producer_id];
    open.clear();
    if (state.is_idle()) continue;
    for (const auto& [topic, indexes] : state.partitions) {
      for (const std::int32_t index : indexes) open.insert(fmt::format("{}-{}", topic, index));
    }
    if (!state.is_ending()) continue;
    const auto type = state.is(coordinator::TransactionStatus::kPrepareCommit) ? kafka::ControlType::kCommit
                                                                               : kafka::ControlType::kAbort;
    for (const std::string& partition : open)
      decisions_.emplace(state.producer_id, state.epoch, type, partition);
  }
}

void TransactionChecks::check_append(const std::string& partition, const kafka::RecordBatchView& batch) {
  if (!batch.is_transactional()) return;
  const auto report = [&](const char* what) {
    history_.violation(fmt::format("{} at offset {}, producer {} with epoch {}: {}", partition,
                                   batch.base_offset().value(), batch.producer_id().value(),
                                   batch.producer_epoch().value(), what));
  };
  if (!batch.is_control()) {
    if (!open_partitions_[batch.producer_id()].contains(partition))
      report("a transactional batch was appended, but no open transaction includes the partition");
    return;
  }
  kafka::Record record;
  const auto type =
      kafka::RecordCursor(batch, batch.payload()).next(record) ? kafka::control_type(record) : std::nullopt;
  if (!type || !decisions_.contains({batch.producer_id(), batch.producer_epoch(), *type, partition}))
    report("a marker was appended before its decision was committed");
}

}  // namespace penstock::sim
