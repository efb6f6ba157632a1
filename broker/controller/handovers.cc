#include "broker/controller/handovers.h"

#include <cstddef>
#include <set>
#include <utility>

#include "broker/metadata/broker_ids.h"
#include "broker/metadata/logger.h"

namespace penstock::metadata {

namespace {

constexpr base::Duration kUnwantedHandoverLifetime = base::seconds(2);
constexpr base::Duration kSlowHandover = base::seconds(3);
// A healthy leader removes a successor that does not catch up from the ISR. A demoted one may be unable to.
constexpr base::Duration kHandoverTimeout = base::seconds(60);

Ids possible_successors(const PartitionChange& change) {
  Ids ids = change.isr.empty() ? change.partition.elr : change.isr;
  std::erase_if(ids, [&change](std::int32_t id) { return !change.may_lead(id); });
  // The same change may complete a reassignment, and a replica that it removes could not lead.
  const Ids staying = without(ids, change.removing);
  return staying.empty() ? ids : staying;
}

}  // namespace

void Handovers::activate(kafka::LeaderEpoch controller_epoch) {
  by_leader_.clear();
  last_id_ = std::int64_t{controller_epoch.value()} << 32;  // No other controller uses these IDs.
}

bool Handovers::defers(const PartitionChange& change, std::int32_t successor) {
  const auto [entry, is_new] = by_leader_[kafka::NodeId(change.partition.leader)].try_emplace(
      {change.topic_id, change.partition_index, change.partition.leader_epoch, successor});
  Progress& progress = entry->second;
  if (is_new) progress.id = ++last_id_;
  progress.wanted_at.reset();
  if (!progress.ready_at) ++deferrals_;
  return !progress.ready_at;
}

bool Handovers::defers_shutdown(const PartitionChange& change) {
  const Ids successors = possible_successors(change);
  bool is_deferred = !successors.empty();
  for (const std::int32_t id : successors) is_deferred &= defers(change, id);
  return is_deferred;
}

bool Handovers::has_successor(const PartitionChange& change) { return !possible_successors(change).empty(); }

bool Handovers::prefer_ready(PartitionChange& change) const {
  const auto moves = by_leader_.find(kafka::NodeId(change.partition.leader));
  if (moves == by_leader_.end()) return false;
  Ids ready = possible_successors(change);
  std::erase_if(ready, [&](std::int32_t id) {
    const auto found =
        moves->second.find({change.topic_id, change.partition_index, change.partition.leader_epoch, id});
    return found == moves->second.end() || !found->second.ready_at;
  });
  if (ready.empty()) return false;
  change.may_lead = [ready = std::move(ready)](std::int32_t id) { return contains(ready, id); };
  return true;
}

void Handovers::record(const health::Report& report, base::MonoTime now) {
  const auto moves = by_leader_.find(kafka::NodeId(report.node_id));
  if (moves == by_leader_.end()) return;
  const std::set ready(report.ready_handovers.begin(), report.ready_handovers.end());
  for (auto& [move, progress] : moves->second) {
    if (ready.contains(progress.id)) progress.ready_at = now;
  }
}

void Handovers::expire(const health::Causes& demoted, base::MonoTime now) {
  for (auto& [leader, moves] : by_leader_) {
    // The other half of the leader's promise covers the commit, and a change of the active controller.
    std::erase_if(moves, [now](const auto& entry) {
      return now - entry.second.wanted_at.value_or(now) > kUnwantedHandoverLifetime ||
             now - entry.second.ready_at.value_or(now) > health::kHandoverPromise / 2;
    });
    int slow = 0;
    int timeouts = 0;
    for (auto& [move, progress] : moves) {
      progress.wanted_at = progress.wanted_at.value_or(now);
      progress.started_at = progress.started_at.value_or(now);
      if (!progress.ready_at && now - *progress.started_at > kSlowHandover &&
          !std::exchange(progress.is_logged, true))
        ++slow;
      if (progress.ready_at || !demoted.contains(leader) || now - *progress.started_at < kHandoverTimeout)
        continue;
      progress.ready_at = now;
      ++timeouts;
    }
    if (slow > 0)
      log.info("Leader handover from broker {} is waiting for {} replicas to catch up", leader.value(), slow);
    if (timeouts > 0)
      log.warn("Leader handover of {} partitions from broker {} timed out; acks=1 records may be lost",
               timeouts, leader.value());
  }
  std::erase_if(by_leader_, [](const auto& entry) { return entry.second.empty(); });
}

std::vector<health::Handover> Handovers::requests_for(kafka::NodeId leader) const {
  std::vector<health::Handover> requests;
  const auto moves = by_leader_.find(leader);
  if (moves == by_leader_.end()) return requests;
  for (const bool is_ready : {false, true}) {
    for (const auto& [move, progress] : moves->second) {
      if (progress.ready_at.has_value() != is_ready || requests.size() == kHandoversPerResponseMax) continue;
      requests.push_back({.id = progress.id,
                          .topic_id = move.topic_id,
                          .partition_index = move.partition,
                          .leader_epoch = move.leader_epoch,
                          .successor_id = move.successor});
    }
  }
  return requests;
}

}  // namespace penstock::metadata
