// Tells whether the peer of a broker is in the broker's zone. The values are those of TrafficFlow.Zone in the
// DescribeLogDirs response.
//
// Threads: values.
#pragma once

#include <cstdint>
#include <string_view>

namespace penstock::kafka {

enum class TrafficZone : std::uint8_t { kUnknown = 0, kSame = 1, kOther = 2 };

// An empty rack is unknown.
constexpr TrafficZone traffic_zone_of(std::string_view own_rack, std::string_view peer_rack) {
  if (own_rack.empty() || peer_rack.empty()) return TrafficZone::kUnknown;
  return own_rack == peer_rack ? TrafficZone::kSame : TrafficZone::kOther;
}

}  // namespace penstock::kafka
