// Derives the zone of a client from its address, and remembers where its connection was redirected.
//
// Source: KIP-392 and docs/adr/0056-zone-reads.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "broker/replication/types.h"
#include "broker/security/address_range.h"

namespace penstock::traffic {

// Threads: values.
class ZoneRanges {
 public:
  // Reads a list of CIDR=ZONE. ERRORS: kInvalidArgument naming the entry.
  static base::Result<ZoneRanges> parse(std::string_view text);

  // Returns the zone of the longest prefix that contains the address, or an empty string.
  std::string_view zone_of(std::string_view address) const;
  bool is_empty() const { return ranges_.empty(); }

 private:
  std::vector<std::pair<security::AddressRange, std::string>> ranges_;
};

// Lists the partitions for which a connection was recently sent to another replica. Some clients return at
// once if that replica fails them, and would spin if they were redirected again.
//
// Threads: it is immutable, so a fetch can read it on any reactor.
class Redirects {
 public:
  static constexpr base::Duration kInterval = base::seconds(10);

  // Returns `known` without its expired entries, and with `added`. Null stands for an empty list.
  static std::shared_ptr<const Redirects> update(std::shared_ptr<const Redirects> known,
                                                 const std::vector<replication::PartitionKey>& added,
                                                 base::MonoTime now);
  bool contains(const replication::PartitionKey& key) const { return expiries_.contains(key); }

 private:
  std::map<replication::PartitionKey, base::MonoTime> expiries_;
  base::MonoTime first_expiry_ = base::MonoTime::max();
};

// This is what a client library is known to do when the follower that it reads from goes down.
enum class FollowerFailure : std::uint8_t { kStalls, kUnknown, kRecovers };
// The arguments are those of its ApiVersions request.
FollowerFailure follower_failure_of(std::string_view software_name, std::string_view software_version);

// Threads: it belongs to a connection.
struct ClientPlace {
  std::string zone;  // It is derived from the address, and empty if that is unknown.
  std::uint64_t ranges_version = 0;
  FollowerFailure follower_failure = FollowerFailure::kStalls;
  std::shared_ptr<const Redirects> redirects;
};

// Threads: any.
class ClientZones {
 public:
  void set(ZoneRanges ranges);
  // Brings the zone of a connection up to date.
  void locate(std::string_view address, ClientPlace& place) const;
  // A consumer may still be on a follower after its range is removed.
  bool has_had_ranges() const { return version_.load(std::memory_order_relaxed) > 0; }

  // Followers need to hear of each new high watermark only once consumers read from them.
  void note_zone_consumer() {
    if (!has_zone_consumers()) has_zone_consumers_ = true;
  }
  bool has_zone_consumers() const { return has_zone_consumers_.load(std::memory_order_relaxed); }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const ZoneRanges> ranges_;
  std::atomic<std::uint64_t> version_ = 0;
  std::atomic<bool> has_zone_consumers_ = false;
};

}  // namespace penstock::traffic
