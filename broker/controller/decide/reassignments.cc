// AlterPartitionReassignments and ListPartitionReassignments.
//
// A reassignment adds the new replicas first, waits until they are in sync (build_change()
// sees that, whatever brings it about), and then drops the others.
#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "broker/controller/decide/decide.h"
#include "broker/controller/refusals.h"
#include "broker/controller/request_bounds.h"
#include "broker/metadata/broker_ids.h"

namespace penstock::metadata {

using kafka::ErrorCode;
using kafka::to_wire;

namespace {

Refused unknown_partition(const std::string& topic, std::int32_t index) {
  return {ErrorCode::kUnknownTopicOrPartition, fmt::format("Unable to find partition {}:{}.", topic, index)};
}

Refused cancel_reassignment(const ControllerView& view, const Topic& topic, std::int32_t index,
                            Records& records) {
  const Partition& partition = *topic.partition(kafka::PartitionId(index));
  if (!partition.is_being_reassigned()) {
    return {ErrorCode::kNoReassignmentInProgress,
            std::string(kafka::error_message(ErrorCode::kNoReassignmentInProgress))};
  }
  const TopicRules rules = view.rules_of(topic.name);
  auto change = view.start_change(topic, rules, index, partition);
  change.replicas = without(partition.replicas, partition.adding_replicas);
  change.isr = without(partition.isr, partition.adding_replicas);
  change.removing.clear();
  change.adding.clear();
  if (change.replicas.empty()) {
    return {ErrorCode::kInvalidReplicaAssignment,
            "Invalid replica assignment: addingReplicas contains all replicas."};
  }
  // Everybody in sync is a replica that goes: only the ELR or an unclean election can lead on.
  const bool is_unclean = change.isr.empty() && !partition.isr.empty();
  if (is_unclean && !rules.is_unclean_allowed) {
    return {ErrorCode::kInvalidReplicaAssignment,
            fmt::format("Unable to revert partition assignment for {}:{} because it would require an unclean "
                        "leader election.",
                        topic.name, index)};
  }
  // A partition that has a leader must not be left with an ISR of replicas that were removed.
  if (is_unclean) change.defers_unclean_election = false;
  const auto may_lead = [&](std::int32_t id) { return change.may_lead(id); };
  if (change.isr.empty() && !view.is_elr_enabled() && std::ranges::none_of(change.replicas, may_lead)) {
    change.isr = {change.replicas.front()};  // Without the ELR an ISR is never empty.
  }
  auto record = build_change(std::move(change));
  if (!record)
    return {ErrorCode::kRequestTimedOut,
            "The original replicas are still catching up with the leader. Retry the cancellation."};
  records.emplace_back(std::move(*record));
  return {};
}

Refused reassign(const ControllerView& view, const std::string& topic_name,
                 const kafka::AlterPartitionReassignmentsRequest::ReassignablePartition& target,
                 bool may_change_factor, Records& records) {
  const auto topic = view.image.topic(topic_name);  // There is one: the caller has it.
  const Partition* partition = topic->partition(kafka::PartitionId(target.partition_index));
  if (partition == nullptr) return unknown_partition(topic_name, target.partition_index);
  if (!target.replicas) return cancel_reassignment(view, *topic, target.partition_index, records);

  if (auto refused = check_registered(view, *target.replicas)) return refused;
  const std::size_t factor = without(partition->replicas, partition->removing_replicas).size();
  if (!may_change_factor && factor != target.replicas->size()) {
    return {ErrorCode::kInvalidReplicationFactor,
            fmt::format("The replication factor is changed from {} to {}", factor, target.replicas->size())};
  }
  auto change = view.start_change(*topic, view.rules_of(topic_name), target.partition_index, *partition);
  change.removing = without(partition->replicas, *target.replicas);
  // A replica that the replaced reassignment was adding must still catch up.
  change.adding = without(*target.replicas, without(partition->replicas, partition->adding_replicas));
  std::ranges::sort(change.removing);
  std::ranges::sort(change.adding);
  change.replicas = *target.replicas;
  change.replicas.insert(change.replicas.end(), change.removing.begin(), change.removing.end());
  for (const std::int32_t id : without(change.adding, partition->replicas))
    change.directories[id] = view.default_directory(id);
  if (auto record = build_change(std::move(change))) records.emplace_back(std::move(*record));
  return {};
}

}  // namespace

Decision<kafka::AlterPartitionReassignmentsResponse> decide(
    const ControllerView& view, const kafka::AlterPartitionReassignmentsRequest& request) {
  Decision<kafka::AlterPartitionReassignmentsResponse> decision;
  auto& response = decision.response;
  response.allow_replication_factor_change = request.allow_replication_factor_change;
  response.error_message.reset();
  if (names_too_many(request.topics)) return {.response = refuse_too_large(request)};
  // Twice the same partition: the second would be decided on what the first has not made yet.
  std::set<std::pair<base::Uuid, std::int32_t>> seen;
  for (const auto& topic : request.topics) {
    kafka::AlterPartitionReassignmentsResponse::ReassignableTopicResponse topic_result;
    topic_result.name = topic.name;
    const auto known = view.image.topic(topic.name);
    for (const auto& target : topic.partitions) {
      Refused refused;
      if (!known) {
        refused = {ErrorCode::kUnknownTopicOrPartition,
                   fmt::format("Unable to find a topic named {}.", quoted_name(topic.name))};
      } else if (!seen.emplace(known->id, target.partition_index).second) {
        refused = {ErrorCode::kInvalidRequest, "The partition appears more than once in the request."};
      } else {
        refused =
            reassign(view, topic.name, target, request.allow_replication_factor_change, decision.records);
      }
      if (decision.records.size() > kRecordsPerOperationMax) return {.response = refuse_too_large(request)};
      if (refused.code == ErrorCode::kRequestTimedOut) decision.await_handovers(request.timeout_ms);
      kafka::AlterPartitionReassignmentsResponse::ReassignablePartitionResponse result;
      result.partition_index = target.partition_index;
      result.error_code = to_wire(refused.code);
      result.error_message.reset();
      if (refused) result.error_message = refused.message;
      topic_result.partitions.push_back(std::move(result));
    }
    response.responses.push_back(std::move(topic_result));
  }
  return decision;
}

Decision<kafka::ListPartitionReassignmentsResponse> decide(
    const ControllerView& view, const kafka::ListPartitionReassignmentsRequest& request) {
  Decision<kafka::ListPartitionReassignmentsResponse> decision;
  const auto add = [&](const Topic& topic, const std::set<std::int32_t>* wanted) {
    kafka::ListPartitionReassignmentsResponse::OngoingTopicReassignment ongoing;
    ongoing.name = topic.name;
    for (std::int32_t i = 0; i < topic.partition_count(); ++i) {
      const Partition* partition = topic.partition(kafka::PartitionId(i));
      if (partition == nullptr || !partition->is_being_reassigned()) continue;
      if (wanted != nullptr && !wanted->contains(i)) continue;
      kafka::ListPartitionReassignmentsResponse::OngoingPartitionReassignment entry;
      entry.partition_index = i;
      entry.replicas = partition->replicas;
      entry.adding_replicas = partition->adding_replicas;
      entry.removing_replicas = partition->removing_replicas;
      ongoing.partitions.push_back(std::move(entry));
    }
    if (!ongoing.partitions.empty()) decision.response.topics.push_back(std::move(ongoing));
  };
  if (request.topics) {
    // A topic that is named several times is answered once.
    std::map<std::string, std::set<std::int32_t>> wanted;
    for (const auto& asked : *request.topics) {
      wanted[asked.name].insert(asked.partition_indexes.begin(), asked.partition_indexes.end());
    }
    for (const auto& [name, partitions] : wanted) {
      if (const auto topic = view.image.topic(name)) add(*topic, &partitions);
    }
  } else {
    view.image.for_each_topic([&](const Topic& topic) { add(topic, nullptr); });
  }
  return decision;
}

}  // namespace penstock::metadata
