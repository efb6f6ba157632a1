// A client that consumes, processes and produces, exactly once: it reads some records of one partition,
// writes one for each to several others, and commits these and its position together. What it is told goes
// into a TransactionHistory.
//
// Now and then it aborts, or its process dies: another one goes on under the same name, and a request to
// commit of the first may still be under way.
//
// Threads: the client's reactor. Lifetime: never freed, see client.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "tests/sim/client.h"
#include "tests/sim/input_partition.h"
#include "tests/sim/transaction_client.h"
#include "tests/sim/transaction_history.h"

namespace penstock::sim {

struct CopierOptions {
  int number = 0;  // In the history. Names its transactional id and its group.
  std::string from;
  int from_partition = 0;
  std::string to;
  int to_partitions = 1;
  bool is_old = false;  // See TransactionClientOptions.
  std::int32_t timeout_ms = 0;
};

class Copier {
 public:
  Copier(SimNetwork& network, int brokers, TransactionHistory& history, CopierOptions options);

  void start();
  // It ends when it is known what became of its last transaction.
  void stop() { is_stopping_ = true; }
  bool is_stopped() const { return is_stopped_; }
  // While frozen it does nothing, as a process that was stopped with a signal.
  void set_frozen(bool is_frozen);
  // It asks to commit its next transaction when that is too old.
  void oversleep() { must_oversleep_ = true; }
  // Those that it was told of.
  std::uint64_t committed() const { return committed_; }

 private:
  static aio::Task<> run(Copier* self);
  aio::Task<bool> begin();
  aio::Task<> copy();
  aio::Task<bool> write(TransactionHistory::Id transaction, std::int64_t count);
  aio::Task<> end(TransactionHistory::Id transaction, bool is_commit, std::int64_t to);
  // Sends a batch of an aborted transaction, as if the network had delayed it. In version 1 its epoch is
  // still valid, so only the leader's verification can reject it.
  aio::Task<> write_late(TransactionHistory::Id transaction);
  static aio::Task<> haunt(Copier* self, TransactionHistory::Id transaction, kafka::EndTxnRequest late);

  const CopierOptions options_;
  TransactionHistory& history_;
  InputPartition input_;
  Client client_;
  TransactionClient producer_;
  ConsumedPartition consumed_;
  TransactionHistory::Value next_value_;
  std::optional<std::int64_t> position_;  // Where it goes on; none: only begin() knows.
  std::uint64_t committed_ = 0;
  bool must_oversleep_ = false;
  bool is_stopping_ = false;
  bool is_stopped_ = false;
};

}  // namespace penstock::sim
