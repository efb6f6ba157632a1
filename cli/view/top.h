// Ranks the brokers, topics, partitions, users and clients of a cluster by their current traffic, for
// `penstock top` and the console.
//
// Bounds:  four requests and one for each broker. The brokers bound the number of clients that they report.
// Threads: values and pure functions; read_top() runs on the client's reactor.
// Source:  docs/adr/0055-traffic.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/view/json.h"
#include "kafka/client/traffic.h"

namespace penstock::view {

enum class TopOrder : std::uint8_t { kBytes, kIn, kOut, kRequests, kCrossZone };
// ERRORS: kInvalidArgument unless the name is "bytes", "in", "out", "requests" or "cross-zone".
base::Result<TopOrder> parse_top_order(std::string_view name);

struct TopQuery {
  TopOrder order = TopOrder::kBytes;
  std::size_t rows_max = 20;             // It limits each list but that of the brokers.
  std::optional<std::int32_t> broker{};  // The other lists then cover only this broker.
  base::Duration patience = kPatience;
};

struct BrokerLoad {
  TrafficRates all;  // It includes `replication`.
  TrafficRates replication;
  double unknown_zone_bytes = 0;
};

struct TopBroker {
  std::int32_t id = 0;
  std::string rack;
  std::optional<BrokerLoad> load;  // It is unset without a report, or if ACLs hide the totals.
};

struct TopRow {
  std::string name;  // This is a topic or a principal.
  std::optional<std::int32_t> partition{};
  std::optional<std::string> client_id{};  // It can hold any bytes.
  TrafficRates rates{};
};

struct TopList {
  std::vector<TopRow> rows;  // The busiest comes first. Rows without traffic are left out.
  std::size_t omitted = 0;   // This many more rows have traffic.
};

struct Top {
  std::vector<TopBroker> brokers;
  TopList topics, partitions, users, clients;
  TrafficRates other_clients;   // The brokers do not name these clients, because they are light or hidden.
  double cross_zone_bytes = 0;  // This counts each byte of the cluster once, unlike the sum of the brokers.
  bool has_report = false;
  bool has_zones = false;          // Without racks, no byte is known to cross a zone or to stay in one.
  bool has_unknown_zones = false;  // The zone of some clients is unknown.
  bool hides_totals = false;
  bool may_hide_users = false;
  bool may_hide_topics = false;
  Gaps gaps;  // With a gap, each rate is a lower bound.

  // Returns sentences that say what the figures leave out.
  std::vector<std::string> notes() const;
  // A row without bytes that are known to cross a zone may still have some.
  bool knows_crossing(const TrafficRates& rates) const {
    return has_zones && (rates.cross_zone_bytes > 0 || !(has_unknown_zones || hides_totals));
  }
};

// `sees_all_users` says whether the user is known to have DescribeConfigs on the cluster.
Top rank_traffic(const std::vector<Broker>& brokers, const ClusterTraffic& traffic, bool sees_all_users,
                 const TopQuery& query);

// Requests the reports of the brokers that are not down, and adds a gap for each other one.
// Lifetime: the cluster outlives the task.
aio::Task<ClusterTraffic> read_current_traffic(kafka::AdminClient& admin, const Cluster& cluster);

// ERRORS: those of read_cluster(); kNotFound if the query names an unknown broker.
aio::Task<base::Result<Top>> read_top(kafka::AdminClient& admin, TopQuery query);

// The fields are listed in docs/reference/cli.md. The caller adds the gaps.
Json json_of(const Top& top);

}  // namespace penstock::view
