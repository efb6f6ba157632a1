#include "broker/server/transactions/marker_senders.h"

#include <algorithm>

namespace penstock::server {

namespace {

// Kafka's coordinators use the client id "broker-1-txn-marker-sender", and ours use "broker-1-markers".
bool is_coordinator_client_id(std::string_view client_id) {
  constexpr std::size_t kClientIdBytesMax = 64;
  return client_id.starts_with("broker-") && client_id.size() <= kClientIdBytesMax;
}

}  // namespace

bool MarkerSenders::admit(const Sender& sender, std::uint64_t connection_id) {
  if (!is_coordinator_client_id(sender.client_id)) return true;
  const std::scoped_lock lock(mutex_);
  std::uint64_t& newest = newest_connections_[{std::string(sender.principal), std::string(sender.host),
                                               std::string(sender.client_id)}];
  if (connection_id < newest) return false;
  newest = connection_id;
  if (newest_connections_.size() > kSendersMax) {
    newest_connections_.erase(
        std::ranges::min_element(newest_connections_, {}, [](const auto& entry) { return entry.second; }));
  }
  return true;
}

}  // namespace penstock::server
