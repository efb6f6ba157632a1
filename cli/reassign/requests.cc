#include "cli/reassign/requests.h"

#include <fmt/format.h>

#include "kafka/client/cluster.h"
#include "kafka/error_codes.h"
#include "kafka/messages/alter_partition_reassignments_request.h"
#include "kafka/messages/alter_partition_reassignments_response.h"
#include "kafka/messages/alter_replica_log_dirs_request.h"
#include "kafka/messages/alter_replica_log_dirs_response.h"
#include "kafka/messages/incremental_alter_configs_request.h"
#include "kafka/messages/incremental_alter_configs_response.h"
#include "kafka/messages/list_partition_reassignments_request.h"
#include "kafka/messages/list_partition_reassignments_response.h"

namespace penstock::reassign {

using base::fail;
using base::Result;
using kafka::ErrorCode;
using kafka::to_wire;

namespace {

// The entry of a request for a topic, whose partitions come one after the other.
template <typename Topic>
Topic& entry_for(std::vector<Topic>& topics, std::string Topic::* name, const std::string& topic) {
  if (topics.empty() || topics.back().*name != topic) topics.emplace_back().*name = topic;
  return topics.back();
}

}  // namespace

Result<Moves> read_moves(BlockingAdmin& admin) {
  TRY_ASSIGN(const auto response, admin.answer(admin->list_partition_reassignments({})));
  Moves moves;
  for (const auto& topic : response.topics) {
    for (const auto& one : topic.partitions)
      moves[{topic.name, one.partition_index}] = {one.replicas, one.adding_replicas, one.removing_replicas};
  }
  return moves;
}

Result<Replicas> read_replicas(BlockingAdmin& admin, const std::set<std::string>& topics) {
  TRY_ASSIGN(const auto cluster,
             admin.wait(view::describe_topics(*admin, {std::vector(topics.begin(), topics.end())})));
  TRY(cluster.check_topics());
  Replicas replicas;
  for (const view::Topic& topic : cluster.topics) {
    for (const view::Partition& one : topic.partitions) replicas[{topic.name, one.index}] = one.replicas;
  }
  return replicas;
}

Result<std::map<TopicPartition, Place>> read_places(BlockingAdmin& admin, std::int32_t broker,
                                                    const std::set<TopicPartition>& partitions) {
  TRY_ASSIGN(const auto dirs, admin.wait(view::describe_log_dirs(
                                  *admin, broker, std::vector(partitions.begin(), partitions.end()))));
  std::map<TopicPartition, Place> places;
  for (const view::LogDir& dir : dirs) {
    for (const view::ReplicaSize& one : dir.replicas)
      (one.is_future ? places[one.where].future : places[one.where].directory) = dir.path;
  }
  return places;
}

Result<std::string> ask_to_move(BlockingAdmin& admin, const Replicas& wanted, bool may_change_factor) {
  using Topic = kafka::AlterPartitionReassignmentsRequest::ReassignableTopic;
  kafka::AlterPartitionReassignmentsRequest request;
  request.allow_replication_factor_change = may_change_factor;
  for (const auto& [where, brokers] : wanted) {
    auto& partition = entry_for(request.topics, &Topic::name, where.topic).partitions.emplace_back();
    partition.partition_index = where.partition;
    if (!brokers.empty()) partition.replicas = brokers;
  }
  TRY_ASSIGN(const auto response, admin.answer(admin->alter_partition_reassignments(std::move(request))));
  std::string refusals;
  for (const auto& topic : response.responses) {
    for (const auto& one : topic.partitions) {
      if (one.error_code == 0) continue;
      refusals += fmt::format("\n{}-{}: {}", topic.name, one.partition_index,
                              kafka::response_error(one.error_code, one.error_message).what());
    }
  }
  return refusals;
}

Result<std::set<TopicPartition>> ask_for_directories(BlockingAdmin& admin, std::int32_t broker,
                                                     const std::map<TopicPartition, std::string>& wanted) {
  using Request = kafka::AlterReplicaLogDirsRequest;
  std::map<std::string, std::vector<Request::AlterReplicaLogDirTopic>> by_path;
  for (const auto& [where, path] : wanted) {
    entry_for(by_path[path], &Request::AlterReplicaLogDirTopic::name, where.topic)
        .partitions.push_back(where.partition);
  }
  Request request;
  for (auto& [path, topics] : by_path) request.dirs.push_back({.path = path, .topics = std::move(topics)});
  TRY_ASSIGN(const auto response, admin.wait(admin->ask_broker(kafka::NodeId(broker), std::move(request))));
  std::set<TopicPartition> started;
  for (const auto& topic : response.results) {
    for (const auto& one : topic.partitions) {
      const TopicPartition where{topic.topic_name, one.partition_index};
      if (one.error_code == to_wire(ErrorCode::kReplicaNotAvailable)) continue;
      if (one.error_code != 0) {
        return fail(kafka::response_error(one.error_code)
                        .context(fmt::format("Failed to alter dir for {}-{}", where.to_string(), broker)));
      }
      if (wanted.contains(where)) started.insert(where);
    }
  }
  return started;
}

Result<> change_configs(BlockingAdmin& admin, std::int8_t type,
                        const std::map<std::string, Settings>& resources) {
  kafka::IncrementalAlterConfigsRequest request;
  for (const auto& [resource, settings] : resources) {
    auto& entry = request.resources.emplace_back();
    entry.resource_type = type;
    entry.resource_name = resource;
    for (const auto& [name, value] : settings) {
      entry.configs.push_back({.name = name,
                               .config_operation = value ? kafka::kConfigSet : kafka::kConfigDelete,
                               .value = value});
    }
  }
  if (resources.empty()) return {};
  // A controller tells no addresses of brokers, and takes their configs itself.
  TRY_ASSIGN(const auto response,
             admin.wait(admin.is_at_controllers() ? admin->ask_broker(kafka::kNoNode, std::move(request))
                                                  : admin->incremental_alter_configs(std::move(request))));
  for (const auto& result : response.responses) {
    if (result.error_code != 0)
      return fail(
          kafka::response_error(result.error_code, result.error_message).context(result.resource_name));
  }
  return {};
}

}  // namespace penstock::reassign
