#include "broker/server/transactions/broker_links.h"

#include <fmt/format.h>

namespace penstock::server {

base::Result<std::shared_ptr<kafka::Link>> BrokerLinks::find(kafka::NodeId node) {
  const metadata::ImagePtr image = parts_.images.current();
  const metadata::BrokerRegistration* broker = image->broker(node);
  const metadata::Endpoint* at = broker == nullptr ? nullptr : broker->endpoint(parts_.listener);
  if (at == nullptr && broker != nullptr && !broker->listeners.empty()) at = &broker->listeners.front();
  if (at == nullptr)
    return base::fail(base::Errc::kUnavailable,
                      fmt::format("broker {} is not registered or has no listeners", node));
  if (is_stopping_)
    return base::fail(base::Errc::kShuttingDown,
                      "connections to other brokers are closed because this broker is shutting down");
  const kafka::Endpoint endpoint{.host = at->host, .port = at->port};
  std::shared_ptr<kafka::Link>& link = links_[node];
  if (link && link->endpoint() != endpoint) {
    link->close(
        base::Error(base::Errc::kUnavailable, fmt::format("the address of broker {} has changed", node)));
    link.reset();
  }
  if (!link) {
    link = std::make_shared<kafka::Link>(parts_.reactor, parts_.transport, gate_, endpoint,
                                         kafka::ConnectionOptions{.client_id = parts_.client_id});
  }
  return link;
}

aio::Task<> BrokerLinks::stop() {
  is_stopping_ = true;  // Who hears of the end here may ask again at once.
  for (const auto& [node, link] : links_)
    link->close(base::Error(base::Errc::kShuttingDown,
                            "connections to other brokers are closed because this broker is shutting down"));
  co_await gate_.close();
}

}  // namespace penstock::server
