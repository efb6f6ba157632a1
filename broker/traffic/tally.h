// Counts the traffic of one reactor, until the ledger takes the counts.
//
// Bounds:  it has a row for each partition that had records, each follower, and at most kClientsMax clients.
// Threads: one reactor.
// Source:  the clients are a Misra-Gries summary.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "broker/replication/types.h"
#include "kafka/traffic_zone.h"

namespace penstock::traffic {

struct Counts {
  // A request costs the broker about as much as this many bytes do.
  static constexpr std::int64_t kRequestWeight = 1000;

  std::int64_t bytes_in = 0;
  std::int64_t bytes_out = 0;
  std::int64_t requests = 0;
  std::int64_t cross_zone_bytes = 0;

  static Counts of_request(std::size_t in, std::size_t out, kafka::TrafficZone zone) {
    return {static_cast<std::int64_t>(in), static_cast<std::int64_t>(out), 1,
            zone == kafka::TrafficZone::kOther ? static_cast<std::int64_t>(in + out) : 0};
  }
  std::int64_t weight() const { return bytes_in + bytes_out + requests * kRequestWeight; }
  Counts& operator+=(const Counts& more) {
    bytes_in += more.bytes_in;
    bytes_out += more.bytes_out;
    requests += more.requests;
    cross_zone_bytes += more.cross_zone_bytes;
    return *this;
  }
};

// This is the traffic with all clients of one kind of zone, or with one follower.
struct Flow {
  static constexpr std::int32_t kClients = -1;
  std::int32_t follower = kClients;
  kafka::TrafficZone zone = kafka::TrafficZone::kUnknown;
  friend auto operator<=>(const Flow&, const Flow&) = default;
};

// A client's key is its principal and its client ID, with a NUL between them. Long names are shortened.
inline constexpr std::size_t kNameBytesMax = 255;
std::pair<std::string_view, std::string_view> split_client_key(std::string_view key);

struct PartitionCounts {
  Counts records;
  std::int64_t zone_bytes_out = 0;  // This part of records.bytes_out was read in the consumer's zone.
  bool is_written = false;          // These two leave out the brokers' own jobs.
  bool is_read = false;
};

struct TallyCounts {
  struct Client {
    Counts counts;
    std::int64_t credit = 0;  // This is its weight, less what each eviction has taken from all clients.
  };
  std::map<Flow, Counts> flows;
  std::unordered_map<std::string, Client> clients;
  Counts other_clients;
  std::unordered_map<replication::PartitionKey, PartitionCounts> partitions;
};

class alignas(64) Tally {
 public:
  static constexpr std::size_t kClientsMax = 1024;

  // A client with more than 2 / clients_max of the weight since the last take() always has a row.
  explicit Tally(std::size_t clients_max = kClientsMax) : clients_max_(clients_max) {}

  void count_follower(const Flow& flow, const Counts& counts) { counts_.flows[flow] += counts; }
  // An empty principal is that of a client that has not authenticated.
  void count_client(std::string_view principal, std::string_view client_id, kafka::TrafficZone zone,
                    const Counts& counts);
  // The reference is valid until the next take().
  PartitionCounts& of(const replication::PartitionKey& key) { return counts_.partitions[key]; }

  TallyCounts take() { return std::exchange(counts_, {}); }

 private:
  void evict_lighter_half();

  std::size_t clients_max_;
  TallyCounts counts_;
  std::string key_;  // This is reused, so that a lookup allocates nothing.
};

}  // namespace penstock::traffic
