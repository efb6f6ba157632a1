// spec.clientZones and status.clientZones of a KafkaCluster, and the broker config that maps addresses to
// zones.
//
// Threads: values and pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "operator/kube/object/object.h"
#include "operator/resources/values/cidr.h"

namespace penstock::resources {

// This cluster-wide dynamic config is a comma-separated list of CIDR=ZONE, and the longest prefix wins.
inline constexpr const char* kClientZonesConfig = "penstock.client.zones";
inline constexpr std::size_t kClientZonesBytesMax = INT16_MAX;

// An empty zone means that the zone is unknown.
using ZoneRanges = std::map<Cidr, std::string>;

struct ClientZones {
  struct Range {
    std::string cidr;
    std::string zone;
  };
  std::vector<Range> ranges;
  bool uses_pod_cidrs = false;

  // Returns nullopt if the spec has no clientZones.
  static std::optional<ClientZones> of_spec(const kube::Json& spec);
  // ERRORS: kInvalidArgument if a CIDR is invalid, or if one range has two zones.
  base::Result<ZoneRanges> parse_ranges() const;
};

struct ClientZonesValue {
  std::string text;
  std::int64_t ranges = 0;
  std::int64_t omitted_ranges = 0;  // These did not fit.
};

// Builds the value of kClientZonesConfig, in which adjacent ranges of one zone are merged. A listed range
// overrides the pod CIDRs that it contains. If the value would be too long, the smallest pod CIDRs are
// omitted. The CRD's limits ensure that the listed ranges fit.
ClientZonesValue build_client_zones(ZoneRanges listed, ZoneRanges pod_cidrs);

struct ClientZonesStatus {
  static constexpr const char* kApplied = "Applied";

  std::string state = kApplied;  // Any other state is also a reason of the condition Degraded.
  std::int64_t ranges = 0;
  std::int64_t nodes_without_range = 0;

  static std::optional<ClientZonesStatus> of_cluster(const kube::Json& cluster);
  kube::Json to_json() const;
};

}  // namespace penstock::resources
