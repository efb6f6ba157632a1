#include "broker/traffic/client_zones.h"

#include <algorithm>
#include <array>
#include <charconv>

#include <fmt/format.h>

#include "base/config_text.h"
#include "base/text.h"
#include "kafka/client_software.h"

namespace penstock::traffic {

namespace {

using SoftwareVersion = std::array<int, 3>;

// Reads the leading numbers of "3.4.1", "v1.22.5" or "2.3.0-RC1". Those that are missing are 0.
SoftwareVersion software_version_of(std::string_view text) {
  if (text.starts_with('v')) text.remove_prefix(1);
  SoftwareVersion version{};
  for (int& number : version) {
    const char* end = std::from_chars(text.data(), text.data() + text.size(), number).ptr;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    if (!text.starts_with('.')) break;
    text.remove_prefix(1);
  }
  return version;
}

}  // namespace

base::Result<ZoneRanges> ZoneRanges::parse(std::string_view text) {
  ZoneRanges zones;
  for (const std::string& entry : base::split_config_list(text)) {
    const std::size_t equals = entry.find('=');
    const auto range = security::AddressRange::parse(base::trim(std::string_view(entry).substr(0, equals)));
    if (!range || equals == std::string::npos) {
      return base::fail(base::Errc::kInvalidArgument,
                        fmt::format("expected CIDR=ZONE, such as 10.1.0.0/16=zone-a, but found '{}'", entry));
    }
    zones.ranges_.emplace_back(*range, base::trim(std::string_view(entry).substr(equals + 1)));
  }
  return zones;
}

std::string_view ZoneRanges::zone_of(std::string_view address) const {
  const auto client = security::AddressRange::parse(address);
  if (!client) return {};
  const security::AddressRange* best = nullptr;
  std::string_view best_zone;
  for (const auto& [range, zone] : ranges_) {
    if (!range.contains(*client) || (best != nullptr && range.contains(*best))) continue;
    best = &range;
    best_zone = zone;
  }
  return best_zone;
}

std::shared_ptr<const Redirects> Redirects::update(std::shared_ptr<const Redirects> known,
                                                   const std::vector<replication::PartitionKey>& added,
                                                   base::MonoTime now) {
  if (added.empty() && (!known || now < known->first_expiry_)) return known;
  auto next = std::make_shared<Redirects>();
  if (known) next->expiries_ = known->expiries_;
  std::erase_if(next->expiries_, [now](const auto& entry) { return entry.second <= now; });
  for (const replication::PartitionKey& key : added) next->expiries_[key] = now + kInterval;
  for (const auto& [key, expiry] : next->expiries_)
    next->first_expiry_ = std::min(next->first_expiry_, expiry);
  return next->expiries_.empty() ? nullptr : next;
}

FollowerFailure follower_failure_of(std::string_view software_name, std::string_view software_version) {
  using enum FollowerFailure;
  // KafkaJS and aiokafka send no name.
  if (software_name.empty()) return kStalls;
  const auto recovers_from = [&software_version](SoftwareVersion first, FollowerFailure earlier) {
    const SoftwareVersion version = software_version_of(software_version);
    if (version == SoftwareVersion{}) return kUnknown;
    return version >= first ? kRecovers : earlier;
  };
  const kafka::ClientSoftware software = kafka::client_software_of(software_name, software_version);
  if (software == kafka::ClientSoftware::kJava) {
    // Confluent's builds have their own numbers, in which 7.4 is Kafka 3.4.
    const bool is_confluents = software_version.ends_with("-ccs") || software_version.ends_with("-ce");
    return recovers_from(is_confluents ? SoftwareVersion{7, 4, 0} : SoftwareVersion{3, 3, 2}, kUnknown);
  }
  if (software == kafka::ClientSoftware::kLibrdkafka) {
    // A binding sends "2.3.0-rdkafka-2.3.0", or the version of the library if it is Confluent's.
    constexpr std::string_view kMarker = "rdkafka-";
    if (const std::size_t at = software_version.rfind(kMarker); at != std::string_view::npos) {
      software_version.remove_prefix(at + kMarker.size());
    } else if (software_name != "librdkafka" && !software_name.starts_with("confluent-kafka-")) {
      return kUnknown;
    }
    return recovers_from({2, 1, 1}, kStalls);
  }
  if (software_name == "kgo") return recovers_from({1, 22, 0}, kStalls);
  return software_name == "sarama" ? recovers_from({1, 62, 0}, kUnknown) : kUnknown;
}

void ClientZones::set(ZoneRanges ranges) {
  if (ranges.is_empty() && !has_had_ranges()) return;
  const std::lock_guard lock(mutex_);
  ranges_ = std::make_shared<const ZoneRanges>(std::move(ranges));
  ++version_;
}

void ClientZones::locate(std::string_view address, ClientPlace& place) const {
  if (place.ranges_version == version_.load(std::memory_order_relaxed)) return;
  std::unique_lock lock(mutex_);
  const std::shared_ptr<const ZoneRanges> ranges = ranges_;
  place.ranges_version = version_;
  lock.unlock();
  place.zone = ranges->zone_of(address);
}

}  // namespace penstock::traffic
