#include "kafka/client/once.h"

#include "kafka/client/admin_call.h"
#include "kafka/client/by_name.h"
#include "kafka/messages/consumer_group_describe_request.h"
#include "kafka/messages/consumer_group_describe_response.h"
#include "kafka/messages/describe_cluster_request.h"
#include "kafka/messages/describe_cluster_response.h"
#include "kafka/messages/describe_configs_request.h"
#include "kafka/messages/describe_configs_response.h"
#include "kafka/messages/describe_groups_request.h"
#include "kafka/messages/describe_groups_response.h"
#include "kafka/messages/describe_log_dirs_request.h"
#include "kafka/messages/describe_log_dirs_response.h"
#include "kafka/messages/describe_quorum_request.h"
#include "kafka/messages/describe_quorum_response.h"
#include "kafka/messages/describe_share_group_offsets_request.h"
#include "kafka/messages/describe_share_group_offsets_response.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/messages/list_groups_request.h"
#include "kafka/messages/list_groups_response.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/messages/list_partition_reassignments_request.h"
#include "kafka/messages/list_partition_reassignments_response.h"
#include "kafka/messages/offset_fetch_request.h"
#include "kafka/messages/offset_fetch_response.h"
#include "kafka/messages/share_group_describe_request.h"
#include "kafka/messages/share_group_describe_response.h"
#include "kafka/messages/streams_group_describe_request.h"
#include "kafka/messages/streams_group_describe_response.h"

namespace penstock::kafka {

#define PENSTOCK_ONCE(Request) \
  template aio::Task<base::Result<Request::Response>> AdminClient::ask_broker(NodeId, Once<Request>)
PENSTOCK_ONCE(ConsumerGroupDescribeRequest);
PENSTOCK_ONCE(DescribeClusterRequest);
PENSTOCK_ONCE(DescribeConfigsRequest);
PENSTOCK_ONCE(DescribeGroupsRequest);
PENSTOCK_ONCE(DescribeLogDirsRequest);
PENSTOCK_ONCE(DescribeQuorumRequest);
PENSTOCK_ONCE(DescribeShareGroupOffsetsRequest);
PENSTOCK_ONCE(FetchRequest);
PENSTOCK_ONCE(ListGroupsRequest);
PENSTOCK_ONCE(ListOffsetsRequest);
PENSTOCK_ONCE(ListPartitionReassignmentsRequest);
PENSTOCK_ONCE(ByName<OffsetFetchRequest>);
PENSTOCK_ONCE(ShareGroupDescribeRequest);
PENSTOCK_ONCE(StreamsGroupDescribeRequest);
#undef PENSTOCK_ONCE

}  // namespace penstock::kafka
