#include "broker/mirror/source_client.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/aio/concurrently.h"
#include "kafka/client/messages.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"

namespace penstock::mirror {

namespace {

// A broker that stops waits for the connections that are being opened.
constexpr base::Duration kSourceConnectTimeout = base::seconds(5);
constexpr std::size_t kAddressesPerCall = 4;

base::Error source_closed() { return {base::Errc::kShuttingDown, "the mirror is stopping"}; }

SourceCluster source_cluster_of(const kafka::MetadataResponse& response) {
  SourceCluster cluster{.id = response.cluster_id.value_or("")};
  for (const auto& broker : response.brokers) cluster.brokers.emplace_back(broker.node_id);
  for (const auto& row : response.topics) {
    const std::int32_t operations = row.topic_authorized_operations;
    SourceTopic& topic = cluster.topics[row.name.value_or("")];
    topic = {.error = static_cast<kafka::ErrorCode>(row.error_code),
             .id = row.topic_id,
             .is_internal = row.is_internal,
             .is_readable = operations <= 0 || view::is_allowed(operations, view::Operation::kRead),
             .leaders = std::vector<SourceLeader>(row.partitions.size())};
    for (const auto& partition : row.partitions) {
      const std::int64_t replicas = std::ssize(partition.replica_nodes);
      topic.replicas = topic.replicas == 0 ? replicas : std::min(topic.replicas, replicas);
      const auto index = static_cast<std::size_t>(partition.partition_index);
      if (index < topic.leaders.size() && partition.leader_id >= 0)
        topic.leaders[index] = {kafka::NodeId(partition.leader_id), partition.leader_epoch};
    }
  }
  return cluster;
}

aio::Task<base::Result<>> list_offsets_of_leader(SourceClient& source,
                                                 std::vector<SourceOffsetQuery*> queries,
                                                 std::int64_t timestamp, bool is_committed) {
  kafka::ListOffsetsRequest request;
  request.replica_id = -1;
  request.isolation_level = is_committed ? 1 : 0;
  request.timeout_ms = static_cast<std::int32_t>(SourceClient::kTimeout / base::milliseconds(2));
  std::map<std::pair<std::string_view, std::int32_t>, SourceOffsetQuery*> open;
  for (SourceOffsetQuery* query : queries) {
    if (request.topics.empty() || request.topics.back().name != query->topic)
      request.topics.emplace_back().name = query->topic;
    request.topics.back().partitions.push_back({.partition_index = query->partition,
                                                .current_leader_epoch = query->leader.epoch,
                                                .timestamp = timestamp});
    open[{query->topic, query->partition}] = query;
  }
  CO_TRY_ASSIGN(const auto response,
                co_await source.call(queries.front()->leader.broker, std::move(request)));
  for (const auto& topic : response.topics) {
    for (const auto& row : topic.partitions) {
      const auto found = open.find({topic.name, row.partition_index});
      if (found != open.end() && row.error_code == 0) found->second->offset = row.offset;
    }
  }
  co_return base::Result<>{};
}

}  // namespace

SourceClient::SourceClient(const BrokerContext& context, const std::string& mirror, SourceSettings settings)
    : reactor_(context.reactor),
      client_id_("penstock-mirror-" + mirror),
      bootstrap_(std::move(settings.bootstrap)),
      transport_(context.reactor, context.sockets, context.random,
                 [security = std::move(settings.security)](const std::string&) { return security; }),
      renewer_(context.reactor, transport_, gate_, kSourceConnectTimeout) {}

void SourceClient::close() {
  is_closed_ = true;
  renewer_.close();
  for (const auto& [key, link] : std::exchange(links_, {})) link->close(source_closed());
}

aio::Task<> SourceClient::stop() {
  close();
  co_await gate_.close();
}

aio::Task<SourceClient::Opened> SourceClient::connection_at(kafka::Endpoint endpoint, int channel) {
  if (is_closed_) co_return base::fail(source_closed());
  std::shared_ptr<kafka::Link>& link = links_[{endpoint, channel}];
  if (!link)
    link = std::make_shared<kafka::Link>(reactor_, renewer_, gate_, endpoint,
                                         kafka::ConnectionOptions{.client_id = client_id_});
  co_return co_await link->connection(reactor_.now() + kSourceConnectTimeout);
}

aio::Task<SourceClient::Opened> SourceClient::connection(kafka::NodeId broker, int channel) {
  const auto found = brokers_.find(broker);
  if (found == brokers_.end())
    co_return base::fail(base::Errc::kUnavailable, fmt::format("the source has no broker {}", broker));
  co_return co_await connection_at(found->second, channel);
}

void SourceClient::disconnect(kafka::NodeId broker, int channel) {
  const auto found = brokers_.find(broker);
  if (found == brokers_.end()) return;
  if (const auto link = links_.extract({found->second, channel}))
    link.mapped()->close({base::Errc::kUnavailable, "the mirror no longer needs this connection"});
}

kafka::NodeId SourceClient::some_broker() const {
  for (const auto& [id, endpoint] : brokers_) {
    if (endpoint == responsive_) return id;
  }
  if (brokers_.empty()) return kafka::kNoNode;
  return std::next(brokers_.begin(), static_cast<std::ptrdiff_t>(rotation_ % brokers_.size()))->first;
}

std::vector<kafka::Endpoint> SourceClient::candidates() const {
  std::vector<kafka::Endpoint> all = bootstrap_;
  for (const auto& [id, endpoint] : brokers_) {
    if (std::ranges::find(all, endpoint) == all.end()) all.push_back(endpoint);
  }
  const auto first = responsive_ ? std::ranges::find(all, *responsive_) : all.end();
  std::ranges::rotate(
      all, first != all.end() ? first : all.begin() + static_cast<std::ptrdiff_t>(rotation_ % all.size()));
  all.resize(std::min(all.size(), kAddressesPerCall));
  return all;
}

void SourceClient::close_unused_links() {
  std::erase_if(links_, [this](const auto& entry) {
    const kafka::Endpoint& endpoint = entry.first.first;
    const bool is_used = endpoint == responsive_ || std::ranges::any_of(brokers_, [&](const auto& broker) {
                           return broker.second == endpoint;
                         });
    // Closing resumes the callers, which must not change the map while it is traversed.
    if (!is_used)
      reactor_.post([link = entry.second] {
        link->close({base::Errc::kUnavailable, "the source no longer has this broker"});
      });
    return !is_used;
  });
}

aio::Task<base::Result<SourceCluster>> SourceClient::describe(std::optional<std::vector<std::string>> topics,
                                                              bool checks_permissions) {
  const kafka::MetadataRequest request = view::metadata_request({std::move(topics), checks_permissions});
  std::optional<base::Error> error;
  for (const kafka::Endpoint& endpoint : candidates()) {
    const Opened opened = co_await connection_at(endpoint, 0);
    base::Result<kafka::MetadataResponse> response = base::fail(base::Errc::kUnavailable, "");
    if (opened) response = co_await call(*opened, request);
    ++rotation_;
    // A broker in ZooKeeper mode that has just started knows no brokers and no topics.
    if (response && !response->brokers.empty()) {
      responsive_ = endpoint;
      brokers_.clear();
      for (const auto& broker : response->brokers)
        brokers_[kafka::NodeId(broker.node_id)] = {broker.host, static_cast<std::uint16_t>(broker.port)};
      close_unused_links();
      co_return source_cluster_of(*response);
    }
    responsive_.reset();
    if (error && error->code() == base::Errc::kPermissionDenied) continue;
    error = !opened ? opened.error()
            : !response
                ? response.error()
                : base::Error(base::Errc::kUnavailable, endpoint.to_string() + " has no metadata yet");
  }
  co_return base::fail(*error);
}

aio::Task<base::Result<>> SourceClient::list_offsets(std::vector<SourceOffsetQuery>& queries,
                                                     std::int64_t timestamp, bool is_committed) {
  std::map<kafka::NodeId, std::vector<SourceOffsetQuery*>> by_leader;
  for (SourceOffsetQuery& query : queries) {
    query.offset = -1;
    if (query.leader.broker != kafka::kNoNode) by_leader[query.leader.broker].push_back(&query);
  }
  base::Result<> outcome;
  auto next = by_leader.begin();
  co_await aio::run_concurrently(
      reactor_, by_leader.size(), kRequestsAtOnce, [&](std::size_t) -> aio::Task<> {
        auto listed = co_await list_offsets_of_leader(*this, (next++)->second, timestamp, is_committed);
        if (outcome) outcome = std::move(listed);
      });
  co_return outcome;
}

}  // namespace penstock::mirror
