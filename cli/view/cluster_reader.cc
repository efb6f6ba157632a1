// read_cluster(): first what there is, then what each broker knows of it, last what the controller knows.
#include <algorithm>
#include <charconv>
#include <set>

#include "cli/view/asking.h"
#include "cli/view/cluster.h"
#include "cli/view/configs.h"
#include "kafka/messages/describe_cluster_request.h"
#include "kafka/messages/describe_cluster_response.h"
#include "kafka/messages/describe_log_dirs_request.h"
#include "kafka/messages/describe_log_dirs_response.h"
#include "kafka/messages/describe_quorum_request.h"
#include "kafka/messages/describe_quorum_response.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/messages/list_partition_reassignments_request.h"
#include "kafka/messages/list_partition_reassignments_response.h"
#include "kafka/messages/metadata_request.h"
#include "kafka/messages/metadata_response.h"
#include "kafka/restore_configs.h"
#include "kafka/topic_lifecycle.h"

namespace penstock::view {

using aio::Task;
using base::Result;

namespace {

using BrokersById = std::map<std::int32_t, Broker>;

std::optional<std::int64_t> unless_negative(std::int64_t number) {
  return number < 0 ? std::nullopt : std::optional(number);
}

bool has(const BrokerIds& ids, std::int32_t id) { return std::ranges::find(ids, id) != ids.end(); }

Topic to_topic(kafka::MetadataResponse::MetadataResponseTopic& told) {
  Topic topic{.name = std::move(*told.name), .id = told.topic_id, .is_internal = told.is_internal};
  for (auto& one : told.partitions) {
    Partition& partition = topic.partitions.emplace_back();
    partition.index = one.partition_index;
    if (one.leader_id >= 0) partition.leader = one.leader_id;
    partition.leader_epoch = one.leader_epoch;
    partition.replicas = std::move(one.replica_nodes);
    partition.in_sync = std::move(one.isr_nodes);
    partition.offline = std::move(one.offline_replicas);
  }
  std::ranges::sort(topic.partitions, {}, &Partition::index);
  return topic;
}

// Those that are not among the brokers yet are down.
void count_replicas(const Topic& topic, BrokersById& brokers) {
  for (const Partition& partition : topic.partitions) {
    for (const std::int32_t id : partition.replicas) {
      Broker& broker = brokers.try_emplace(id, Broker{.id = id, .is_fenced = true}).first->second;
      ++broker.replicas;
      if (partition.leader == id) ++broker.leaders;
      if (!has(partition.in_sync, id)) ++broker.replicas_out_of_sync;
    }
  }
}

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
    co_return std::move(cluster_);
  }

 private:
  Task<Result<>> read_layout() {
    kafka::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    if (query_.topics) {
      for (const std::string& name : std::set(query_.topics->begin(), query_.topics->end()))
        request.topics->emplace_back().name = name;
    } else {
      request.topics.reset();  // Null asks for all.
    }
    CO_TRY_ASSIGN(auto told, co_await admin_.metadata(std::move(request)));
    cluster_.id = told.cluster_id.value_or("");
    BrokersById brokers;
    for (const auto& one : told.brokers)
      brokers[one.node_id] = {
          .id = one.node_id, .host = one.host, .port = one.port, .rack = one.rack.value_or("")};
    co_await add_fenced(brokers);
    std::map<std::string, Topic> topics;
    for (auto& one : told.topics) {
      if (!one.name) continue;
      if (one.error_code != 0) {
        cluster_.gaps.push_back({"topic " + *one.name, {}, refusal(one.error_code)});
        continue;
      }
      const std::string name = *one.name;
      count_replicas(topics[name] = to_topic(one), brokers);
    }
    for (auto& [name, topic] : topics) cluster_.topics.push_back(std::move(topic));
    for (auto& [id, broker] : brokers) cluster_.brokers.push_back(std::move(broker));
    co_return Result<>{};
  }

  // Brokers before Kafka 4.0 do not tell; their replicas still do.
  Task<> add_fenced(BrokersById& brokers) {
    kafka::DescribeClusterRequest request;
    request.include_fenced_brokers = true;
    const auto told = co_await ask(admin_, kAnyBroker, request, query_.patience);
    if (!told) co_return;
    for (const auto& one : told->brokers) {
      if (!one.is_fenced) continue;
      brokers.try_emplace(one.broker_id,
                          Broker{one.broker_id, one.host, one.port, one.rack.value_or(""), true});
    }
  }

  Task<> ask_broker(Broker& broker) {
    // The start first: it never is behind an end that was read later.
    if (query_.with_offsets)
      co_await read_offsets(broker, kafka::kEarliestTimestamp, &Partition::start_offset);
    if (query_.with_offsets && broker.answers != false)
      co_await read_offsets(broker, kafka::kLatestTimestamp, &Partition::end_offset);
    if (query_.with_sizes && broker.answers != false) co_await read_sizes(broker);
  }

  void note_failure(const char* what, Broker& broker, const base::Error& error) {
    broker.answers = !is_silence(error);
    add_gap(cluster_.gaps, {what, broker.id, error});
  }

  Task<> read_offsets(Broker& broker, std::int64_t timestamp,
                      std::optional<std::int64_t> Partition::* field) {
    kafka::ListOffsetsRequest request;
    request.replica_id = -1;
    for (const Topic& topic : cluster_.topics) {
      for (const Partition& partition : topic.partitions) {
        if (partition.leader != broker.id) continue;
        if (request.topics.empty() || request.topics.back().name != topic.name)
          request.topics.emplace_back().name = topic.name;
        auto& one = request.topics.back().partitions.emplace_back();
        one.partition_index = partition.index;
        one.timestamp = timestamp;
      }
    }
    if (request.topics.empty()) co_return;
    const auto told = co_await ask(admin_, broker.id, std::move(request), query_.patience);
    if (!told) co_return note_failure("offsets", broker, told.error());
    broker.answers = true;
    for (const auto& topic : told->topics) {
      for (const auto& one : topic.partitions) {
        if (one.error_code != 0) {
          add_gap(cluster_.gaps, {"offsets", broker.id, refusal(one.error_code)});
        } else if (Partition* partition = find(topic.name, one.partition_index)) {
          partition->*field = unless_negative(one.offset);
        }
      }
    }
  }

  kafka::DescribeLogDirsRequest sizes_request() const {
    kafka::DescribeLogDirsRequest request;
    if (!query_.topics) {
      request.topics.reset();  // Null asks for all.
      return request;
    }
    for (const Topic& topic : cluster_.topics) {
      auto& one = request.topics->emplace_back();
      one.topic = topic.name;
      for (const Partition& partition : topic.partitions) one.partitions.push_back(partition.index);
    }
    return request;
  }

  Task<> read_sizes(Broker& broker) {
    const auto told = co_await ask(admin_, broker.id, sizes_request(), query_.patience);
    if (!told) co_return note_failure("sizes", broker, told.error());
    broker.answers = true;
    for (const auto& result : told->results) {
      LogDir dir{result.log_dir, result.error_code == 0 ? "" : refusal(result.error_code).what(), 0,
                 unless_negative(result.total_bytes), unless_negative(result.usable_bytes)};
      for (const auto& topic : result.topics) {
        for (const auto& one : topic.partitions) {
          dir.bytes += one.partition_size;
          Partition* partition = one.is_future_key ? nullptr : find(topic.name, one.partition_index);
          if (partition != nullptr) partition->replica_bytes[broker.id] = one.partition_size;
        }
      }
      broker.log_dirs.push_back(std::move(dir));
    }
  }

  Task<> read_min_isr() {
    ConfigQuery query{.keys = {"min.insync.replicas", std::string(kafka::kReadOnlyConfig)},
                      .patience = query_.patience};
    for (const Topic& topic : cluster_.topics) query.names.push_back(topic.name);
    const std::vector<Configs> all = co_await read_configs(admin_, std::move(query));
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (all[i].error) add_gap(cluster_.gaps, {"configs", {}, *all[i].error});
      if (const Config* owner = all[i].find(kafka::kReadOnlyConfig))
        cluster_.topics[i].is_restoring =
            owner->value.value_or("").starts_with(kafka::lifecycle::kRestoreOwnerPrefix);
      const Config* config = all[i].find("min.insync.replicas");
      if (config == nullptr || !config->value) continue;
      const std::string& text = *config->value;
      std::int32_t number = 0;
      std::from_chars(text.data(), text.data() + text.size(), number);
      if (number > 0) cluster_.topics[i].min_isr = number;
    }
  }

  Task<> read_moves() {
    kafka::ListPartitionReassignmentsRequest request;
    request.timeout_ms = static_cast<std::int32_t>(query_.patience / base::milliseconds(1));
    const auto told = co_await ask(admin_, kAnyBroker, std::move(request), query_.patience);
    if (!told) co_return add_gap(cluster_.gaps, {"moves", {}, told.error()});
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
    kafka::DescribeQuorumRequest request;
    request.topics.push_back({"__cluster_metadata", {{0}}});
    const auto told = co_await ask(admin_, kAnyBroker, std::move(request), query_.patience);
    if (!told) co_return add_gap(cluster_.gaps, {"quorum", {}, told.error()});
    if (told->topics.empty() || told->topics[0].partitions.empty())
      co_return add_gap(cluster_.gaps,
                        {"quorum", {}, {base::Errc::kCorrupt, "the DescribeQuorum response is empty"}});
    const auto& log = told->topics[0].partitions[0];
    if (log.error_code != 0)
      co_return add_gap(cluster_.gaps, {"quorum", {}, refusal(log.error_code, log.error_message)});
    Quorum& quorum = cluster_.quorum.emplace(Quorum{log.leader_id, log.leader_epoch, log.high_watermark, {}});
    for (const auto* nodes : {&log.current_voters, &log.observers}) {
      for (const auto& one : *nodes) {
        QuorumNode node{
            one.replica_id, nodes == &log.current_voters, {}, unless_negative(one.last_fetch_timestamp)};
        if (one.log_end_offset >= 0)
          node.lag = std::max<std::int64_t>(log.high_watermark - one.log_end_offset, 0);
        quorum.nodes.push_back(node);
      }
    }
    std::ranges::sort(quorum.nodes, {}, &QuorumNode::id);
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

Task<Result<Cluster>> read_cluster(kafka::AdminClient& admin, ClusterQuery query) {
  Reader reader(admin, std::move(query));
  co_return co_await reader.read();
}

}  // namespace penstock::view
