#include "broker/controller/unclean_recovery.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "broker/metadata/broker_ids.h"

namespace penstock::metadata {

namespace {

constexpr base::Duration kRecoverySweepInterval = base::milliseconds(500);
// A topic that allows unclean elections prefers availability, and waits only for unfenced brokers.
constexpr base::Duration kWaitIfUncleanAllowed = base::seconds(5);
// Recovering its logs after a power loss can take a broker minutes.
constexpr int kStartingBrokerWaitFactor = 10;

const Partition* find_partition(const ControllerView& view, const UncleanRecovery::Key& key) {
  return view.image.partition(key.first, kafka::PartitionId(key.second));
}

bool can_lead(const ControllerView& view, const Partition& partition, std::int32_t broker) {
  return view.is_active(broker) && view.may_host_leader(broker, partition);
}

struct ReportedLog {
  std::int32_t broker;
  const kafka::AlterPartitionRequest::LogEnd* end;
  bool wins_tie;
};

// Returns whether `rival` has uncommitted records of a later epoch at offsets where `leader` has older ones.
// Those were abandoned: a leader can commit the older records without writing any in its own epoch.
bool has_abandoned_tail(const kafka::AlterPartitionRequest::LogEnd& rival,
                        const kafka::AlterPartitionRequest::LogEnd& leader) {
  if (leader.last_record_epoch < 0) return false;
  const auto later = std::ranges::find_if(
      rival.last_epochs, [&](const auto& entry) { return entry.epoch > leader.last_record_epoch; });
  return later != rival.last_epochs.end() && rival.high_watermark <= later->start_offset &&
         later->start_offset < leader.end_offset;
}

// Returns kNoLeader if `logs` is empty.
std::int32_t most_complete(const Partition& partition, std::vector<ReportedLog> logs) {
  const std::int32_t last_leader =
      partition.last_known_elr.size() == 1 ? partition.last_known_elr.front() : kNoLeader;
  if (const auto leader = std::ranges::find(logs, last_leader, &ReportedLog::broker); leader != logs.end())
    std::erase_if(
        logs, [end = leader->end](const ReportedLog& rival) { return has_abandoned_tail(*rival.end, *end); });
  // A replica that is missing committed records refuses to lead, so it loses a tie.
  const auto best_of = [&](bool has_records) {
    std::tuple<std::int32_t, std::int64_t, bool, bool, std::int32_t> best{-1, -1, false, false, kNoLeader};
    for (const auto& [id, end, wins_tie] : logs) {
      if ((end->last_record_epoch >= 0) != has_records) continue;
      best =
          std::max(best, {end->last_record_epoch, end->end_offset, !end->is_missing_records, wins_tie, id});
    }
    const auto [epoch, end_offset, is_intact, wins_tie, id] = best;
    return std::tuple(end_offset, is_intact, has_records, id);
  };
  // A log that retention has emptied has no epoch to compare, but every offset before its end was committed.
  return std::get<std::int32_t>(std::max(best_of(true), best_of(false)));
}

std::string describe_elections(std::size_t unclean, std::size_t timed_out, std::size_t abandoned) {
  std::string text;
  if (unclean > 0)
    text = fmt::format(
        "Running unclean leader election for {} offline partitions, choosing the most complete log among the "
        "available replicas; committed records may be lost",
        unclean);
  if (timed_out > 0)
    text += fmt::format(
        ". For {} of them, a replica did not report its log in time (penstock.unclean.recovery.timeout.ms)",
        timed_out);
  if (abandoned > 0)
    text += fmt::format(
        "{}Electing eligible leader replicas for {} offline partitions, because their last leaders did not "
        "return in time "
        "(penstock.unclean.recovery.timeout.ms); acks=1 records may be lost",
        text.empty() ? "" : ". ", abandoned);
  return text;
}

}  // namespace

bool UncleanRecovery::applies_to(const ControllerView& view, const Partition& partition) {
  return view.options.unclean_recovery_timeout > base::Duration::zero() && partition.leader == kNoLeader &&
         partition.replicas.size() > 1;
}

void UncleanRecovery::activate(const ControllerView& view) {
  *this = {};
  view.image.for_each_topic([&](const Topic& topic) {
    for (std::int32_t index = 0; index < topic.partition_count(); ++index) {
      const Partition* partition = topic.partition(kafka::PartitionId(index));
      if (partition != nullptr && applies_to(view, *partition)) offline_.try_emplace({topic.id, index});
    }
  });
  is_changed_ = !offline_.empty();
}

void UncleanRecovery::notice(const ControllerView& view, const Record& record) {
  if (const auto* change = std::get_if<kafka::PartitionChangeRecord>(&record)) {
    const Key key{change->topic_id, change->partition_id};
    const Partition* partition = find_partition(view, key);
    if (partition == nullptr || !applies_to(view, *partition)) {
      offline_.erase(key);
      return;
    }
    offline_.try_emplace(key);
  }
  is_changed_ = !offline_.empty();
}

void UncleanRecovery::record(const ControllerView& view, const kafka::AlterPartitionRequest& request) {
  if (view.check_broker_epoch(request.broker_id, request.broker_epoch)) return;
  for (const LogEnd& end : request.log_ends) {
    const auto found = offline_.find({end.topic_id, end.partition_index});
    const Partition* partition = found == offline_.end() ? nullptr : find_partition(view, found->first);
    if (partition == nullptr || !partition->has_replica(kafka::NodeId(request.broker_id))) continue;
    // An unopened log has no leader epoch. Its report can arrive after the one that followed it.
    const bool is_stale = end.is_unopened
                              ? log_end(view, *partition, found->second, request.broker_id) != nullptr
                              : partition->leader_epoch != end.leader_epoch;
    if (is_stale) continue;
    found->second.reports[request.broker_id] = {kafka::BrokerEpoch(request.broker_epoch), end};
    is_changed_ = true;
  }
}

const UncleanRecovery::LogEnd* UncleanRecovery::log_end(const ControllerView& view,
                                                        const Partition& partition, const Offline& offline,
                                                        std::int32_t broker) {
  const auto found = offline.reports.find(broker);
  const BrokerRegistration* registration = view.image.broker(kafka::NodeId(broker));
  if (found == offline.reports.end() || registration == nullptr) return nullptr;
  const Report& report = found->second;
  if (report.end.is_unopened) return nullptr;
  return report.broker_epoch == registration->epoch && report.end.leader_epoch == partition.leader_epoch
             ? &report.end
             : nullptr;
}

bool UncleanRecovery::is_unopened(const ControllerView& view, const Offline& offline, std::int32_t broker) {
  const auto found = offline.reports.find(broker);
  return found != offline.reports.end() && found->second.end.is_unopened &&
         !view.check_broker_epoch(broker, found->second.broker_epoch.value());
}

std::int32_t UncleanRecovery::best_replica(const ControllerView& view, const Key& key,
                                           std::int32_t candidate) const {
  const auto found = offline_.find(key);
  if (found == offline_.end()) return candidate;
  const Partition& partition = *find_partition(view, key);
  const Offline& offline = found->second;
  if (log_end(view, partition, offline, candidate) == nullptr && !is_unopened(view, offline, candidate))
    return candidate;
  std::vector<ReportedLog> logs;
  std::int32_t unreported = kNoLeader;
  for (const std::int32_t id : partition.replicas) {
    if (!can_lead(view, partition, id) || is_unopened(view, offline, id)) continue;
    if (const LogEnd* end = log_end(view, partition, offline, id)) {
      logs.push_back({.broker = id, .end = end, .wins_tie = id == candidate});
    } else if (unreported == kNoLeader) {
      unreported = id;
    }
  }
  return logs.empty() ? unreported : most_complete(partition, std::move(logs));
}

bool UncleanRecovery::is_best_log_unavailable(const ControllerView& view, const Partition& partition,
                                              const Offline& offline) {
  const auto is_available = [&](std::int32_t id) {
    return view.is_active(id) && log_end(view, partition, offline, id) != nullptr;
  };
  std::vector<ReportedLog> logs;
  for (const auto& [id, report] : offline.reports) {
    if (!report.end.is_unopened && report.end.leader_epoch == partition.leader_epoch &&
        view.may_host_leader(id, partition))
      logs.push_back({.broker = id, .end = &report.end, .wins_tie = is_available(id)});
  }
  const std::int32_t best = most_complete(partition, std::move(logs));
  return best != kNoLeader && !is_available(best);
}

base::Duration UncleanRecovery::wait_max(const ControllerView& view, const PartitionChange& change,
                                         const Offline& offline, base::MonoTime since) {
  const base::Duration timeout = view.options.unclean_recovery_timeout;
  const bool is_unclean_allowed = change.election == Election::kUnclean;
  if (is_unclean_allowed && std::ranges::count_if(change.replicas, change.may_lead) <= 1) return {};
  const base::Duration longest = kStartingBrokerWaitFactor * timeout;
  if (!is_unclean_allowed && is_best_log_unavailable(view, change.partition, offline)) return longest;
  base::Duration wait{};
  for (const std::int32_t id : change.replicas) {
    const bool is_active = view.is_active(id);
    if (is_active && log_end(view, change.partition, offline, id) != nullptr) continue;
    if (is_unclean_allowed) {
      if (is_active) wait = std::min(timeout, kWaitIfUncleanAllowed);
    } else if (view.image.broker(kafka::NodeId(id)) != nullptr) {
      // The timeout runs from the end of a broker's start, because its report can arrive after it is
      // unfenced.
      const auto starting = offline.starting_at.find(id);
      const base::MonoTime from =
          starting == offline.starting_at.end() ? since : std::max(since, starting->second);
      wait = std::max(wait, std::min(from - since + timeout, longest));
    }
  }
  return wait;
}

std::optional<base::MonoTime> UncleanRecovery::last_leader_deadline(const ControllerView& view,
                                                                    const PartitionChange& change,
                                                                    Offline& offline, base::MonoTime now) {
  const base::MonoTime since = std::exchange(offline.awaiting_since, std::nullopt).value_or(now);
  const std::vector<std::int32_t>& elr = change.partition.elr;
  if (!change.awaited_leader || !contains(elr, *change.awaited_leader) ||
      change.may_lead(*change.awaited_leader) || std::ranges::none_of(elr, change.may_lead))
    return std::nullopt;
  offline.awaiting_since = since;
  const base::Duration timeout = view.options.unclean_recovery_timeout;
  const auto starting = offline.starting_at.find(*change.awaited_leader);
  const base::MonoTime from =
      starting == offline.starting_at.end() ? since : std::max(since, starting->second);
  return std::min(from + timeout, since + kStartingBrokerWaitFactor * timeout);
}

DueWork UncleanRecovery::plan(const ControllerView& view, const BrokerHeartbeats& heartbeats,
                              base::MonoTime now) {
  if (now < next_deadline()) return {};
  if (!cursor_) {
    is_changed_ = false;
    next_sweep_at_ = base::MonoTime::max();
  }
  DueWork work;
  std::size_t timed_out = 0;
  std::size_t abandoned = 0;
  const TopicRules defaults = view.rules_of("");
  auto entry = cursor_ ? offline_.lower_bound(*cursor_) : offline_.begin();
  for (std::size_t left = view.options.moves_per_turn; left > 0 && entry != offline_.end(); --left) {
    const auto topic = view.image.topic(entry->first.first);
    if (!topic) {
      entry = offline_.erase(entry);
      continue;
    }
    auto& [key, offline] = *entry++;
    PartitionChange change =
        view.start_change(*topic, view.rules_of(*topic, defaults), key.second, *find_partition(view, key));
    for (const std::int32_t id : change.replicas) {
      if (!view.is_active(id) && heartbeats.has_session(kafka::NodeId(id), now))
        offline.starting_at[id] = now;
    }
    const std::optional<base::MonoTime> deadline = last_leader_deadline(view, change, offline, now);
    if (now < deadline) {
      next_sweep_at_ = std::min(next_sweep_at_, now + kRecoverySweepInterval);
      continue;
    }
    const base::MonoTime since = std::exchange(offline.electable_since, std::nullopt).value_or(now);
    const base::Duration wait = wait_max(view, change, offline, since);
    const bool is_unclean_allowed = change.election == Election::kUnclean;
    change.defers_unclean_election = false;
    change.revise_unclean_leader = [&](std::int32_t candidate) {
      // The last leader's log may have records that no other has, so it is awaited as if its broker were
      // down.
      if (!is_unclean_allowed && is_unopened(view, offline, candidate)) return kNoLeader;
      offline.electable_since = since;
      next_sweep_at_ = std::min(next_sweep_at_, now + kRecoverySweepInterval);
      return now - since < wait ? kNoLeader : best_replica(view, key, candidate);
    };
    auto record = build_change(std::move(change));
    if (!record || record->leader < 0 || !(offline.electable_since || deadline)) continue;
    if (deadline) ++abandoned;
    if (!deadline && wait > base::Duration::zero()) ++timed_out;
    work.records.emplace_back(std::move(*record));
  }
  cursor_ = entry == offline_.end() ? std::nullopt : std::optional(entry->first);
  work.reason = describe_elections(work.records.size() - abandoned, timed_out, abandoned);
  return work;
}

}  // namespace penstock::metadata
