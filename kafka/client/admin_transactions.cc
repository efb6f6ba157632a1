// What is asked of the coordinator of a transactional id, of a partition's leader, of one broker: about
// transactions, and what only Kafka's tools ask.
#include "kafka/client/admin_call.h"
#include "kafka/client/admin_client.h"
#include "kafka/client/by_name.h"
#include "kafka/messages/api_versions_request.h"
#include "kafka/messages/api_versions_response.h"
#include "kafka/messages/delete_records_request.h"
#include "kafka/messages/delete_records_response.h"
#include "kafka/messages/describe_producers_request.h"
#include "kafka/messages/describe_producers_response.h"
#include "kafka/messages/describe_transactions_request.h"
#include "kafka/messages/describe_transactions_response.h"
#include "kafka/messages/elect_leaders_request.h"
#include "kafka/messages/elect_leaders_response.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/messages/init_producer_id_request.h"
#include "kafka/messages/init_producer_id_response.h"
#include "kafka/messages/list_transactions_request.h"
#include "kafka/messages/list_transactions_response.h"
#include "kafka/messages/write_txn_markers_request.h"
#include "kafka/messages/write_txn_markers_response.h"

namespace penstock::kafka {

using aio::Task;
using base::Result;

// It is about one partition, which may have another leader by now.
std::optional<std::int16_t> retriable_failure(const WriteTxnMarkersResponse& response) {
  for (const auto& marker : response.markers) {
    for (const auto& topic : marker.topics) {
      if (const auto code = all_failed(topic.partitions)) return code;
    }
  }
  return std::nullopt;
}

std::optional<std::int16_t> retriable_failure(const DeleteRecordsResponse& response) {
  for (const auto& topic : response.topics) {
    if (const auto code = all_failed(topic.partitions)) return code;
  }
  return std::nullopt;
}

template <typename Request>
Task<Result<typename Request::Response>> AdminClient::ask_transaction_coordinator(
    std::string transactional_id, Request request) {
  co_return co_await call(CoordinatorOf{.key = std::move(transactional_id), .is_transactional_id = true},
                          std::move(request));
}

template <typename Request>
Task<Result<typename Request::Response>> AdminClient::ask_leader(std::string topic, std::int32_t partition,
                                                                 Request request) {
  co_return co_await call(LeaderOf{std::move(topic), partition}, std::move(request));
}

template Task<Result<DescribeTransactionsResponse>> AdminClient::ask_transaction_coordinator(
    std::string, DescribeTransactionsRequest);
template Task<Result<InitProducerIdResponse>> AdminClient::ask_transaction_coordinator(std::string,
                                                                                       InitProducerIdRequest);
template Task<Result<DescribeProducersResponse>> AdminClient::ask_leader(std::string, std::int32_t,
                                                                         DescribeProducersRequest);
template Task<Result<WriteTxnMarkersResponse>> AdminClient::ask_leader(std::string, std::int32_t,
                                                                       WriteTxnMarkersRequest);
template Task<Result<DeleteRecordsResponse>> AdminClient::ask_leader(std::string, std::int32_t,
                                                                     DeleteRecordsRequest);
template Task<Result<FetchResponse>> AdminClient::ask_leader(std::string, std::int32_t, ByName<FetchRequest>);
template Task<Result<ApiVersionsResponse>> AdminClient::ask_broker(NodeId, ApiVersionsRequest);
template Task<Result<ElectLeadersResponse>> AdminClient::ask_broker(NodeId, ElectLeadersRequest);
template Task<Result<DescribeProducersResponse>> AdminClient::ask_broker(NodeId, DescribeProducersRequest);
template Task<Result<ListTransactionsResponse>> AdminClient::ask_broker(NodeId, ListTransactionsRequest);

}  // namespace penstock::kafka
