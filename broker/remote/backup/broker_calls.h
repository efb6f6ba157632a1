// BrokerCalls: how a backup or a restore sends requests to the brokers, including its own.
//
// Threads: one reactor.
#pragma once

#include <utility>
#include <variant>

#include "base/aio/task.h"
#include "broker/metadata/controller_api.h"
#include "kafka/messages/alter_share_group_offsets_request.h"
#include "kafka/messages/alter_share_group_offsets_response.h"
#include "kafka/messages/delete_records_request.h"
#include "kafka/messages/delete_records_response.h"
#include "kafka/messages/describe_producers_request.h"
#include "kafka/messages/describe_producers_response.h"
#include "kafka/messages/describe_share_group_offsets_request.h"
#include "kafka/messages/describe_share_group_offsets_response.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/messages/find_coordinator_request.h"
#include "kafka/messages/find_coordinator_response.h"
#include "kafka/messages/list_groups_request.h"
#include "kafka/messages/list_groups_response.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/messages/list_transactions_request.h"
#include "kafka/messages/list_transactions_response.h"
#include "kafka/messages/offset_commit_request.h"
#include "kafka/messages/offset_commit_response.h"
#include "kafka/messages/produce_request.h"
#include "kafka/messages/produce_response.h"

namespace penstock::backup {

using AnyBrokerCall =
    metadata::CallOf<kafka::AlterClientQuotasRequest, kafka::AlterShareGroupOffsetsRequest,
                     kafka::AlterUserScramCredentialsRequest, kafka::CreateAclsRequest,
                     kafka::CreateTopicsRequest, kafka::DeleteRecordsRequest, kafka::DescribeProducersRequest,
                     kafka::DescribeShareGroupOffsetsRequest, kafka::FetchRequest,
                     kafka::FindCoordinatorRequest, kafka::IncrementalAlterConfigsRequest,
                     kafka::ListGroupsRequest, kafka::ListOffsetsRequest, kafka::ListTransactionsRequest,
                     kafka::OffsetCommitRequest, kafka::ProduceRequest>;

class BrokerCalls {
 public:
  virtual ~BrokerCalls() = default;
  // Takes the call's request and sets its response. ERRORS: kUnavailable, kUnsupported.
  virtual aio::Task<base::Result<>> send(kafka::NodeId broker, AnyBrokerCall call,
                                         base::Duration timeout) = 0;
};

}  // namespace penstock::backup
