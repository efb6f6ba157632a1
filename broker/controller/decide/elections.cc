// Who leads: ElectLeaders, balancing, unclean elections.
#include <algorithm>

#include <fmt/format.h>

#include "broker/controller/decide/decide.h"
#include "broker/controller/refusals.h"
#include "broker/controller/request_bounds.h"
#include "broker/controller/unclean_recovery.h"

namespace penstock::metadata {

using kafka::ErrorCode;
using kafka::to_wire;

namespace {

// Of ElectLeaders.
constexpr std::int8_t kPreferredElection = 0;
constexpr std::int8_t kUncleanElectionType = 1;

bool is_preferred_leader(const Partition& partition) {
  return !partition.replicas.empty() && partition.leader == partition.replicas.front();
}

Refused elect_leader(const ControllerView& view, const std::string& topic_name, std::int32_t index,
                     bool is_unclean, Records& records) {
  const auto refuse = [](ErrorCode code) { return Refused{code, std::string(kafka::error_message(code))}; };
  const auto topic = view.image.topic(topic_name);  // There is one: the caller has it.
  const Partition* partition = topic->partition(kafka::PartitionId(index));
  if (partition == nullptr) {
    return {ErrorCode::kUnknownTopicOrPartition,
            fmt::format("No such partition as {}-{}", topic_name, index)};
  }
  const bool is_needless = is_unclean ? partition->leader != kNoLeader : is_preferred_leader(*partition);
  if (is_needless) return refuse(ErrorCode::kElectionNotNeeded);
  auto change = view.start_change(*topic, view.rules_of(topic_name), index, *partition);
  change.election = is_unclean ? Election::kUnclean : Election::kPreferred;
  if (is_unclean) {
    change.defers_unclean_election = false;
    change.revise_unclean_leader = [&](std::int32_t candidate) {
      return view.recovery.best_replica(view, {topic->id, index}, candidate);
    };
  }
  const std::uint64_t deferrals = view.handovers.deferrals();
  auto record = build_change(std::move(change));
  if (view.handovers.deferrals() > deferrals)
    return {ErrorCode::kPreferredLeaderNotAvailable,
            "The preferred replica is still catching up with the leader. Retry the election."};
  if (!record) {
    return refuse(is_unclean ? ErrorCode::kEligibleLeadersNotAvailable
                             : ErrorCode::kPreferredLeaderNotAvailable);
  }
  records.emplace_back(std::move(*record));
  return {};
}

}  // namespace

Decision<kafka::ElectLeadersResponse> decide(const ControllerView& view,
                                             const kafka::ElectLeadersRequest& request) {
  Decision<kafka::ElectLeadersResponse> decision;
  if (request.election_type != kPreferredElection && request.election_type != kUncleanElectionType) {
    decision.response.error_code = to_wire(ErrorCode::kInvalidRequest);
    return decision;
  }
  const bool is_unclean = request.election_type == kUncleanElectionType;
  if (request.topic_partitions && names_too_many(*request.topic_partitions)) {
    return {.response = refuse_too_large(request)};
  }
  const std::uint64_t deferrals = view.handovers.deferrals();
  std::set<std::pair<base::Uuid, std::int32_t>> elected;
  const auto elect = [&](kafka::ElectLeadersResponse::ReplicaElectionResult& results, const Topic* topic,
                         std::int32_t index, bool shows_needless) {
    if (decision.records.size() > kRecordsPerOperationMax) return;  // It is refused.
    Refused refused{ErrorCode::kElectionNotNeeded, std::string(error_message(ErrorCode::kElectionNotNeeded))};
    if (topic == nullptr) {
      refused = {ErrorCode::kUnknownTopicOrPartition, "No such topic as " + quoted_name(results.topic)};
    } else if (elected.emplace(topic->id, index).second) {
      refused = elect_leader(view, topic->name, index, is_unclean, decision.records);
    }
    if (refused.code == ErrorCode::kElectionNotNeeded && !shows_needless) return;
    kafka::ElectLeadersResponse::PartitionResult result;
    result.partition_id = index;
    result.error_code = to_wire(refused.code);
    result.error_message.reset();
    if (refused) result.error_message = refused.message;
    results.partition_result.push_back(std::move(result));
  };
  if (request.topic_partitions) {
    for (const auto& asked : *request.topic_partitions) {
      auto& results = decision.response.replica_election_results.emplace_back();
      results.topic = asked.topic;
      const auto topic = view.image.topic(asked.topic);
      for (const std::int32_t index : asked.partitions) elect(results, topic.get(), index, true);
    }
  } else {
    for (const auto& topic : view.image.topics()) {
      auto& results = decision.response.replica_election_results.emplace_back();
      results.topic = topic->name;
      for (std::int32_t i = 0; i < topic->partition_count(); ++i) elect(results, topic.get(), i, false);
    }
  }
  if (decision.records.size() > kRecordsPerOperationMax) return {.response = refuse_too_large(request)};
  if (view.handovers.deferrals() > deferrals) decision.await_handovers(request.timeout_ms);
  return decision;
}

Records balance_leaders(const ControllerView& view, const BrokerHeartbeats& heartbeats, base::MonoTime now) {
  Records records;
  // A round requests no more handovers than a leader receives at once.
  const std::uint64_t deferrals_end = view.handovers.deferrals() + kHandoversPerResponseMax;
  view.for_each_topic_busy_first({}, [&](const Topic& topic) {
    for (std::int32_t i = 0; i < topic.partition_count(); ++i) {
      if (records.size() >= kElectionsPerRound || view.handovers.deferrals() >= deferrals_end) return false;
      const Partition* partition = topic.partition(kafka::PartitionId(i));
      if (partition == nullptr || is_preferred_leader(*partition)) continue;
      const bool is_found = partition->replicas.empty() ||
                            now >= heartbeats.found_from(kafka::NodeId(partition->replicas.front()));
      if (is_found)
        (void)elect_leader(view, topic.name, i, false, records);  // Who cannot now may at the next round.
    }
    return true;
  });
  return records;
}

Records elect_uncleanly(const ControllerView& view) {
  Records records;
  const TopicRules defaults = view.rules_of("");
  view.image.for_each_topic([&](const Topic& topic) {
    for (std::int32_t i = 0; i < topic.partition_count() && records.size() < kElectionsPerRound; ++i) {
      const Partition* partition = topic.partition(kafka::PartitionId(i));
      if (partition == nullptr || partition->leader != kNoLeader) continue;
      if (!view.rules_of(topic, defaults).is_unclean_allowed) break;
      if (UncleanRecovery::applies_to(view, *partition)) continue;
      (void)elect_leader(view, topic.name, i, true, records);  // Nobody is alive: the next round looks again.
    }
  });
  return records;
}

}  // namespace penstock::metadata
