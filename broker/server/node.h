// Lists the subsystems of a node, and starts and stops them in order. It is the same on threads and in the
// simulation.
//
// Lifetime: context.load(), lock_directory(), open(), start() and stop().
// Threads: The last two and give_up_start() run on the control reactor, and the others before anything runs.
#pragma once

#include <vector>

#include "broker/server/container/initial_topics.h"
#include "broker/server/subsystems/admin.h"
#include "broker/server/subsystems/backups.h"
#include "broker/server/subsystems/groups.h"
#include "broker/server/subsystems/health.h"
#include "broker/server/subsystems/maintenance.h"
#include "broker/server/subsystems/mirrors.h"
#include "broker/server/subsystems/quorum.h"
#include "broker/server/subsystems/shares.h"
#include "broker/server/subsystems/tiering.h"
#include "broker/server/subsystems/traffic.h"

namespace penstock::server {

struct Node {
  NodeContext context;
  // Subsystems are opened in this order, and each may use those above it.
  SecuritySubsystem security{context};
  StorageSubsystem storage{context};
  RequestSubsystem requests{context};
  QuorumSubsystem quorum{context, security, storage};
  ReplicationSubsystem replication{context, security, storage};
  MaintenanceSubsystem maintenance{context, replication};
  GroupSubsystem groups{context};
  TransactionSubsystem transactions{context, replication};
  ShareSubsystem shares{context, replication};
  MembershipSubsystem membership{context, {security, storage, replication, transactions}};
  ObjectStorageSubsystem objects{context};
  TransferSubsystem transfers{context};
  TieringSubsystem tiering{context, replication, membership, objects, transfers};
  BackupSubsystem backups{context, replication, objects, transfers};
  MirrorSubsystem mirrors{context, replication, transfers};
  TrafficSubsystem traffic{context};
  MetricsSubsystem metrics{context, replication};
  ListenerSubsystem listeners{context, security, requests, metrics};
  HealthSubsystem health{context, security, listeners};
  AdminSubsystem admin{context, security};
  // start() creates these before it accepts clients.
  std::vector<env::InitialTopic> initial_topics;

  // ERRORS: kUnavailable while another process holds the lock.
  base::Result<> lock_directory();
  base::Result<> open();
  // Resizes all budgets for another memory limit. Call it after open(), on the control reactor.
  void set_memory_limit(std::size_t bytes);
  aio::Task<base::Result<>> start();
  void give_up_start();
  aio::Task<base::Result<>> stop();

 private:
  aio::Task<base::Result<>> start_broker();
  aio::Task<> create_topics();
  aio::Task<base::Result<>> stop_broker();
};

}  // namespace penstock::server
