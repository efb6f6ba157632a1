// The calls of KafkaTopicAdmin that see and move replicas.
#include <algorithm>

#include "kafka/error_codes.h"
#include "kafka/messages/alter_partition_reassignments_request.h"
#include "kafka/messages/alter_partition_reassignments_response.h"
#include "kafka/messages/elect_leaders_request.h"
#include "kafka/messages/elect_leaders_response.h"
#include "kafka/messages/list_partition_reassignments_request.h"
#include "kafka/messages/list_partition_reassignments_response.h"
#include "kafka/messages/unregister_broker_request.h"
#include "kafka/messages/unregister_broker_response.h"
#include "operator/admin/kafka_answers.h"
#include "operator/admin/kafka_topic_admin.h"

namespace penstock::reconcile {

using base::Result;

namespace {

Result<> check_reassignments(const kafka::AlterPartitionReassignmentsResponse& response,
                             bool is_cancellation) {
  TRY(check_answer(response.error_code, response.error_message));
  for (const auto& topic : response.responses) {
    for (const auto& row : topic.partitions) {
      const bool is_over = row.error_code == kafka::to_wire(kafka::ErrorCode::kNoReassignmentInProgress) ||
                           row.error_code == kafka::to_wire(kafka::ErrorCode::kUnknownTopicOrPartition);
      const auto answer = check_answer(row.error_code, row.error_message);
      if (answer || (is_cancellation && is_over)) continue;
      return base::fail(answer.error().context(topic.name + "-" + std::to_string(row.partition_index)));
    }
  }
  return {};
}

}  // namespace

std::vector<PartitionState> layout_of(view::Topic topic) {
  std::vector<PartitionState> layout;
  layout.reserve(topic.partitions.size());
  for (view::Partition& one : topic.partitions)
    layout.push_back({one.leader.value_or(-1), std::move(one.replicas), std::move(one.in_sync)});
  return layout;
}

aio::Task<Result<Moves>> KafkaTopicAdmin::list_moves() {
  kafka::ListPartitionReassignmentsRequest request;
  request.topics = std::nullopt;
  CO_TRY_ASSIGN(const auto response, co_await client_.list_partition_reassignments(std::move(request)));
  CO_TRY(check_answer(response.error_code, response.error_message));
  Moves moves;
  for (const auto& topic : response.topics) {
    for (const auto& row : topic.partitions) {
      PartitionState& move = moves[topic.name][row.partition_index];
      move.replicas = row.replicas;
      move.adding = row.adding_replicas;
      move.removing = row.removing_replicas;
    }
  }
  co_return moves;
}

aio::Task<Result<ClusterLayout>> KafkaTopicAdmin::describe_layout() {
  // Before and after: a move that ends in between would leave the replicas of its middle, and no move.
  CO_TRY_ASSIGN(const auto moves_before, co_await list_moves());
  CO_TRY_ASSIGN(view::Cluster cluster, co_await view::describe_topics(client_, {}));
  CO_TRY_ASSIGN(Moves moves, co_await list_moves());
  for (const auto& [topic, partitions] : moves_before) {
    moves[topic].insert(partitions.begin(), partitions.end());
  }
  ClusterLayout layout;
  for (const view::Broker& broker : cluster.brokers) {
    if (!broker.is_fenced) layout.brokers.push_back({broker.id, broker.rack});
  }
  for (view::Topic& topic : cluster.topics) {
    std::vector<PartitionState>& partitions = layout.topics[topic.name];
    partitions = layout_of(std::move(topic));
  }
  for (const auto& [name, partitions] : moves) {
    const auto topic = layout.topics.find(name);
    if (topic == layout.topics.end()) continue;
    for (const auto& [index, move] : partitions) {
      if (index < 0 || static_cast<std::size_t>(index) >= topic->second.size()) continue;
      PartitionState& partition = topic->second[static_cast<std::size_t>(index)];
      // The controller knows better than the broker that told the rest.
      partition.replicas = move.replicas;
      partition.adding = move.adding;
      partition.removing = move.removing;
    }
  }
  co_return layout;
}

aio::Task<Result<>> KafkaTopicAdmin::unregister(std::int32_t broker) {
  kafka::UnregisterBrokerRequest request;
  request.broker_id = broker;
  CO_TRY_ASSIGN(const auto response, co_await client_.unregister_broker(std::move(request)));
  if (response.error_code == kafka::to_wire(kafka::ErrorCode::kBrokerIdNotRegistered)) co_return Result<>();
  co_return check_answer(response.error_code, response.error_message);
}

aio::Task<Result<>> KafkaTopicAdmin::move(std::vector<PartitionMove> moves) {
  for (const bool keeps_factor : {false, true}) {
    kafka::AlterPartitionReassignmentsRequest request;
    request.allow_replication_factor_change = !keeps_factor;
    for (const PartitionMove& move : moves) {
      if (move.keeps_factor != keeps_factor) continue;
      auto topic =
          std::ranges::find_if(request.topics, [&](const auto& one) { return one.name == move.topic; });
      if (topic == request.topics.end()) topic = request.topics.emplace(topic);
      topic->name = move.topic;
      auto& row = topic->partitions.emplace_back();
      row.partition_index = move.partition;
      row.replicas = move.replicas;
    }
    if (request.topics.empty()) continue;
    auto response = co_await client_.alter_partition_reassignments(request);
    if (!response && response.error().code() == base::Errc::kUnsupported && keeps_factor) {
      request.allow_replication_factor_change = true;  // Kafka before 4.1 lacks the field.
      response = co_await client_.alter_partition_reassignments(std::move(request));
    }
    if (!response) co_return base::fail(response.error());
    CO_TRY(check_reassignments(*response, false));
  }
  co_return Result<>();
}

aio::Task<Result<>> KafkaTopicAdmin::cancel_moves(PartitionLists partitions) {
  kafka::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = kServerTimeoutMs;
  for (const auto& [name, indexes] : partitions) {
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    for (const std::int32_t index : indexes) {
      auto& row = topic.partitions.emplace_back();
      row.partition_index = index;
      row.replicas = std::nullopt;
    }
  }
  CO_TRY_ASSIGN(const auto response, co_await client_.alter_partition_reassignments(std::move(request)));
  co_return check_reassignments(response, true);
}

aio::Task<Result<>> KafkaTopicAdmin::elect_preferred_leaders(PartitionLists partitions) {
  kafka::ElectLeadersRequest request;
  request.timeout_ms = kServerTimeoutMs;
  for (auto& [name, indexes] : partitions) {
    auto& topic = request.topic_partitions->emplace_back();
    topic.topic = name;
    topic.partitions = std::move(indexes);
  }
  CO_TRY_ASSIGN(const auto response, co_await client_.ask_broker(kafka::kNoNode, std::move(request)));
  co_return check_answer(response.error_code, std::nullopt);
}

}  // namespace penstock::reconcile
