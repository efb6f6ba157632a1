// What the controller decides on its view alone, one file for each subject: decide() gives the records of a
// request, and the answer to send once they are committed. It changes no replicated state.
//
// Threads: the control reactor.
// ERRORS: in the responses, with Kafka's codes and words.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/controller/broker_heartbeats.h"
#include "broker/controller/decide/view.h"
#include "broker/metadata/controller_messages.h"

namespace penstock::metadata {

// --- topics.cc
Decision<kafka::CreateTopicsResponse> decide(const ControllerView& view,
                                             const kafka::CreateTopicsRequest& request);
Decision<kafka::DeleteTopicsResponse> decide(const ControllerView& view,
                                             const kafka::DeleteTopicsRequest& request);

// --- configs.cc
Decision<kafka::IncrementalAlterConfigsResponse> decide(const ControllerView& view,
                                                        const kafka::IncrementalAlterConfigsRequest& request);
Decision<kafka::AlterConfigsResponse> decide(const ControllerView& view,
                                             const kafka::AlterConfigsRequest& request);
// `to`: what the resource would have; `touched`: the names that may differ from now.
Refused check_configs(const ControllerView& view, const Resource& resource, const Configs& to,
                      const std::set<std::string>& touched);

// --- partitions.cc
Decision<kafka::CreatePartitionsResponse> decide(const ControllerView& view,
                                                 const kafka::CreatePartitionsRequest& request);
// Named once each, and registered.
Refused check_registered(const ControllerView& view, const std::vector<std::int32_t>& brokers);
// The replicas of each partition.
Refused place_new_topic(const ControllerView& view, const kafka::CreateTopicsRequest::CreatableTopic& topic,
                        std::vector<std::vector<std::int32_t>>& placement);
// Adds the record of a new partition.
Refused partition_record(const ControllerView& view, const base::Uuid& topic, std::int32_t index,
                         const std::vector<std::int32_t>& replicas, Records& records);

// --- isr.cc
Decision<kafka::AlterPartitionResponse> decide(const ControllerView& view,
                                               const kafka::AlterPartitionRequest& request);
Decision<kafka::AssignReplicasToDirsResponse> decide(const ControllerView& view,
                                                     const kafka::AssignReplicasToDirsRequest& request);

// --- reassignments.cc
Decision<kafka::AlterPartitionReassignmentsResponse> decide(
    const ControllerView& view, const kafka::AlterPartitionReassignmentsRequest& request);
Decision<kafka::ListPartitionReassignmentsResponse> decide(
    const ControllerView& view, const kafka::ListPartitionReassignmentsRequest& request);

// --- elections.cc
Decision<kafka::ElectLeadersResponse> decide(const ControllerView& view,
                                             const kafka::ElectLeadersRequest& request);
// One round each, of at most kElectionsPerRound.
Records balance_leaders(const ControllerView& view, const BrokerHeartbeats& heartbeats, base::MonoTime now);
Records elect_uncleanly(const ControllerView& view);

// --- demotions.cc
// Returns the record that stores view.demoted, unless it is stored already.
std::optional<Record> record_demotions(const ControllerView& view);
// Moves leaderships and ISR membership off demoted brokers where that is safe. Returns false if there is more
// to do than fits into one turn.
bool relieve_demoted(const ControllerView& view, Records& records);
bool is_in_any_isr(const MetadataImage& image, kafka::NodeId broker);

// --- features.cc
Decision<kafka::UpdateFeaturesResponse> decide(const ControllerView& view,
                                               const kafka::UpdateFeaturesRequest& request);

// --- brokers.cc
Decision<kafka::ControllerRegistrationResponse> decide(const ControllerView& view,
                                                       const kafka::ControllerRegistrationRequest& request);
Decision<kafka::UnregisterControllerResponse> decide(const ControllerView& view,
                                                     const kafka::UnregisterControllerRequest& request);
Decision<kafka::AllocateProducerIdsResponse> decide(const ControllerView& view,
                                                    const kafka::AllocateProducerIdsRequest& request);
// Of a broker that registers.
Refused check_directories(const ControllerView& view, const kafka::BrokerRegistrationRequest& request);
Refused check_broker_features(const ControllerView& view, const kafka::BrokerRegistrationRequest& request);

// --- acls.cc
Decision<kafka::CreateAclsResponse> decide(const ControllerView& view,
                                           const kafka::CreateAclsRequest& request);
Decision<kafka::DeleteAclsResponse> decide(const ControllerView& view,
                                           const kafka::DeleteAclsRequest& request);

// --- users.cc
Decision<kafka::AlterUserScramCredentialsResponse> decide(
    const ControllerView& view, const kafka::AlterUserScramCredentialsRequest& request);

// --- quotas.cc
Decision<kafka::AlterClientQuotasResponse> decide(const ControllerView& view,
                                                  const kafka::AlterClientQuotasRequest& request);

}  // namespace penstock::metadata
