#include "cli/view/top.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "kafka/client/asking.h"
#include "kafka/messages/describe_cluster_request.h"
#include "kafka/messages/describe_cluster_response.h"
#include "kafka/system_topics.h"

namespace penstock::view {

namespace {

using TopKey = std::tuple<std::string_view, std::optional<std::int32_t>, std::optional<std::string_view>>;
using TopSums = std::map<TopKey, TrafficRates>;

double top_weight(const TrafficRates& rates, TopOrder order) {
  switch (order) {
    case TopOrder::kBytes:
      return rates.bytes();
    case TopOrder::kIn:
      return rates.bytes_in;
    case TopOrder::kOut:
      return rates.bytes_out;
    case TopOrder::kRequests:
      return rates.requests;
    case TopOrder::kCrossZone:
      return rates.cross_zone_bytes;
  }
  std::unreachable();
}

TopList busiest_rows(const TopSums& sums, const TopQuery& query) {
  std::vector<std::pair<double, const TopSums::value_type*>> ranked;
  for (const auto& entry : sums) {
    if (entry.second.bytes() > 0) ranked.emplace_back(top_weight(entry.second, query.order), &entry);
  }
  std::ranges::sort(ranked, [](const auto& a, const auto& b) {
    return std::tie(b.first, a.second->first) < std::tie(a.first, b.second->first);
  });
  TopList list{.omitted = ranked.size() - std::min(ranked.size(), query.rows_max)};
  ranked.resize(ranked.size() - list.omitted);
  for (const auto& [weight, entry] : ranked) {
    const auto& [name, partition, client_id] = entry->first;
    list.rows.push_back({std::string(name), partition, std::optional<std::string>(client_id), entry->second});
  }
  return list;
}

void rank_names(const ClusterTraffic& traffic, const TopQuery& query, Top& top) {
  TopSums topics, partitions, users, clients;
  for (const auto& [id, report] : traffic.brokers) {
    if (query.broker.value_or(id) != id) continue;
    for (const auto& [name, topic] : report.topics) {
      for (const PartitionTraffic& partition : topic.partitions) {
        topics[{name, std::nullopt, std::nullopt}] += partition.rates;
        partitions[{name, partition.index, std::nullopt}] += partition.rates;
      }
    }
    for (const ClientTraffic& client : report.clients) {
      if (client.principal.empty()) {
        top.other_clients += client.rates;
        continue;
      }
      users[{client.principal, std::nullopt, std::nullopt}] += client.rates;
      clients[{client.principal, std::nullopt, client.client_id}] += client.rates;
    }
  }
  top.topics = busiest_rows(topics, query);
  top.partitions = busiest_rows(partitions, query);
  top.users = busiest_rows(users, query);
  top.clients = busiest_rows(clients, query);
}

// Only leaders count replication, so a follower's share is taken from their reports.
void rank_brokers(const std::vector<Broker>& brokers, const ClusterTraffic& traffic, TopOrder order,
                  Top& top) {
  std::map<std::int32_t, TrafficRates> replication;
  for (const auto& [id, report] : traffic.brokers) {
    top.hides_totals |= !report.totals;
    if (!report.totals) continue;
    top.cross_zone_bytes += report.totals->clients.cross_zone_bytes;
    for (const auto& [follower, rates] : report.totals->followers) {
      top.cross_zone_bytes += rates.cross_zone_bytes;
      replication[id] += rates;
      replication[follower] += {rates.bytes_out, rates.bytes_in, 0, rates.cross_zone_bytes};
    }
  }
  for (const Broker& broker : brokers) {
    top.has_zones |= !broker.rack.empty();
    TopBroker& row = top.brokers.emplace_back(broker.id, broker.rack, std::nullopt);
    const auto report = traffic.brokers.find(broker.id);
    if (report == traffic.brokers.end() || !report->second.totals) continue;
    const BrokerTotals& totals = *report->second.totals;
    row.load = BrokerLoad{totals.clients, replication[broker.id], totals.unknown_zone_bytes};
    top.has_unknown_zones |= totals.unknown_zone_bytes > 0;
    row.load->all += row.load->replication;
  }
  const auto rank = [order](const TopBroker& row) {
    return std::pair(row.load ? -top_weight(row.load->all, order) : 1, row.id);
  };
  std::ranges::sort(top.brokers, {}, rank);
}

Json rate_json(double rate, bool is_known) { return is_known ? Json(std::round(rate * 10) / 10) : Json(); }

Json rates_json(const TrafficRates& rates, bool has_zones, bool is_known = true) {
  return {{"bytesIn", rate_json(rates.bytes_in, is_known)},
          {"bytesOut", rate_json(rates.bytes_out, is_known)},
          {"requests", rate_json(rates.requests, is_known)},
          {"crossZoneBytes", rate_json(rates.cross_zone_bytes, is_known && has_zones)}};
}

Json top_broker_json(const TopBroker& broker, bool has_zones) {
  const bool is_known = broker.load.has_value();
  const BrokerLoad load = broker.load.value_or(BrokerLoad());
  Json json = rates_json(load.all, has_zones, is_known);
  json["id"] = broker.id;
  json["rack"] = broker.rack.empty() ? Json() : Json(broker.rack);
  json["replicationBytesIn"] = rate_json(load.replication.bytes_in, is_known);
  json["replicationBytesOut"] = rate_json(load.replication.bytes_out, is_known);
  json["unknownZoneBytes"] = rate_json(load.unknown_zone_bytes, is_known && has_zones);
  return json;
}

// The topic need not exist.
aio::Task<bool> may_describe_offsets_topic(kafka::AdminClient& admin) {
  const auto topic = co_await describe_topic(admin, std::string(kafka::kOffsetsTopic));
  co_return topic.has_value() || topic.error().code() == base::Errc::kNotFound;
}

}  // namespace

base::Result<TopOrder> parse_top_order(std::string_view name) {
  constexpr std::string_view kNames[] = {"bytes", "in", "out", "requests", "cross-zone"};
  const auto* found = std::ranges::find(kNames, name);
  if (found != std::end(kNames)) return static_cast<TopOrder>(found - kNames);
  return base::fail(
      base::Errc::kInvalidArgument,
      fmt::format("invalid sort order '{}': expected bytes, in, out, requests or cross-zone", name));
}

std::vector<std::string> Top::notes() const {
  std::vector<std::string> notes;
  if (!has_report) return {"The traffic is unknown, because no broker has reported it."};
  if (!gaps.empty()) notes.emplace_back("The rates are lower bounds, because not every broker has reported.");
  if (has_zones && has_unknown_zones)
    notes.emplace_back("The cross-zone rates are lower bounds, because the zone of some clients is unknown.");
  if (hides_totals)
    notes.emplace_back(
        "The brokers' totals are hidden. They require the Describe permission on the cluster.");
  if (may_hide_users)
    notes.emplace_back(
        "Other users are named only if you have the DescribeConfigs permission on the cluster.");
  if (may_hide_topics) notes.emplace_back("Only the topics that you may describe are shown.");
  return notes;
}

Top rank_traffic(const std::vector<Broker>& brokers, const ClusterTraffic& traffic, bool sees_all_users,
                 const TopQuery& query) {
  Top top{.has_report = !traffic.brokers.empty(), .may_hide_users = !sees_all_users, .gaps = traffic.gaps};
  // A user that sees this topic usually sees all.
  top.may_hide_topics = std::ranges::none_of(traffic.brokers, [](const auto& entry) {
    return entry.second.topics.contains(std::string(kafka::kOffsetsTopic));
  });
  rank_brokers(brokers, traffic, query.order, top);
  rank_names(traffic, query, top);
  return top;
}

aio::Task<base::Result<Top>> read_top(kafka::AdminClient& admin, TopQuery query) {
  const ClusterQuery only_brokers{.topics = std::vector<std::string>(), .patience = query.patience};
  CO_TRY_ASSIGN(const Cluster cluster, co_await read_cluster(admin, only_brokers));
  if (query.broker && cluster.broker(*query.broker) == nullptr)
    co_return base::fail(base::Errc::kNotFound, fmt::format("broker {} does not exist", *query.broker));
  kafka::DescribeClusterRequest request;
  request.include_cluster_authorized_operations = true;
  const auto allowed = co_await ask(admin, kAnyBroker, request, query.patience);
  const std::int32_t operations = allowed ? allowed->cluster_authorized_operations : 0;
  Top top = rank_traffic(cluster.brokers, co_await read_current_traffic(admin, cluster),
                         is_allowed(operations, Operation::kDescribeConfigs), query);
  // The offsets topic does not exist before the first consumer group. Only an administrator requests it,
  // because the brokers would log the request of most other users as denied on each refresh.
  if (top.may_hide_topics && is_allowed(operations, Operation::kAlter))
    top.may_hide_topics = !co_await may_describe_offsets_topic(admin);
  co_return top;
}

aio::Task<ClusterTraffic> read_current_traffic(kafka::AdminClient& admin, const Cluster& cluster) {
  BrokerIds running;
  for (const Broker& broker : cluster.brokers) {
    if (!broker.is_down()) running.push_back(broker.id);
  }
  ClusterTraffic traffic = co_await read_traffic(admin, std::move(running));
  for (const Broker& broker : cluster.brokers) {
    if (broker.is_down())
      add_gap(traffic.gaps, {"traffic", broker.id, {base::Errc::kUnavailable, "the broker is down"}});
  }
  std::ranges::sort(traffic.gaps, {}, &Gap::broker);
  co_return traffic;
}

Json json_of(const Top& top) {
  Json json = {{"notes", top.notes()}, {"complete", top.gaps.empty()}};
  json["hidden"] = {
      {"totals", top.hides_totals}, {"users", top.may_hide_users}, {"topics", top.may_hide_topics}};
  const bool has_totals = top.has_report && !top.hides_totals;
  json["crossZoneBytes"] = rate_json(top.cross_zone_bytes, has_totals && top.has_zones);
  json["otherClients"] = rates_json(top.other_clients, top.knows_crossing(top.other_clients), has_totals);
  Json& brokers = json["brokers"] = Json::array();
  for (const TopBroker& broker : top.brokers) brokers.push_back(top_broker_json(broker, top.has_zones));
  const auto add_list = [&](const char* field, const char* name_field, const TopList& list) {
    json["omitted"][field] = list.omitted;
    Json& rows = json[field] = Json::array();
    for (const TopRow& row : list.rows) {
      Json& one = rows.emplace_back(rates_json(row.rates, top.knows_crossing(row.rates)));
      one[name_field] = row.name;
      if (row.partition) one["partition"] = *row.partition;
      if (row.client_id) one["clientId"] = *row.client_id;
    }
  };
  add_list("topics", "topic", top.topics);
  add_list("partitions", "topic", top.partitions);
  add_list("users", "principal", top.users);
  add_list("clients", "principal", top.clients);
  return json;
}

}  // namespace penstock::view
