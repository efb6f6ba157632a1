// What a shard of the transaction coordinator is asked, and what it answers.
//
// Threads: values.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <variant>

#include "base/clock.h"
#include "broker/coordinator/transaction/transaction.h"
#include "broker/coordinator/transaction/transaction_filter.h"
#include "kafka/error_codes.h"
#include "kafka/ids.h"
#include "kafka/messages/describe_transactions_response.h"
#include "kafka/messages/end_txn_request.h"
#include "kafka/messages/end_txn_response.h"
#include "kafka/messages/init_producer_id_request.h"
#include "kafka/messages/init_producer_id_response.h"
#include "kafka/messages/list_transactions_response.h"

namespace penstock::coordinator {

// REQUIRES: the request has a transactional id. `fresh` is a producer id that nobody has.
struct InitProducer {
  using Response = kafka::InitProducerIdResponse;
  kafka::InitProducerIdRequest request;
  kafka::ProducerId fresh;
};

struct AddPartitionsAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;  // Of all partitions.
  // Asked for with `is_verify_only` and not in the transaction: each gets TRANSACTION_ABORTABLE.
  TopicPartitions missing;
};

// One transaction of an AddPartitionsToTxn; an AddOffsetsToTxn, with the group's partition.
struct AddPartitions {
  using Response = AddPartitionsAnswer;
  std::string transactional_id;
  Producer producer;
  TopicPartitions partitions;
  bool is_verify_only = false;
  std::int16_t version = 0;  // Of transactions: 2 when the producer's own broker asks (version 4 and later).
  // How long to wait for the end of the transaction before, rather than be refused with
  // CONCURRENT_TRANSACTIONS at once. For who keeps nobody else waiting meanwhile.
  base::Duration patience{};
};

// `fresh` as above, needed where is_exhausted(request.producer_epoch) from version 5 on.
struct EndTransaction {
  using Response = kafka::EndTxnResponse;
  kafka::EndTxnRequest request;
  kafka::ProducerId fresh = kafka::kNoProducerId;
};

struct MarkersWrittenAnswer {
  // NONE: done, or nothing was left to do. What is retriable is to be asked again; else forget the order.
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
};

// Each partition of a MarkerOrder has its marker, or is gone.
struct MarkersWritten {
  using Response = MarkersWrittenAnswer;
  std::string transactional_id;
  kafka::ProducerId producer_id;
  kafka::ProducerEpoch producer_epoch;
  kafka::LeaderEpoch coordinator_epoch;
};

struct DescribeTransaction {
  using Response = kafka::DescribeTransactionsResponse::TransactionState;
  std::string transactional_id;
};

// Asked of each shard. The answer has the transactions only; what is wrong with the filters is known before.
struct ListTransactions {
  using Response = kafka::ListTransactionsResponse;
  std::shared_ptr<const TransactionFilter> filter;
};

using TransactionResponse =
    std::variant<InitProducer::Response, AddPartitions::Response, EndTransaction::Response,
                 MarkersWritten::Response, DescribeTransaction::Response, ListTransactions::Response>;

// Turns a response into one of nothing but an error.
void fail(InitProducer::Response& response, kafka::ErrorCode error);
void fail(AddPartitions::Response& response, kafka::ErrorCode error);
void fail(EndTransaction::Response& response, kafka::ErrorCode error);
void fail(MarkersWritten::Response& response, kafka::ErrorCode error);
void fail(DescribeTransaction::Response& response, kafka::ErrorCode error);
void fail(ListTransactions::Response& response, kafka::ErrorCode error);

template <typename Request>
typename Request::Response error_response(const Request&, kafka::ErrorCode error) {
  typename Request::Response response;
  fail(response, error);
  return response;
}
DescribeTransaction::Response error_response(const DescribeTransaction& request, kafka::ErrorCode error);

// The markers that end a transaction in its partitions.
struct MarkerOrder {
  std::string transactional_id;
  kafka::ProducerId producer_id;
  kafka::ProducerEpoch producer_epoch;
  kafka::LeaderEpoch coordinator_epoch;
  bool is_commit = false;
  std::int16_t transaction_version = 0;
  TopicPartitions partitions;
  std::int64_t commit_time_ms = -1;  // This is when a commit was decided. It is -1 for an abort.
};

class MarkerSender {
 public:
  virtual ~MarkerSender() = default;
  // Returns at once. Tries until each partition has its marker or is gone, then asks the shard with
  // MarkersWritten; gives up when the shard's term has ended, since the next one orders them again.
  virtual void send(MarkerOrder order) = 0;
};

}  // namespace penstock::coordinator
