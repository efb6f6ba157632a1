// What a client library does for one transactional id: finds both coordinators, writes, commits the position
// of a consumer with it, ends the transaction, and asks again until it is answered.
//
// Clients of version 1 of the protocol add partitions and groups to the transaction before they use them, and
// keep their epoch from one transaction to the next. Since version 2 (KIP-890) that is the brokers' work, and
// each end gives a new epoch.
//
// Threads: the client's reactor. Lifetime: never freed, see client.h.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/uuid.h"
#include "kafka/messages/end_txn_request.h"
#include "kafka/messages/end_txn_response.h"
#include "kafka/records_ref.h"
#include "tests/sim/client.h"
#include "tests/sim/history.h"

namespace penstock::sim {

// What a consumer reads, and the group that has its position.
struct ConsumedPartition {
  std::string group;
  std::string topic;
  base::Uuid topic_id{};
  int partition = 0;
};

struct TransactionClientOptions {
  std::string transactional_id;
  std::string topic;    // All that is written goes there.
  bool is_old = false;  // Of version 1.
  std::int32_t timeout_ms = 0;
};

class TransactionClient {
 public:
  using Value = History::Value;

  // `client` is nobody else's, and outlives this.
  TransactionClient(Client& client, TransactionClientOptions options)
      : client_(client), options_(std::move(options)), transactions_{1, options_.transactional_id} {}

  // As a process that has just started: whoever had the id before is shut out, and its transaction is over.
  // False when it does not work now.
  aio::Task<bool> begin();
  // Where the group is; 0 when it has committed nothing. nullopt when nobody says so now.
  aio::Task<std::optional<std::int64_t>> position(ConsumedPartition of);

  // The parts of a transaction. After a false it is not to be committed. REQUIRES: position() was asked.
  aio::Task<bool> announce(std::vector<int> partitions);  // Before the first write().
  aio::Task<bool> write(int partition, std::vector<Value> values);
  aio::Task<bool> commit_position(ConsumedPartition of, std::int64_t offset);
  // False when it is not known how it has ended: begin() ends it.
  aio::Task<bool> end(bool is_commit);
  // Whether another transaction may follow without begin().
  bool may_go_on() const { return may_go_on_; }

  // Sets how far the timestamps of later records are ahead of the true time.
  void set_clock_ahead_ms(std::int64_t ahead_ms) { clock_ahead_ms_ = ahead_ms; }

  // A request to commit that this process leaves behind, and its way to the coordinator.
  kafka::EndTxnRequest last_words() const { return end_request(true); }
  aio::Task<> deliver(kafka::EndTxnRequest late);

 private:
  struct Coordinator {
    std::int8_t key_type = 0;
    std::string key;
    int node = 0;  // 0: not known.
  };

  // Until there is an answer that says more than "try again"; nullopt: a refusal, or too many tries. `who` is
  // a member.
  template <typename Request>
  aio::Task<std::optional<typename Request::Response>> ask(Coordinator& who, Request request,
                                                           std::int16_t highest = Request::kHighestVersion);
  aio::Task<> find(Coordinator& who);
  kafka::RecordsRef make_batch(int partition, const std::vector<Value>& values);
  kafka::EndTxnRequest end_request(bool is_commit) const;

  Client& client_;
  const TransactionClientOptions options_;
  Coordinator transactions_;
  Coordinator group_;
  std::int64_t producer_id_ = -1;
  std::int16_t producer_epoch_ = -1;
  std::map<int, std::int32_t> sequences_;  // By partition.
  std::int64_t clock_ahead_ms_ = 0;
  bool may_go_on_ = false;
  bool is_doubtful_ = false;  // Something in this transaction was not answered, or not written.
};

}  // namespace penstock::sim
