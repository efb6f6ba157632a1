#include "broker/server/subsystems/traffic.h"

#include <array>

#include "broker/metrics/sources.h"
#include "broker/server/env/logger.h"

namespace penstock::server {

namespace {

const base::Family traffic_bytes(
    base::Family::kCounter, "penstock_traffic_bytes_total", "peer,direction,zone",
    "Bytes of the requests (in) and responses (out) of clients and followers, by whether their zone is the "
    "same as this broker's, another one, or unknown.");

struct ClientColumn {
  base::Family family;
  std::int64_t traffic::Counts::* value;
};
const ClientColumn kClientColumns[] = {
    {{base::Family::kCounter, "penstock_client_bytes_in_total", "user,client_id",
      "Bytes of the requests of the 100 heaviest clients. The rest is summed as (others)."},
     &traffic::Counts::bytes_in},
    {{base::Family::kCounter, "penstock_client_bytes_out_total", "user,client_id",
      "Bytes of the responses to the 100 heaviest clients. The rest is summed as (others)."},
     &traffic::Counts::bytes_out},
    {{base::Family::kCounter, "penstock_client_requests_total", "user,client_id",
      "Requests of the 100 heaviest clients. The rest is summed as (others)."},
     &traffic::Counts::requests}};

}  // namespace

base::Result<> TrafficSubsystem::open() {
  account_ =
      std::make_unique<traffic::Account>(traffic::Account::Parts{.control = node().control(),
                                                                 .lanes = node().environment->lanes(),
                                                                 .disk = node().environment->disk(),
                                                                 .directory = node().directory,
                                                                 .images = node().metadata->images(),
                                                                 .self = node().id(),
                                                                 .interval_ms = config_.interval_ms()});
  zones_.set(config_.client_zones.ranges());
  node().services.traffic = account_.get();
  node().services.traffic_tallies = account_->tallies();
  node().services.client_zones = &zones_;
  return {};
}

void TrafficSubsystem::reconfigure(const base::Properties& in_effect) {
  traffic::TrafficConfig config;
  if (const auto loaded = config.load(in_effect); !loaded) {
    log.error("Failed to apply the zones of clients; keeping the previous ones: {}", loaded.error().what());
    return;
  }
  zones_.set(config.client_zones.ranges());
}

void TrafficSubsystem::write_metrics(base::Exposition& out) const {
  constexpr std::array<std::string_view, 3> kZones = {"unknown", "same", "other"};
  if (!account_) return;
  const traffic::Totals& totals = account_->totals();
  for (const auto& [flow, counts] : totals.flows) {
    const std::string_view peer = flow.follower == traffic::Flow::kClients ? "client" : "follower";
    const std::string_view zone = kZones.at(static_cast<std::size_t>(flow.zone));
    out.add_count(traffic_bytes, counts.bytes_in, {peer, "in", zone});
    out.add_count(traffic_bytes, counts.bytes_out, {peer, "out", zone});
  }
  for (const ClientColumn& column : kClientColumns) {
    for (const auto& [key, counts] : totals.clients) {
      const auto [user, client_id] = traffic::split_client_key(key);
      out.add_count(column.family, counts.*column.value, {key.empty() ? metrics::kOthers : user, client_id});
    }
  }
}

}  // namespace penstock::server
