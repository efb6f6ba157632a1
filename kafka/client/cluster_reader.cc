// read_cluster(): first what there is, then what each broker knows of it, last what the controller knows.
#include <algorithm>

#include "kafka/client/asking.h"
#include "kafka/client/cluster.h"
#include "kafka/client/configs.h"
#include "kafka/client/messages.h"
#include "kafka/messages/describe_cluster_request.h"
#include "kafka/messages/describe_cluster_response.h"
#include "kafka/messages/list_partition_reassignments_request.h"
#include "kafka/messages/list_partition_reassignments_response.h"
#include "kafka/restore_configs.h"
#include "kafka/topic_lifecycle.h"

namespace penstock::view {

using aio::Task;
using base::Result;

namespace {

bool has(const BrokerIds& ids, std::int32_t id) { return std::ranges::find(ids, id) != ids.end(); }

class Reader {
 public:
  Reader(kafka::AdminClient& admin, ClusterQuery query) : admin_(admin), query_(std::move(query)) {}

  Task<Result<Cluster>> read() {
    CO_TRY(co_await read_layout());
    std::vector<Task<>> tasks;
    for (Broker& broker : cluster_.brokers) {
      if (!broker.is_fenced) tasks.push_back(ask_broker(broker));
    }
    co_await all_of(std::move(tasks));
    if (query_.with_min_isr) co_await read_min_isr();
    // Only now: while the controller is missing, these hold up whatever comes behind them on their
    // connection.
    tasks.clear();
    if (query_.with_moves) tasks.push_back(read_moves());
    if (query_.with_quorum) tasks.push_back(read_quorum());
    co_await all_of(std::move(tasks));
    mark_stale_partitions();
    co_return std::move(cluster_);
  }

 private:
  Task<Result<>> read_layout() {
    CO_TRY_ASSIGN(cluster_, co_await describe_topics(admin_, {query_.topics}));
    for (const auto& [name, code] : cluster_.refused)
      cluster_.gaps.push_back({"topic " + name, {}, kafka::response_error(code)});
    co_await add_fenced();
    co_return Result<>{};
  }

  // Brokers before Kafka 4.0 do not tell; their replicas still do.
  Task<> add_fenced() {
    kafka::DescribeClusterRequest request;
    request.include_fenced_brokers = true;
    const auto told = co_await ask(admin_, kAnyBroker, request, query_.patience);
    if (!told) co_return;
    for (const auto& one : told->brokers) {
      auto at = std::ranges::lower_bound(cluster_.brokers, one.broker_id, {}, &Broker::id);
      const bool is_known = at != cluster_.brokers.end() && at->id == one.broker_id;
      if (!one.is_fenced || (is_known && !at->is_fenced)) continue;
      if (!is_known) at = cluster_.brokers.insert(at, {.id = one.broker_id, .is_fenced = true});
      at->host = one.host;
      at->port = one.port;
      at->rack = one.rack.value_or("");
    }
  }

  void mark_stale_partitions() {
    for (Topic& topic : cluster_.topics) {
      for (Partition& partition : topic.partitions) {
        partition.is_stale =
            cluster_.lacks_controller || std::ranges::any_of(partition.in_sync, [this](std::int32_t id) {
              return cluster_.broker(id) != nullptr && cluster_.broker(id)->answers == false;
            });
      }
    }
  }

  void note_controller_failure(const char* what, const base::Error& error) {
    cluster_.lacks_controller |= is_silence(error);
    add_gap(cluster_.gaps, {what, {}, error});
  }

  Task<> ask_broker(Broker& broker) {
    if (query_.with_contact) {
      broker.answers = co_await answers_at_its_address(broker.id);
      if (!*broker.answers) co_return;
    }
    // The start first: it never is behind an end that was read later.
    if (query_.with_offsets)
      co_await read_offsets(broker, kafka::kEarliestTimestamp, &Partition::start_offset);
    if (query_.with_offsets && broker.answers != false)
      co_await read_offsets(broker, kafka::kLatestTimestamp, &Partition::end_offset);
    if (query_.with_sizes && broker.answers != false) co_await read_sizes(broker);
  }

  // Another broker may listen at a wrongly advertised address. It refuses to describe this one's configs.
  Task<bool> answers_at_its_address(std::int32_t id) {
    kafka::DescribeClusterRequest request;
    request.include_cluster_authorized_operations = true;
    const auto told = co_await ask(admin_, id, request, query_.patience);
    if (!told) co_return !is_silence(told.error());
    if (told->error_code == 0 && told->cluster_id != cluster_.id) co_return false;
    // A request that is denied would appear in the broker's audit log.
    if (!is_allowed(told->cluster_authorized_operations, Operation::kDescribeConfigs)) co_return true;
    const ConfigQuery own{.owner = ConfigOwner::kBroker,
                          .names = {std::to_string(id)},
                          .keys = {"node.id"},
                          .patience = query_.patience};
    co_return (co_await read_configs(admin_, own)).front().code != kafka::ErrorCode::kInvalidRequest;
  }

  void note_failure(const char* what, Broker& broker, const base::Error& error) {
    broker.answers = !is_silence(error);
    add_gap(cluster_.gaps, {what, broker.id, error});
  }

  Task<> read_offsets(Broker& broker, std::int64_t timestamp,
                      std::optional<std::int64_t> Partition::* field) {
    const auto led = partitions_where([&](const Partition& one) { return one.leader == broker.id; });
    if (led.empty()) co_return;
    const auto told = co_await ask(admin_, broker.id, offsets_request(led, timestamp), query_.patience);
    if (!told) co_return note_failure("offsets", broker, told.error());
    broker.answers = true;
    for (const auto& [where, offset] : to_offsets(led, *told)) {
      if (!offset) add_gap(cluster_.gaps, {"offsets", broker.id, kafka::response_error(offset.error())});
      if (offset && *offset >= 0) find(where.topic, where.partition)->*field = *offset;
    }
  }

  std::vector<TopicPartition> partitions_where(const auto& is_wanted) const {
    std::vector<TopicPartition> wanted;
    for (const Topic& topic : cluster_.topics) {
      for (const Partition& partition : topic.partitions) {
        if (is_wanted(partition)) wanted.push_back({topic.name, partition.index});
      }
    }
    return wanted;
  }

  Task<> read_sizes(Broker& broker) {
    std::optional<std::vector<TopicPartition>> wanted;
    if (query_.topics) wanted = partitions_where([](const Partition&) { return true; });
    const auto told = co_await ask(admin_, broker.id, log_dirs_request(wanted), query_.patience);
    auto dirs = told ? to_log_dirs(*told) : base::fail(told.error());
    if (!dirs) co_return note_failure("sizes", broker, dirs.error());
    broker.answers = true;
    broker.log_dirs = std::move(*dirs);
    for (const LogDir& dir : broker.log_dirs) {
      for (const ReplicaSize& one : dir.replicas) {
        Partition* partition = one.is_future ? nullptr : find(one.where.topic, one.where.partition);
        if (partition != nullptr) partition->replica_bytes[broker.id] = one.bytes;
      }
    }
  }

  Task<> read_min_isr() {
    ConfigQuery query{.keys = {"min.insync.replicas", std::string(kafka::kReadOnlyConfig)},
                      .patience = query_.patience};
    for (const Topic& topic : cluster_.topics) query.names.push_back(topic.name);
    const std::vector<Configs> all = co_await read_configs(admin_, std::move(query));
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (all[i].error) add_gap(cluster_.gaps, {"configs", {}, *all[i].error});
      cluster_.topics[i].is_restoring =
          all[i].text(kafka::kReadOnlyConfig).starts_with(kafka::lifecycle::kRestoreOwnerPrefix);
      cluster_.topics[i].min_isr = all[i].number("min.insync.replicas");
    }
  }

  Task<> read_moves() {
    kafka::ListPartitionReassignmentsRequest request;
    request.timeout_ms = static_cast<std::int32_t>(query_.patience / base::milliseconds(1));
    const auto told = co_await ask(admin_, kAnyBroker, std::move(request), query_.patience);
    if (!told) co_return note_controller_failure("moves", told.error());
    for (const auto& topic : told->topics) {
      for (const auto& one : topic.partitions) {
        Partition* partition = find(topic.name, one.partition_index);
        if (partition == nullptr) continue;
        partition->replicas = one.replicas;  // The move may be younger than the layout.
        partition->removing = one.removing_replicas;
        for (const std::int32_t id : one.replicas) {
          if (has(one.adding_replicas, id)) partition->adding.push_back(id);
        }
      }
    }
  }

  Task<> read_quorum() {
    const auto told = co_await ask(admin_, kAnyBroker, quorum_request(), query_.patience);
    auto quorum = told ? to_quorum(*told) : base::fail(told.error());
    if (!quorum) co_return note_controller_failure("quorum", quorum.error());
    cluster_.quorum = std::move(*quorum);
  }

  Partition* find(const std::string& name, std::int32_t index) {
    const Topic* topic = cluster_.topic(name);
    return topic == nullptr ? nullptr : const_cast<Partition*>(topic->partition(index));
  }

  kafka::AdminClient& admin_;
  const ClusterQuery query_;
  Cluster cluster_;  // Its lists stay as they are once the layout is read: tasks refer into them.
};

}  // namespace

Task<Result<Cluster>> describe_topics(kafka::AdminClient& admin, TopicQuery query) {
  CO_TRY_ASSIGN(auto response, co_await admin.metadata(metadata_request(query)));
  Cluster cluster = to_cluster(std::move(response));
  // A caller must not conclude that a topic does not exist, unless the broker says so.
  for (const std::string& name : query.names.value_or(std::vector<std::string>())) {
    if (cluster.topic(name) == nullptr && !cluster.refused.contains(name))
      co_return base::fail(kafka::missing_result("Metadata", "topic " + name));
  }
  co_return cluster;
}

Task<Result<Topic>> describe_topic(kafka::AdminClient& admin, std::string name, bool with_operations) {
  CO_TRY_ASSIGN(Cluster cluster, co_await describe_topics(admin, {std::vector{name}, with_operations}));
  if (const Topic* topic = cluster.topic(name)) co_return *topic;
  co_return base::fail(kafka::response_error(cluster.refused.at(name)).context(name));
}

Task<Result<std::vector<LogDir>>> describe_log_dirs(kafka::AdminClient& admin, std::int32_t broker,
                                                    std::optional<std::vector<TopicPartition>> partitions) {
  CO_TRY_ASSIGN(const auto response,
                co_await admin.describe_log_dirs(kafka::NodeId(broker), log_dirs_request(partitions)));
  co_return to_log_dirs(response);
}

Task<Result<Cluster>> read_cluster(kafka::AdminClient& admin, ClusterQuery query) {
  Reader reader(admin, std::move(query));
  co_return co_await reader.read();
}

}  // namespace penstock::view
