#include "operator/resources/cluster/client_zones.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace penstock::resources {
namespace {

// Replaces two halves that have the same zone with their parent. No address changes its zone, because the
// halves hide any zone that the parent had.
void merge_adjacent_ranges(ZoneRanges& ranges) {
  std::vector<Cidr> pending;
  for (const auto& [cidr, zone] : ranges) pending.push_back(cidr);
  while (!pending.empty()) {
    const Cidr cidr = pending.back();
    pending.pop_back();
    const auto one = ranges.find(cidr);
    if (one == ranges.end() || cidr.prefix_bits() == 0) continue;
    const auto other = ranges.find(cidr.sibling());
    if (other == ranges.end() || other->second != one->second) continue;
    ranges[cidr.parent()] = one->second;
    ranges.erase(one);
    ranges.erase(other);
    pending.push_back(cidr.parent());
  }
}

void erase_ranges_within(const Cidr& outer, ZoneRanges& ranges) {
  auto inner = ranges.lower_bound(outer);
  while (inner != ranges.end() && outer.contains(inner->first)) inner = ranges.erase(inner);
}

}  // namespace

std::optional<ClientZones> ClientZones::of_spec(const kube::Json& spec) {
  if (!spec.contains("clientZones")) return std::nullopt;
  ClientZones zones;
  zones.uses_pod_cidrs = kube::flag_at(spec, "/clientZones/fromPodCIDRs");
  for (const kube::Json& range : kube::list_at(spec, "/clientZones/ranges"))
    zones.ranges.push_back({kube::text_at(range, "/cidr"), kube::text_at(range, "/zone")});
  return zones;
}

base::Result<ZoneRanges> ClientZones::parse_ranges() const {
  ZoneRanges parsed;
  for (const Range& range : ranges) {
    const std::optional<Cidr> cidr = Cidr::parse(range.cidr);
    if (!cidr) {
      return base::fail(
          base::Errc::kInvalidArgument,
          fmt::format("{} is not a valid CIDR range, such as 10.0.0.0/20 or 2001:db8::/56", range.cidr));
    }
    if (const std::string& zone = parsed.emplace(*cidr, range.zone).first->second; zone != range.zone) {
      return base::fail(base::Errc::kInvalidArgument,
                        fmt::format("{} is listed twice, with the zones '{}' and '{}'", cidr->to_string(),
                                    zone, range.zone));
    }
  }
  return parsed;
}

ClientZonesValue build_client_zones(ZoneRanges listed, ZoneRanges pod_cidrs) {
  merge_adjacent_ranges(listed);
  for (const auto& [cidr, zone] : listed) erase_ranges_within(cidr, pod_cidrs);
  merge_adjacent_ranges(pod_cidrs);
  std::vector<const ZoneRanges::value_type*> entries;
  for (const auto& entry : pod_cidrs) entries.push_back(&entry);
  std::ranges::sort(entries, {},
                    [](const auto* entry) { return std::pair(entry->first.prefix_bits(), entry->first); });

  ClientZonesValue value;
  const auto append = [&value](const Cidr& cidr, const std::string& zone) {
    const std::string entry = fmt::format("{}{}={}", value.text.empty() ? "" : ",", cidr.to_string(), zone);
    if (value.text.size() + entry.size() > kClientZonesBytesMax) {
      ++value.omitted_ranges;
      return;
    }
    value.text += entry;
    ++value.ranges;
  };
  for (const auto& [cidr, zone] : listed) append(cidr, zone);
  for (const auto* entry : entries) append(entry->first, entry->second);
  return value;
}

std::optional<ClientZonesStatus> ClientZonesStatus::of_cluster(const kube::Json& cluster) {
  const kube::Json& status = kube::object_at(cluster, "/status/clientZones");
  if (status.empty()) return std::nullopt;
  return ClientZonesStatus{.state = kube::text_at(status, "/state"),
                           .ranges = kube::number_at(status, "/ranges", 0),
                           .nodes_without_range = kube::number_at(status, "/nodesWithoutRange", 0)};
}

kube::Json ClientZonesStatus::to_json() const {
  kube::Json status = {{"state", state}, {"ranges", ranges}};
  if (nodes_without_range > 0) status["nodesWithoutRange"] = nodes_without_range;
  return status;
}

}  // namespace penstock::resources
