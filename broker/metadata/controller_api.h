// What the controller answers, as handlers and the broker's own lifecycle ask it. The answer to a change is
// given after its records are below the high watermark; while this node is not the active controller every
// answer carries NOT_CONTROLLER.
//
// Threads: every call from the reactor `home`, where its task also ends; the work is done on the
// controller's own reactor.
// ERRORS: in the response, as the protocol has them.
#pragma once

#include <atomic>
#include <string>
#include <utility>
#include <variant>

#include "base/aio/cancel.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "broker/metadata/controller_messages.h"

namespace penstock::metadata {

// Identifies the client for which a request is sent.
struct Requester {
  std::string host;  // This is empty for the node's own requests.
  std::atomic<bool> has_left = false;
};

template <typename Request>
struct Call {
  Request request;
  typename Request::Response response{};
  Requester requester{};
};

template <typename... Requests>
using CallOf = std::variant<Call<Requests>*...>;
// All that can be asked.
using AnyCall =
    CallOf<kafka::AddRaftVoterRequest, kafka::AllocateProducerIdsRequest, kafka::AlterClientQuotasRequest,
           kafka::AlterConfigsRequest, kafka::AlterPartitionReassignmentsRequest,
           kafka::AlterPartitionRequest, kafka::AlterUserScramCredentialsRequest,
           kafka::AssignReplicasToDirsRequest, kafka::BrokerHeartbeatRequest,
           kafka::BrokerRegistrationRequest, kafka::ControllerRegistrationRequest, kafka::CreateAclsRequest,
           kafka::CreatePartitionsRequest, kafka::CreateTopicsRequest, kafka::DeleteAclsRequest,
           kafka::DeleteTopicsRequest, kafka::DescribeQuorumRequest, kafka::ElectLeadersRequest,
           kafka::IncrementalAlterConfigsRequest, kafka::ListPartitionReassignmentsRequest,
           kafka::RemoveRaftVoterRequest, kafka::UnregisterBrokerRequest, kafka::UnregisterControllerRequest,
           kafka::UpdateFeaturesRequest>;

class ControllerApi {
 public:
  virtual ~ControllerApi() = default;

  template <typename Request>
  aio::Task<typename Request::Response> ask(aio::Reactor& home, Request request, std::string client_host = {},
                                            aio::CancelToken disconnected = {}) {
    Call<Request> call{std::move(request)};
    call.requester.host = std::move(client_host);
    const auto registration = disconnected.on_cancel([&call] { call.requester.has_left = true; });
    co_await answer(home, &call);
    co_return std::move(call.response);
  }

 private:
  // Takes the call's request and sets its response. The call lives until the task ends.
  virtual aio::Task<> answer(aio::Reactor& home, AnyCall call) = 0;
};

}  // namespace penstock::metadata
