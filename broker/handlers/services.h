// What the handlers work with, joined by broker/server.
//
// Lifetime: everything pointed to outlives every request.
// Threads: each member says for itself; what stands here does not change while requests are served.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/handlers/handler.h"

namespace penstock::health {
class ReportSink;
}
namespace penstock::metadata {
class BrokerConfigView;
class ControllerApi;
struct GroupProtocolConfig;
class ImageSource;
}  // namespace penstock::metadata
namespace penstock::peers {
class BrokerLinks;
}
namespace penstock::raft {
class QuorumService;
}
namespace penstock::replication {
class ReplicaManager;
}
namespace penstock::coordinator {
class GroupCoordinators;
struct InternalTopicsConfig;
class ShareCoordinators;
class ShareStateService;
class TransactionCoordinators;
}  // namespace penstock::coordinator
namespace penstock::share {
class ShareManager;
}
namespace penstock::security {
class Authorizer;
}
namespace penstock::traffic {
class Account;
class ClientZones;
}  // namespace penstock::traffic

namespace penstock::handlers {

class BackupGuards;
class FetchSessions;
class MutationQuotas;
class ProducerIds;
class RefreshPrompts;
class ReplicaWaits;
class RequestLog;
struct HandlerConfig;

// A controller listener has Services of its own: `controller` is then this node, and what only brokers have
// is null.
struct Services {
  std::int32_t node_id = -1;
  std::string cluster_id;
  ListenerKind listener_kind = ListenerKind::kBroker;
  metadata::ImageSource* images = nullptr;
  metadata::ControllerApi* controller = nullptr;
  raft::QuorumService* quorum = nullptr;
  health::ReportSink* health = nullptr;  // Only controller listeners have it.
  replication::ReplicaManager* replicas = nullptr;
  ReplicaWaits* replica_waits = nullptr;  // Null: no request is held.
  coordinator::GroupCoordinators* groups = nullptr;
  coordinator::TransactionCoordinators* transactions = nullptr;
  coordinator::ShareCoordinators* share_coordinators = nullptr;
  coordinator::ShareStateService* share_state = nullptr;
  share::ShareManager* shares = nullptr;
  peers::BrokerLinks* end_offset_links = nullptr;
  FetchSessions* fetch_sessions = nullptr;
  ProducerIds* producer_ids = nullptr;
  const security::Authorizer* authorizer = nullptr;
  bool has_acls = false;                 // Whether the authorizer goes by them.
  MutationQuotas* mutations = nullptr;   // Null: none are counted.
  base::MemoryBudget* memory = nullptr;  // That of the listener's connections; null: nothing is counted.
  const metadata::BrokerConfigView* config = nullptr;
  const metadata::GroupProtocolConfig* group_protocols = nullptr;
  const HandlerConfig* handler_config = nullptr;
  const coordinator::InternalTopicsConfig* internal_topics = nullptr;
  RequestLog* request_log = nullptr;
  BackupGuards* backup_guards = nullptr;      // If it is null, no backup or restore affects requests.
  RefreshPrompts* refresh_prompts = nullptr;  // If it is null, no client is prompted.
  std::vector<TopicTally*> tallies{};         // Of each reactor of the listener, or none.
  // Without these, no traffic is counted and no client's zone is known.
  traffic::Account* traffic = nullptr;
  std::vector<traffic::Tally*> traffic_tallies{};
  traffic::ClientZones* client_zones = nullptr;
};

}  // namespace penstock::handlers
