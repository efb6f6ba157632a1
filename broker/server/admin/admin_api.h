// What the admin port answers under /v1: the cluster as this broker knows it, stop reservations, and the word
// that a broker's process has ended.
//
//   GET    /v1/broker                  this process
//   POST   /v1/rack                    {"rack": "text"}: where this broker runs; empty for nowhere special
//   GET    /v1/log-levels              of each logger
//   POST   /v1/log-levels              {"logger": "raft", "level": "debug"}; "default" follows "root" again
//   GET    /v1/request-log             whose requests are logged, and for how many seconds more
//   POST   /v1/request-log             {"seconds": N} and any of "client", "user", "topic"
//   DELETE /v1/request-log
//   GET    /v1/cluster                 from this node's metadata
//   POST   /v1/stop-reservations       {"brokerId": N, "holder": "text"}
//   DELETE /v1/stop-reservations/N
//   POST   /v1/resting-brokers         {"brokerId": N}: leads nothing for a while
//   DELETE /v1/resting-brokers/N
//   POST   /v1/dead-brokers            {"brokerId": N, "epoch": E}
// From the reservations on they are the active controller's; elsewhere 421 says who that is.
//
// Threads: the control reactor. Lifetime: what it is built from outlives it.
#pragma once

#include <string>

#include "base/aio/task.h"
#include "base/net/http_server.h"
#include "base/uuid.h"
#include "broker/handlers/request_log.h"
#include "broker/maintenance/log_scrubber.h"
#include "broker/metadata/config_view.h"
#include "broker/metadata/partition_health.h"
#include "broker/node/broker_lifecycle.h"
#include "broker/node/metadata_node.h"
#include "broker/security/client_quotas.h"

namespace penstock::server {

// Who may ask: whoever has the token; without a token anybody, and then only on a loopback address.
struct AdminAccess {
  std::string token;
  bool is_loopback = false;

  // nullopt when the request may go on.
  std::optional<net::HttpReply> refuse(const net::HttpRequest& request) const;
};

class AdminApi {
 public:
  struct Parts {
    aio::Reactor& reactor;
    metadata::MetadataNode& metadata;
    const metadata::BrokerConfigView& configs;
    const metadata::BrokerLifecycle* lifecycle = nullptr;  // Null without the broker role.
    kafka::NodeId node{};
    std::string cluster_id{};  // Of this node's volume.
    base::Uuid incarnation{};
    std::function<std::string_view()> state;  // Of this process, in one word.
    std::function<replication::LogScrubber::Report()> damage;
    std::function<bool()> is_disk_full;
    std::function<aio::Task<base::Result<>>(std::string)> set_rack;
    const security::ClientQuotas& quotas;
    handlers::RequestLog& request_log;
  };
  AdminApi(Parts parts, AdminAccess access) : parts_(std::move(parts)), access_(std::move(access)) {}

  aio::Task<net::HttpReply> answer(net::HttpRequest request);
  const AdminAccess& access() const { return access_; }
  // Returns whether the token file should be read again, because the request has another token. That happens
  // at most once per second.
  bool should_reload_token(const net::HttpRequest& request);
  void set_token(std::string token) { access_.token = std::move(token); }

 private:
  // Counted once for each image.
  const metadata::PartitionHealth& health();
  // admin_logs.cc: the body of the answer. ERRORS: kInvalidArgument.
  base::Result<std::string> log_levels(const net::HttpRequest& request) const;
  base::Result<std::string> request_log(const net::HttpRequest& request) const;
  net::HttpReply describe_broker() const;
  net::HttpReply describe_cluster();
  net::HttpReply reserve_stop(const std::string& body);
  net::HttpReply release_stop(kafka::NodeId broker);
  net::HttpReply rest_leaders(const std::string& body);
  net::HttpReply wake_leaders(kafka::NodeId broker);
  aio::Task<net::HttpReply> set_rack(std::string body);
  aio::Task<net::HttpReply> fence_dead(std::string body);
  net::HttpReply not_controller() const;

  const Parts parts_;
  AdminAccess access_;
  base::MonoTime may_reload_at_ = base::MonoTime::min();
  metadata::ImagePtr counted_;
  metadata::PartitionHealth health_;
};

}  // namespace penstock::server
