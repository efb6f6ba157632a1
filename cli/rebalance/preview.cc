#include "cli/rebalance/preview.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "cli/framework/columns.h"
#include "cli/framework/words.h"
#include "operator/doctor/rules/balancing_status.h"

namespace penstock::cli {

namespace {

// A broker that only replicas name is down.
planner::Broker previewed_broker(const planner::Snapshot& snapshot, std::int32_t id) {
  const auto found = std::ranges::find(snapshot.brokers, id, &planner::Broker::id);
  return found != snapshot.brokers.end() ? *found
                                         : planner::Broker{.id = id, .state = planner::BrokerState::kFenced};
}

std::string previewed_state(const planner::Broker& broker) {
  switch (broker.state) {
    case planner::BrokerState::kActive:
      return "up";
    case planner::BrokerState::kFenced:
      return "down";
    case planner::BrokerState::kCordoned:
      return "cordoned";
    case planner::BrokerState::kLeaving:
      return "draining";
  }
  return {};
}

std::string before_and_after(const std::string& before, const std::string& after) {
  return before == after ? before : before + " -> " + after;
}

std::string broker_loads_text(const reconcile::BalancePreview& preview) {
  const bool has_traffic = preview.snapshot.traffic == planner::TrafficState::kKnown;
  std::vector<std::string> header = {"BROKER", "RACK", "STATE", "REPLICAS", "PREFERRED-LEADERS", "SIZE"};
  if (has_traffic) header.emplace_back("TRAFFIC");
  Columns table(std::move(header));
  for (const planner::BrokerLoad& load : preview.plan.brokers) {
    const planner::Broker broker = previewed_broker(preview.snapshot, load.id);
    std::vector<std::string> row = {
        std::to_string(load.id),
        broker.rack,
        previewed_state(broker),
        before_and_after(std::to_string(load.replicas_before), std::to_string(load.replicas_after)),
        before_and_after(std::to_string(load.leaders_before), std::to_string(load.leaders_after)),
        before_and_after(size_text(load.bytes_before), size_text(load.bytes_after))};
    if (has_traffic)
      row.push_back(
          before_and_after(size_text(load.traffic_before) + "/s", size_text(load.traffic_after) + "/s"));
    table.add(std::move(row));
  }
  return table.text();
}

std::int64_t count_running_moves(const planner::Snapshot& snapshot) {
  std::int64_t count = 0;
  for (const planner::Topic& topic : snapshot.topics) {
    count += std::ranges::count_if(topic.partitions, [](const planner::Partition& partition) {
      return !partition.adding.empty() || !partition.removing.empty();
    });
  }
  return count;
}

// A run that is killed during its last moves leaves these elections undone.
std::int64_t count_due_elections(const planner::Snapshot& snapshot) {
  std::int64_t count = 0;
  for (const planner::Topic& topic : snapshot.topics) {
    if (topic.is_excluded) continue;
    count += std::ranges::count_if(topic.partitions, [](const planner::Partition& partition) {
      return partition.adding.empty() && partition.leader >= 0 && !partition.replicas.empty() &&
             partition.leader != partition.replicas.front() &&
             std::ranges::count(partition.isr, partition.replicas.front()) > 0;
    });
  }
  return count;
}

}  // namespace

bool has_rebalance_work(const reconcile::BalancePreview& preview) {
  return !preview.plan.moves.empty() || count_running_moves(preview.snapshot) > 0 ||
         count_due_elections(preview.snapshot) > 0;
}

std::string throttled_time_text(std::int64_t seconds, std::int64_t bytes_per_second) {
  return fmt::format("{} at {}/s per broker", diagnosis::estimate_text(seconds), size_text(bytes_per_second));
}

std::string preview_text(const reconcile::BalancePreview& preview, std::int64_t bytes_per_second) {
  const planner::Plan& plan = preview.plan;
  std::string text = broker_loads_text(preview) + "\n";
  const std::int64_t running = count_running_moves(preview.snapshot);
  if (running > 0)
    text += fmt::format("Already running, and counted as finished: {}.\n", counted(running, "reassignment"));
  if (plan.moves.empty()) {
    text += "No moves are planned.\n";
  } else {
    text += fmt::format("{}: {} to copy ({}), {}.\n", counted(std::ssize(plan.moves), "move"),
                        counted(plan.totals.copies, "replica"), size_text(plan.totals.bytes),
                        counted(plan.totals.leader_changes, "preferred leader change"));
  }
  if (const std::int64_t elections = count_due_elections(preview.snapshot); elections > 0)
    text += fmt::format("Preferred leaders to elect: {}.\n", elections);
  if (plan.totals.bytes > 0) {
    text += fmt::format("Estimated time: {}{}.\n", throttled_time_text(preview.seconds, bytes_per_second),
                        running > 0 ? ", in addition to the running reassignments" : "");
  }
  for (const planner::Note& note : plan.notes) text += fmt::format("Note: {}\n", note.message);
  return text;
}

nlohmann::json preview_json(const reconcile::BalancePreview& preview, std::int64_t bytes_per_second) {
  const planner::Plan& plan = preview.plan;
  nlohmann::json json;
  json["copies"] = plan.totals.copies;
  json["bytes"] = plan.totals.bytes;
  json["leaderChanges"] = plan.totals.leader_changes;
  json["runningMoves"] = count_running_moves(preview.snapshot);
  json["bytesPerSecond"] = bytes_per_second;
  json["estimatedSeconds"] = preview.seconds;
  json["brokers"] = json["moves"] = json["notes"] = nlohmann::json::array();
  for (const planner::BrokerLoad& load : plan.brokers) {
    const planner::Broker broker = previewed_broker(preview.snapshot, load.id);
    nlohmann::json& row = json["brokers"].emplace_back();
    row["id"] = load.id;
    row["rack"] = broker.rack.empty() ? nlohmann::json() : nlohmann::json(broker.rack);
    row["state"] = previewed_state(broker);
    row["before"] = {
        {"replicas", load.replicas_before}, {"leaders", load.leaders_before}, {"bytes", load.bytes_before}};
    row["after"] = {
        {"replicas", load.replicas_after}, {"leaders", load.leaders_after}, {"bytes", load.bytes_after}};
    row["before"]["traffic"] = load.traffic_before ? nlohmann::json(*load.traffic_before) : nlohmann::json();
    row["after"]["traffic"] = load.traffic_after ? nlohmann::json(*load.traffic_after) : nlohmann::json();
  }
  for (const planner::Move& move : plan.moves) {
    json["moves"].push_back({{"topic", move.topic},
                             {"partition", move.partition},
                             {"before", move.before},
                             {"after", move.replicas},
                             {"bytes", move.bytes},
                             {"goal", planner::to_string(move.goal)}});
  }
  for (const planner::Note& note : plan.notes)
    json["notes"].push_back({{"reason", planner::to_string(note.kind)}, {"message", note.message}});
  return json;
}

}  // namespace penstock::cli
