// Finds where one partition ends as of a time, from its batches in order.
//
// A producer's clock may be wrong, but a broker has stamped each marker. Everything before a marker that is
// not later than the time therefore stays. After the last such marker, the partition ends before the first
// record with a later timestamp.
//
// Threads: one at a time. Memory: the open transactions, and the producers with a commit after the time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "broker/backup/transaction_cut.h"
#include "kafka/compression.h"
#include "kafka/record_batch.h"

namespace penstock::backup {

struct ScanResult {
  std::optional<std::int64_t> cut_offset{};  // It is absent if the partition has nothing later.
  std::int64_t size_bytes = 0;               // The batches before the cut have this size.
  std::int64_t removed_offsets = 0;          // Compaction has removed so many records before the cut.
  // So many records after the cut are outside of transactions, and have a timestamp that is not later.
  std::int64_t early_records_after = 0;
  // This is the first record of the first transaction that commits after the time.
  std::int64_t first_late_commit = INT64_MAX;
  std::int64_t last_quiet_offset = 0;  // This is the last offset at which no transaction is open.
};

class PartitionScan {
 public:
  struct Options {
    std::size_t partition = 0;  // See TransactionCut::add().
    std::int64_t start_offset = 0;
    std::int64_t records_until_ms = INT64_MAX;
    std::int64_t commits_until_ms = INT64_MAX;
  };
  explicit PartitionScan(const Options& options);

  // ERRORS: kCorrupt.
  base::Result<> add_chunk(base::ByteSpan chunk);
  // Call it once, with the partition's end offset.
  const ScanResult& finish(std::int64_t end_offset);
  const TransactionCut& transactions() const { return transactions_; }

 private:
  struct OpenTransaction {
    std::int64_t first_offset = 0;
    std::int64_t epoch = 0;
  };

  void add_marker(const kafka::RecordBatchView& batch);
  base::Result<> add_records(const kafka::RecordBatchView& batch);
  void cut_at(std::int64_t offset);

  const Options options_;
  ScanResult result_;
  TransactionCut transactions_;
  kafka::Decompressor decompressor_;
  std::map<std::int64_t, OpenTransaction> open_;
  std::set<std::int64_t> late_producers_;
  std::int64_t next_offset_;
  std::int64_t bytes_ = 0;
  std::int64_t removed_ = 0;
};

}  // namespace penstock::backup
