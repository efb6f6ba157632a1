// Backups: connects this broker's backup service to the object store, the other brokers and the admin port.
//
// Threads: its functions run on the control reactor, and the service on the first lane.
// Lifetime: stop() before destruction.
#pragma once

#include <memory>
#include <string_view>

#include "base/net/http_server.h"
#include "broker/remote/backup/backup_service.h"
#include "broker/server/transactions/broker_links.h"

namespace penstock::server {

class Backups {
 public:
  // `service` lacks its broker calls, which this builds from the two sets of links.
  Backups(aio::Reactor& control, backup::BackupService::Parts service,
          std::unique_ptr<BrokerLinks> backup_links, std::unique_ptr<BrokerLinks> restore_links);
  ~Backups();
  Backups(const Backups&) = delete;
  Backups& operator=(const Backups&) = delete;

  aio::Task<> start();
  aio::Task<> stop();

  static bool serves(std::string_view target);
  // Answers for a node that has no object store or no broker role.
  static net::HttpReply answer_without_store(const net::HttpRequest& request);
  aio::Task<net::HttpReply> answer(net::HttpRequest request, bool is_broker_ready);

 private:
  class Calls;

  aio::Task<backup::JsonReply> route(net::HttpRequest request, bool is_broker_ready);
  aio::Task<bool> stop_on_lane();

  aio::Reactor& control_;
  aio::Reactor& lane_;
  const std::unique_ptr<Calls> backup_calls_;
  const std::unique_ptr<Calls> restore_calls_;
  std::unique_ptr<backup::BackupService> service_;
};

}  // namespace penstock::server
