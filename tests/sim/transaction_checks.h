// Compares what partition leaders append with the committed records of __transaction_state:
//   - A marker is appended only after its decision is committed. Otherwise the next coordinator could decide
//     differently.
//   - A transactional batch is appended only while its producer's transaction includes the partition.
//   Otherwise
//     no marker would follow, and the batch would hang or join the next transaction.
//
// Threads: one. Lifetime: the history outlives it.
// Source: KIP-98 (the order of decision and markers), KIP-890 (verification).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "kafka/record_batch.h"
#include "tests/sim/history.h"
#include "tests/sim/host.h"
#include "tests/sim/replica_checks.h"

namespace penstock::sim {

class TransactionChecks final : public ReplicaChecks {
 public:
  explicit TransactionChecks(History& history) : history_(history) {}

  // REQUIRES: batches are uncompressed.
  void check(Host& host, replication::Partition& partition) override;

 private:
  // The last element is the name of a partition.
  using Decision = std::tuple<kafka::ProducerId, kafka::ProducerEpoch, kafka::ControlType, std::string>;
  struct Progress {
    const Run* leader = nullptr;
    kafka::LeaderEpoch epoch = kafka::kNoLeaderEpoch;
    kafka::Offset next{0};
  };

  // Visits the batches from `next` to `end`, and advances `next`.
  void read(replication::Partition& partition, kafka::Offset& next, kafka::Offset end,
            const std::function<void(const kafka::RecordBatchView&)>& visit);
  void replay(const kafka::RecordBatchView& batch);
  void check_append(const std::string& partition, const kafka::RecordBatchView& batch);

  History& history_;
  std::map<replication::PartitionKey, Progress> progress_;
  // Decisions are never removed, because a repeated marker can arrive after its transaction has completed.
  std::set<Decision> decisions_;
  std::map<kafka::ProducerId, std::set<std::string>> open_partitions_;
};

}  // namespace penstock::sim
