// From a frame to its handler and back: parses the request header, looks the API up, frames the answer.
//
// Threads: handle() on the connection's reactor.
// Source: Kafka protocol guide (headers), KIP-482, KIP-511 (ApiVersions with an unknown version).
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "broker/handlers/services.h"
#include "broker/net/request_sink.h"
#include "broker/security/client_quotas.h"
#include "broker/server/dispatch/request_costs.h"
#include "broker/server/dispatch/turn_queue.h"
#include "broker/server/transactions/marker_senders.h"

namespace penstock::server {

// What a controller is asked may be as large as a batch of the metadata log in Kafka, and no more: what would
// need more could not be done, and would keep the quorum from its work. Past it the connection is closed, as
// past socket.request.max.bytes.
inline constexpr std::size_t kControllerRequestBytesMax = 8 << 20;
// With what a broker of Kafka wraps around it.
inline constexpr std::int32_t kControllerFrameBytesMax =
    static_cast<std::int32_t>(kControllerRequestBytesMax) + 65536;

// -1 when the frame is too short for a key and a version.
std::int16_t key_of(base::ByteSpan frame);
// Size and response header, then the body with its records in between. Nothing of the body is copied when it
// has no records.
net::Response framed(kafka::ApiKey key, std::int16_t version, std::int32_t correlation_id,
                     handlers::Reply reply);

class RequestRouter final : public net::RequestSink {
 public:
  // All outlive the router. Without `quotas` no client is throttled. While `is_isolated` is set, clients are
  // disconnected.
  explicit RequestRouter(handlers::Services& services, security::ClientQuotas* quotas = nullptr,
                         const std::atomic<bool>* is_isolated = nullptr,
                         const std::atomic<bool>* has_lost_session = nullptr)
      : services_(services),
        quotas_(quotas),
        is_isolated_(is_isolated),
        has_lost_session_(has_lost_session) {}

  bool is_pipelined(base::ByteSpan frame) const override;
  bool is_of_node(base::ByteSpan frame) const override;
  base::Result<std::size_t> memory_to_reserve(base::ByteSpan frame) const override;
  aio::Task<net::Response> handle(net::Session& session, aio::Reactor& reactor, aio::CancelToken disconnected,
                                  net::Frame frame) override;

 private:
  // A producer of a marked partition is served for as long as this broker may still be its leader.
  bool is_isolated(const net::Session& session) const {
    const std::atomic<bool>* flag = session.is_spared ? has_lost_session_ : is_isolated_;
    return flag != nullptr && *flag;
  }
  // Returns why the connection is closed instead of serving the request, or an empty string.
  std::string_view why_refused(const net::Session& session, kafka::ApiKey key,
                               const std::optional<std::string>& client_id);

  handlers::Services& services_;
  security::ClientQuotas* const quotas_;
  const std::atomic<bool>* const is_isolated_;
  const std::atomic<bool>* const has_lost_session_;
  RequestCosts costs_;
  TurnQueue long_requests_;
  MarkerSenders marker_senders_;
};

}  // namespace penstock::server
