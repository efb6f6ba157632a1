// Single requests for records, for who needs no consumer or producer: AdminClient::ask_broker() of them. A
// Produce may be sent again, so its batches need a producer id.
#include "kafka/client/admin_call.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/messages/init_producer_id_request.h"
#include "kafka/messages/init_producer_id_response.h"
#include "kafka/messages/produce_request.h"
#include "kafka/messages/produce_response.h"

namespace penstock::kafka {

template aio::Task<base::Result<FetchResponse>> AdminClient::ask_broker(NodeId, FetchRequest);
template aio::Task<base::Result<InitProducerIdResponse>> AdminClient::ask_broker(NodeId,
                                                                                 InitProducerIdRequest);
template aio::Task<base::Result<ProduceResponse>> AdminClient::ask_broker(NodeId, ProduceRequest);

}  // namespace penstock::kafka
