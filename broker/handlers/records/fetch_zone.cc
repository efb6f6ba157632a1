#include "broker/handlers/records/fetch_zone.h"

#include <algorithm>

#include "broker/handlers/services.h"
#include "broker/metadata/image_source.h"
#include "broker/replication/replica_manager.h"
#include "kafka/messages/fetch_request.h"

namespace penstock::handlers {

namespace {

// No broker has this rack. A consumer with it is not redirected, but still has to leave a stale follower.
constexpr std::string_view kUnmatchedRack("\0", 1);

}  // namespace

std::string_view rack_of(const metadata::MetadataImage& image, std::int32_t broker_id) {
  const metadata::BrokerRegistration* broker = image.broker(kafka::NodeId(broker_id));
  return broker != nullptr && broker->rack ? std::string_view(*broker->rack) : std::string_view();
}

FetchZone::FetchZone(RequestContext& context, const kafka::FetchRequest& request, std::int32_t replica_id)
    : context_(context) {
  const Services& services = context.services;
  using traffic::FollowerFailure;
  const FollowerFailure failure =
      context.place != nullptr ? context.place->follower_failure : FollowerFailure::kUnknown;
  const bool is_located_by_address =
      failure == FollowerFailure::kRecovers && services.client_zones->has_had_ranges();
  if (replica_id < 0 && request.rack_id.empty() && !is_located_by_address) return;
  const metadata::ImagePtr image = services.images->current();
  const std::string_view own_rack = rack_of(*image, services.node_id);
  if (replica_id >= 0) {
    if (image->broker(kafka::NodeId(replica_id)) == nullptr) return;
    context.follower_id = replica_id;
    context.zone = kafka::traffic_zone_of(own_rack, rack_of(*image, replica_id));
    return;
  }
  const std::string& zone = request.rack_id.empty() ? context.place->zone : request.rack_id;
  context.zone = kafka::traffic_zone_of(own_rack, zone);
  const auto& config = services.replicas->config();
  if (context.api_version < kFirstFetchVersionWithRack || !config.allows_follower_reads()) return;
  if (failure == FollowerFailure::kStalls && !config.is_rack_aware()) return;
  follows_zone_ = !zone.empty() && std::ranges::any_of(image->brokers(), [&zone](const auto& entry) {
    return entry.second->rack == zone;
  });
  if (follows_zone_ || is_located_by_address) rack_ = follows_zone_ ? std::string_view(zone) : kUnmatchedRack;
  if (!follows_zone_ || context.place == nullptr) return;
  services.client_zones->note_zone_consumer();
  recent_ = context.place->redirects =
      traffic::Redirects::update(context.place->redirects, {}, context.reactor.now());
}

std::string FetchZone::rack_for(const replication::PartitionKey& key) const {
  return !follows_zone_ || may_redirect(key) ? rack_ : std::string(kUnmatchedRack);
}

bool FetchZone::announces_high_watermark() const {
  const Services& services = context_.services;
  return services.replicas->config().is_rack_aware() ||
         (services.client_zones != nullptr && services.client_zones->has_zone_consumers());
}

// Several clients stay on a follower that returns NOT_LEADER_OR_FOLLOWER. A follower that is still in the ISR
// may have lost contact with the cluster, so it does not know the leader.
std::optional<kafka::NodeId> FetchZone::leader_to_return_to(const replication::PartitionKey& key) const {
  if (!may_redirect(key)) return std::nullopt;
  const metadata::ImagePtr image = context_.services.images->current();
  const metadata::Partition* partition = image->partition(key.topic_id, key.partition);
  if (partition == nullptr || partition->leader == metadata::kNoLeader ||
      partition->is_in_isr(kafka::NodeId(context_.services.node_id)))
    return std::nullopt;
  return kafka::NodeId(partition->leader);
}

void FetchZone::finish() {
  if (redirected_.empty() || context_.place == nullptr) return;
  context_.place->redirects =
      traffic::Redirects::update(context_.place->redirects, redirected_, context_.reactor.now());
}

}  // namespace penstock::handlers
