#include "kafka/client/messages.h"

#include <algorithm>
#include <set>

namespace penstock::view {
namespace {

using kafka::ErrorCode;

std::optional<std::int64_t> unless_negative(std::int64_t number) {
  return number < 0 ? std::nullopt : std::optional(number);
}

// Returns the last topic of a request, after appending one if that has another name.
template <typename Row>
Row& row_of_topic(std::vector<Row>& rows, std::string Row::* field, const std::string& name) {
  if (rows.empty() || rows.back().*field != name) rows.emplace_back().*field = name;
  return rows.back();
}

Topic to_topic(kafka::MetadataResponse::MetadataResponseTopic row) {
  Topic topic{.name = std::move(*row.name),
              .id = row.topic_id,
              .is_internal = row.is_internal,
              .operations = row.topic_authorized_operations};
  std::ranges::sort(row.partitions, {}, [](const auto& one) { return one.partition_index; });
  topic.partitions.reserve(row.partitions.size());
  for (auto& one : row.partitions) {
    topic.partitions.push_back({one.partition_index,
                                one.leader_id < 0 ? std::nullopt : std::optional(one.leader_id),
                                one.leader_epoch, std::move(one.replica_nodes), std::move(one.isr_nodes),
                                std::move(one.offline_replicas)});
  }
  return topic;
}

// A replica's broker that the response does not list is fenced.
void count_replicas(const Topic& topic, std::map<std::int32_t, Broker>& brokers) {
  for (const Partition& partition : topic.partitions) {
    for (const std::int32_t id : partition.replicas) {
      Broker& broker = brokers.try_emplace(id, Broker{.id = id, .is_fenced = true}).first->second;
      ++broker.replicas;
      if (partition.leader == id) ++broker.leaders;
      if (std::ranges::count(partition.in_sync, id) == 0) ++broker.replicas_out_of_sync;
    }
  }
}

ConfigSource to_source(std::int8_t source) {
  const bool is_known = source > 0 && source <= static_cast<std::int8_t>(ConfigSource::kGroup);
  return is_known ? static_cast<ConfigSource>(source) : ConfigSource::kUnknown;
}

Configs configs_of(kafka::DescribeConfigsResponse::DescribeConfigsResult result, bool without_defaults) {
  Configs configs{.name = result.resource_name, .code = static_cast<ErrorCode>(result.error_code)};
  if (result.error_code != 0) configs.error = kafka::response_error(result.error_code, result.error_message);
  for (auto& one : result.configs) {
    if (without_defaults && to_source(one.config_source) == ConfigSource::kDefault) continue;
    Config& config = configs.configs.emplace_back(
        Config{{std::move(one.name), std::move(one.value), to_source(one.config_source)},
               one.is_sensitive,
               one.read_only,
               {},
               one.config_type});
    for (auto& synonym : one.synonyms)
      config.synonyms.push_back(
          {std::move(synonym.name), std::move(synonym.value), to_source(synonym.source)});
  }
  std::ranges::sort(configs.configs, {}, &Config::name);
  return configs;
}

}  // namespace

kafka::MetadataRequest metadata_request(const TopicQuery& query) {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = query.creates_topics;
  request.include_topic_authorized_operations = query.with_operations;
  if (!query.names) {
    request.topics.reset();
    return request;
  }
  for (const std::string& name : std::set(query.names->begin(), query.names->end()))
    request.topics->emplace_back().name = name;
  return request;
}

Cluster to_cluster(kafka::MetadataResponse response) {
  Cluster cluster{.id = response.cluster_id.value_or("")};
  std::map<std::int32_t, Broker> brokers;
  for (const auto& one : response.brokers)
    brokers[one.node_id] = {
        .id = one.node_id, .host = one.host, .port = one.port, .rack = one.rack.value_or("")};
  for (auto& row : response.topics) {
    if (!row.name) continue;
    if (row.error_code != 0) {
      cluster.refused[*row.name] = static_cast<ErrorCode>(row.error_code);
    } else {
      count_replicas(cluster.topics.emplace_back(to_topic(std::move(row))), brokers);
    }
  }
  std::ranges::sort(cluster.topics, {}, &Topic::name);
  for (auto& [id, broker] : brokers) cluster.brokers.push_back(std::move(broker));
  return cluster;
}

kafka::DescribeConfigsRequest configs_request(const ConfigQuery& query) {
  kafka::DescribeConfigsRequest request;
  request.include_synonyms = query.with_synonyms;
  for (const std::string& name : query.names) {
    request.resources.push_back({static_cast<std::int8_t>(query.owner), name,
                                 query.keys.empty() ? std::nullopt : std::optional(query.keys)});
  }
  return request;
}

std::vector<Configs> to_configs(const ConfigQuery& query,
                                base::Result<kafka::DescribeConfigsResponse> response) {
  std::map<std::string, Configs> found;
  for (std::size_t i = 0; response && i < response->results.size(); ++i) {
    Configs configs = configs_of(std::move(response->results[i]), query.without_defaults);
    found.insert_or_assign(std::string(configs.name), std::move(configs));
  }
  std::vector<Configs> all;
  for (const std::string& name : query.names) {
    if (auto node = found.extract(name)) {
      all.push_back(std::move(node.mapped()));
    } else {
      all.push_back({name, {}, response ? kafka::missing_result("DescribeConfigs", name) : response.error()});
    }
  }
  return all;
}

kafka::ListOffsetsRequest offsets_request(std::span<const TopicPartition> partitions, std::int64_t timestamp,
                                          bool is_committed) {
  kafka::ListOffsetsRequest request;
  request.replica_id = -1;
  request.isolation_level = is_committed ? 1 : 0;
  for (const TopicPartition& where : partitions) {
    row_of_topic(request.topics, &kafka::ListOffsetsRequest::ListOffsetsTopic::name, where.topic)
        .partitions.push_back({.partition_index = where.partition, .timestamp = timestamp});
  }
  return request;
}

ListedOffsets to_offsets(std::span<const TopicPartition> partitions,
                         const kafka::ListOffsetsResponse& response) {
  ListedOffsets offsets;
  for (const TopicPartition& where : partitions)
    offsets.emplace(where, std::unexpected(ErrorCode::kUnknownServerError));
  for (const auto& topic : response.topics) {
    for (const auto& one : topic.partitions) {
      const auto found = offsets.find({topic.name, one.partition_index});
      if (found == offsets.end()) continue;
      found->second = one.offset;
      if (one.error_code != 0) found->second = std::unexpected(static_cast<ErrorCode>(one.error_code));
    }
  }
  return offsets;
}

kafka::DescribeLogDirsRequest log_dirs_request(const std::optional<std::vector<TopicPartition>>& partitions) {
  kafka::DescribeLogDirsRequest request;
  request.topics.reset();
  if (!partitions) return request;
  auto& topics = request.topics.emplace();
  for (const TopicPartition& where : *partitions) {
    row_of_topic(topics, &kafka::DescribeLogDirsRequest::DescribableLogDirTopic::topic, where.topic)
        .partitions.push_back(where.partition);
  }
  return request;
}

base::Result<std::vector<LogDir>> to_log_dirs(const kafka::DescribeLogDirsResponse& response) {
  // No sum of such sizes overflows, whatever a broker reports.
  constexpr std::int64_t kReplicaBytesMax = std::int64_t{1} << 44;
  TRY(kafka::check_error_code(response.error_code));
  std::vector<LogDir> dirs;
  for (const auto& result : response.results) {
    LogDir& dir = dirs.emplace_back(LogDir{.path = result.log_dir,
                                           .error = static_cast<ErrorCode>(result.error_code),
                                           .total_bytes = unless_negative(result.total_bytes),
                                           .usable_bytes = unless_negative(result.usable_bytes),
                                           .is_cordoned = result.is_cordoned});
    for (const auto& topic : result.topics) {
      for (const auto& one : topic.partitions) {
        const std::int64_t bytes = std::clamp<std::int64_t>(one.partition_size, 0, kReplicaBytesMax);
        dir.replicas.push_back({{topic.name, one.partition_index}, bytes, one.offset_lag, one.is_future_key});
        dir.bytes = std::min(dir.bytes + bytes, kReplicaBytesMax << 8);
      }
    }
  }
  return dirs;
}

kafka::DescribeQuorumRequest quorum_request() {
  kafka::DescribeQuorumRequest request;
  request.topics.push_back({"__cluster_metadata", {{0}}});
  return request;
}

base::Result<Quorum> to_quorum(const kafka::DescribeQuorumResponse& response) {
  TRY(kafka::check_error_code(response.error_code, response.error_message));
  if (response.topics.empty() || response.topics[0].partitions.empty())
    return base::fail(kafka::missing_result("DescribeQuorum"));
  const auto& log = response.topics[0].partitions[0];
  TRY(kafka::check_error_code(log.error_code, log.error_message));
  Quorum quorum{log.leader_id, log.leader_epoch, log.high_watermark, {}};
  for (const auto* rows : {&log.current_voters, &log.observers}) {
    for (const auto& one : *rows) {
      quorum.nodes.push_back({one.replica_id, rows == &log.current_voters, one.log_end_offset,
                              unless_negative(one.last_fetch_timestamp), one.replica_directory_id});
    }
  }
  std::ranges::sort(quorum.nodes, {},
                    [](const QuorumNode& node) { return std::pair(node.id, !node.is_voter); });
  return quorum;
}

kafka::FetchRequest fetch_request(const FetchQuery& query) {
  kafka::FetchRequest request;
  request.max_wait_ms = query.wait_ms;
  request.min_bytes = 1;
  request.max_bytes = query.bytes_max;
  request.isolation_level = query.is_committed ? 1 : 0;
  request.topics.push_back({.topic = query.where.topic, .topic_id = query.topic_id, .partitions = {}});
  auto& wanted = request.topics.front().partitions.emplace_back();
  wanted.partition = query.where.partition;
  wanted.current_leader_epoch = query.leader_epoch;
  wanted.fetch_offset = query.offset;
  wanted.partition_max_bytes = query.bytes_max;
  return request;
}

kafka::FetchedBatches to_batches(kafka::FetchResponse response) {
  // A broker that throttles a client returns no partitions.
  if (response.error_code != 0 || response.responses.empty() || response.responses.front().partitions.empty())
    return {.error = static_cast<ErrorCode>(response.error_code), .throttle_ms = response.throttle_time_ms};
  return to_batches(std::move(response.responses.front().partitions.front()));
}

kafka::FetchedBatches to_batches(kafka::FetchResponse::PartitionData partition) {
  kafka::FetchedBatches batches{.records = std::move(partition.records).value_or(kafka::RecordsRef{}),
                                .high_watermark = partition.high_watermark,
                                .last_stable = partition.last_stable_offset,
                                .error = static_cast<ErrorCode>(partition.error_code)};
  if (!partition.aborted_transactions) return batches;
  for (const auto& aborted : *partition.aborted_transactions)
    batches.aborted.emplace(aborted.first_offset, aborted.producer_id);
  return batches;
}

}  // namespace penstock::view
