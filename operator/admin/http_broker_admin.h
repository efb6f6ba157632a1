// BrokerAdmin over HTTP/1.1: one connection for each call, as they are rare.
//
// Bounds: kCallTimeout for a call, kReplyBytesMax for an answer. Threads: one reactor. Lifetime: its calls
// end before it does; what it is given outlives it.
#pragma once

#include "base/aio/reactor.h"
#include "base/aio/transport.h"
#include "operator/admin/broker_admin.h"

namespace penstock::reconcile {

class NodeDialer;

class HttpBrokerAdmin final : public BrokerAdmin {
 public:
  static constexpr base::Duration kCallTimeout = base::seconds(3);
  // This timeout applies to the routes for which the broker waits for the bucket.
  static constexpr base::Duration kBucketCallTimeout = base::seconds(60);
  static constexpr std::size_t kReplyBytesMax = 1 << 20;

  // Without `nodes` it speaks no TLS.
  HttpBrokerAdmin(aio::Reactor& reactor, aio::Transport& transport, std::uint16_t port,
                  NodeDialer* nodes = nullptr)
      : reactor_(reactor), transport_(transport), port_(port), nodes_(nodes) {}

  aio::Task<base::Result<ClusterView>> describe_cluster(AdminPort port) override;
  aio::Task<base::Result<BrokerProcess>> describe_broker(AdminPort port) override;
  aio::Task<base::Result<TlsInUse>> describe_tls(std::string host) override;
  aio::Task<bool> accepts_connections(std::string host, int port) override;
  aio::Task<base::Result<StopAnswer>> reserve_stop(AdminPort port, std::int32_t broker,
                                                   std::string holder) override;
  aio::Task<base::Result<>> release_stop(AdminPort port, std::int32_t broker) override;
  aio::Task<base::Result<>> set_rack(AdminPort port, std::string rack) override;
  aio::Task<base::Result<StopAnswer>> rest_leaders(AdminPort port, std::int32_t broker) override;
  aio::Task<base::Result<>> wake_leaders(AdminPort port, std::int32_t broker) override;
  aio::Task<base::Result<bool>> report_dead(AdminPort port, BrokerProcess process) override;
  aio::Task<base::Result<AdminResponse>> call_backup_route(AdminPort port, std::string method,
                                                           std::string target, std::string body) override;

 private:
  using Reply = AdminResponse;
  aio::Task<base::Result<Reply>> call(AdminPort port, std::string method, std::string target,
                                      std::string body, std::optional<std::uint16_t> other_port = {});

  aio::Reactor& reactor_;
  aio::Transport& transport_;
  const std::uint16_t port_;
  NodeDialer* const nodes_;
};

}  // namespace penstock::reconcile
