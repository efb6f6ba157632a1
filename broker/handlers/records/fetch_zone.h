// Decides whether a consumer's fetch may be sent to the replica in its zone (KIP-392).
//
// Lifetime: it lasts for one fetch, and the context outlives it.
// Threads:  construct it and call finish() on the connection's reactor. The rest runs on the serving reactor.
// Source:   docs/adr/0056-zone-reads.md.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/traffic/client_zones.h"

namespace penstock::kafka {
struct FetchRequest;
}
namespace penstock::metadata {
class MetadataImage;
}

namespace penstock::handlers {

// From this version on, consumers may read from a follower, and say where they are.
inline constexpr std::int16_t kFirstFetchVersionWithRack = 11;

// Returns an empty string if the broker is unknown or has no rack.
std::string_view rack_of(const metadata::MetadataImage& image, std::int32_t broker_id);

class FetchZone {
 public:
  // Also sets the zone of the request in its context. `replica_id` is negative for a consumer.
  FetchZone(RequestContext& context, const kafka::FetchRequest& request, std::int32_t replica_id);

  // Returns whether the consumer reads from the replica in its zone if there is one.
  bool follows_zone() const { return follows_zone_; }
  // Returns the rack to select replicas for. It is empty for a consumer that stays on the leader.
  const std::string& rack() const { return rack_; }
  // Returns that rack, or one that no replica has if the partition was redirected recently.
  std::string rack_for(const replication::PartitionKey& key) const;
  // Returns whether a follower's fetch ends when the high watermark advances.
  bool announces_high_watermark() const;

  // Returns the leader if this broker should send the consumer there, instead of returning an error.
  std::optional<kafka::NodeId> leader_to_return_to(const replication::PartitionKey& key) const;
  void note_redirect(const replication::PartitionKey& key) { redirected_.push_back(key); }
  void finish();

 private:
  bool may_redirect(const replication::PartitionKey& key) const {
    return follows_zone_ && !(recent_ && recent_->contains(key));
  }

  RequestContext& context_;
  std::string rack_;
  bool follows_zone_ = false;
  std::shared_ptr<const traffic::Redirects> recent_;
  std::vector<replication::PartitionKey> redirected_;
};

}  // namespace penstock::handlers
