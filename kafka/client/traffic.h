// Reads the traffic that Penstock's brokers count, and combines their reports.
//
// A broker of Apache Kafka or of an earlier release reports none. What depends on its report is then unknown.
//
// Threads: the client's reactor for read_traffic(); the other functions are pure.
// Source:  docs/adr/0055-traffic.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kafka/client/cluster.h"
#include "kafka/messages/describe_log_dirs_response.h"

namespace penstock::view {

// These are per second, over about the last 10 s.
struct TrafficRates {
  double bytes_in = 0;
  double bytes_out = 0;
  double requests = 0;
  double cross_zone_bytes = 0;  // This part of the bytes in and out is known to have crossed a zone.

  double bytes() const { return bytes_in + bytes_out; }
  TrafficRates& operator+=(const TrafficRates& more);
};

// The row with an empty principal sums the lightest clients, and those whose names the user may not see.
struct ClientTraffic {
  std::string principal;  // An example is "User:alice".
  std::string client_id;
  TrafficRates rates;
};

// These are the bytes of records in each of a broker's last complete intervals, the newest first.
struct TrafficHistory {
  std::vector<std::int64_t> bytes_in;
  std::vector<std::int64_t> leader_bytes_out;  // The consumers of these read from whichever replica leads.
  std::vector<std::int64_t> zone_bytes_out;    // The consumers of these read from the replica in their zone.
};

// It covers the records of producers and consumers, but not replication.
struct PartitionTraffic {
  std::int32_t index = 0;
  TrafficRates rates;
  TrafficHistory history;
};

struct TopicTraffic {
  base::Uuid id;
  std::optional<std::int64_t> last_write_ms, last_read_ms;
  // The broker has had a replica since this time, and the topic's assignment has not changed.
  std::optional<std::int64_t> observed_since_ms;
  std::vector<PartitionTraffic> partitions;  // These had traffic.
};

// These cover whole requests and responses.
struct BrokerTotals {
  TrafficRates clients;
  double unknown_zone_bytes = 0;  // This part of the clients' bytes may have crossed a zone too.
  std::map<std::int32_t, TrafficRates> followers;
};

struct BrokerTraffic {
  std::int64_t time_ms = 0;
  std::int64_t counting_since_ms = 0;
  std::int64_t interval_ms = 0;
  std::int64_t history_end_ms = 0;
  std::optional<BrokerTotals> totals;  // It needs the permission Describe on the cluster.
  // Other users than the caller's own need the permission DescribeConfigs on the cluster.
  std::vector<ClientTraffic> clients;
  std::map<std::string, TopicTraffic> topics;  // These are the ones that the user may describe.
};

struct ClusterTraffic {
  std::map<std::int32_t, BrokerTraffic> brokers;
  Gaps gaps;  // Each broker without a report has one, named "traffic". The error kUnsupported is permanent.
};

// Requests each broker's report once, and all at the same time.
aio::Task<ClusterTraffic> read_traffic(kafka::AdminClient& admin, BrokerIds brokers,
                                       bool with_history = false);
BrokerTraffic to_broker_traffic(kafka::DescribeLogDirsResponse::BrokerTraffic report);

struct TopicUse {
  std::optional<std::int64_t> last_write_ms, last_read_ms;  // These are the latest that a broker has seen.
  // Every use since this time is known. It is unset if a broker has no report.
  std::optional<std::int64_t> known_since_ms;

  enum class Verdict : std::uint8_t { kUsed, kUnused, kUnknown };
  Verdict since(std::int64_t time_ms) const;
};
TopicUse use_of(const Topic& topic, const ClusterTraffic& traffic);

// These are bytes of records per second. Each is the median of kSustainedIntervals intervals, so a burst does
// not count. A change of the leader does not affect `bytes_in` and `leader_bytes_out`.
struct SustainedTraffic {
  double bytes_in = 0;
  double leader_bytes_out = 0;
  std::map<std::int32_t, double> zone_bytes_out;  // The key is a broker.
};
inline constexpr std::size_t kSustainedIntervals = 5;

// Returns the partitions that have traffic. REQUIRES: the reports were read with their history.
// ERRORS: that of the first gap; kUnavailable if a broker has not counted for long enough.
base::Result<std::map<TopicPartition, SustainedTraffic>> sustained_traffic(const ClusterTraffic& traffic);

}  // namespace penstock::view
