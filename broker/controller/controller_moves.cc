// What a broker's going and coming back makes of its partitions: in pieces, so that raft and heartbeats do
// not wait for all of a large cluster's.
//
// Each piece is a batch of its own and decided on what there is by then. A broker is fenced, and told to
// stop, with the last of them; until then it may turn out to be alive, and what it has lost comes back to it.
#include <algorithm>

#include <fmt/format.h>

#include "broker/controller/broker_records.h"
#include "broker/controller/controller.h"

namespace penstock::metadata {

namespace {

bool has_no_leader(const Partition& partition) { return partition.leader == kNoLeader; }

}  // namespace

bool Controller::move(const Movement& movement, const Concerns& concerns, Records& records,
                      std::size_t most) {
  const TopicRules defaults = view().rules_of("");
  return view().for_each_topic_busy_first(look_from_, [&](const Topic& topic) {
    std::optional<TopicRules> rules;
    for (std::int32_t i = 0; i < topic.partition_count(); ++i) {
      const Partition* partition = topic.partition(kafka::PartitionId(i));
      if (partition == nullptr || !concerns(*partition)) continue;
      if (!rules) rules = view().rules_of(topic, defaults);
      auto record = build_change(view().start_change(topic, *rules, i, *partition, movement));
      if (!record) continue;
      if (records.size() >= most) {
        look_from_ = topic.id;
        return false;
      }
      records.emplace_back(std::move(*record));
    }
    return true;
  });
}

bool Controller::fence(const BrokerRegistration& broker, Records& records, std::size_t most,
                       bool has_crashed) {
  const auto concerns = [&](const Partition& p) { return p.is_in_isr(broker.id); };
  if (!move({.leaving = broker.id.value(), .has_crashed = has_crashed}, concerns, records, most))
    return false;
  auto change = change_of(broker);
  change.fenced = kFence;
  records.emplace_back(change);
  return true;
}

bool Controller::fence_lost(const BrokerRegistration& broker, base::MonoTime since, DueWork& work,
                            bool has_crashed) {
  const bool is_fenced = fence(broker, work.records, options_.moves_per_turn, has_crashed);
  const bool has_moved = half_moved_ == broker.id || std::ranges::any_of(work.records, moves_leader);
  if (!is_fenced) {
    if (has_moved) half_moved_ = broker.id;
    work.reason =
        fmt::format("Moving leadership and ISR membership of {} partitions off broker {} before fencing it",
                    work.records.size(), broker.id);
    return false;
  }
  if (half_moved_ == broker.id) half_moved_.reset();
  heartbeats_.forget(broker.id);
  if (has_moved) work.failover = Failover{broker.id, since};
  return true;
}

void Controller::unfence(const BrokerRegistration& broker, Records& records) {
  auto change = change_of(broker);
  change.fenced = kUnfence;
  records.emplace_back(change);
  if (broker.in_controlled_shutdown) return;  // It leads nothing until it registers again.
  if (!move({.arriving = broker.id.value()}, has_no_leader, records, options_.moves_per_turn))
    is_electing_ = true;
}

DueWork Controller::elect_leaderless() {
  DueWork work;
  if (!is_electing_) return work;
  is_electing_ = !move({.is_clean = true}, has_no_leader, work.records, options_.moves_per_turn);
  work.reason = fmt::format("Electing leaders for {} offline partitions", work.records.size());
  return work;
}

std::optional<std::string> Controller::rest_leaders(kafka::NodeId broker, base::MonoTime now) {
  auto refusal = resting_.add(broker, image(), now);
  is_relieving_ = is_relieving_ || !refusal;
  return refusal;
}

bool Controller::wake_leaders(kafka::NodeId broker, base::MonoTime now) {
  if (!resting_.remove(broker)) return false;
  balance_soon(now);
  return true;
}

void Controller::balance_soon(base::MonoTime now) {
  if (options_.leader_balance_interval) next_balance_ = std::min(next_balance_, now);
}

DueWork Controller::relieve_resting(base::MonoTime now) {
  DueWork work;
  if (resting_.expire(now)) balance_soon(now);
  if (!is_relieving_) return work;
  const auto concerns = [this](const Partition& p) {
    return is_resting(kafka::NodeId(p.leader)) || p.is_being_reassigned();
  };
  is_relieving_ = !move({.is_clean = true}, concerns, work.records, options_.moves_per_turn);
  work.is_routine = true;
  work.reason = fmt::format("Moving leadership of {} partitions for a reassignment or a planned stop",
                            work.records.size());
  return work;
}

bool Controller::leave(kafka::NodeId broker, Leaving leaving, const At& at, Records& records) {
  const auto concerns = [&](const Partition& p) {
    return leaving.is_stop ? p.is_in_isr(broker) : is_in_isr_or_elr(p, broker);
  };
  if (!move(leaving.movement, concerns, records, options_.moves_per_turn)) {
    leaving_.insert_or_assign(broker, leaving);
    return false;
  }
  leaving_.erase(broker);
  if (leaving.is_stop) {
    heartbeats_.begin_shutdown(broker, at.next_offset + static_cast<std::int64_t>(records.size()) - 1);
  }
  return true;
}

DueWork Controller::go_on_leaving(const At& at) {
  DueWork work;
  while (!leaving_.empty() && work.records.empty()) {
    const auto [id, leaving] = *leaving_.begin();
    const BrokerRegistration* broker = image().broker(id);
    const bool is_over =
        broker == nullptr || broker->epoch != leaving.epoch || (leaving.is_stop && broker->is_fenced);
    if (is_over) {
      leaving_.erase(id);
    } else {
      leave(id, leaving, at, work.records);
      work.is_routine = leaving.is_stop;
      work.reason = fmt::format(
          "Moving leadership and ISR membership of {} partitions off broker {}, which is shutting down or "
          "has restarted",
          work.records.size(), id);
    }
  }
  return work;
}

bool Controller::has_leaderships(kafka::NodeId broker) const {
  return !image().for_each_topic_from({}, [&](const Topic& topic) {
    return std::ranges::none_of(topic.partitions, [&](const auto& partition) {
      return partition && partition->leader == broker.value();
    });
  });
}

bool Controller::go_on_stopping(const BrokerRegistration& broker, const At& at, Records& records) {
  if (leaving_.contains(broker.id)) return false;
  const Leaving leaving{.epoch = broker.epoch, .movement = {.leaving = broker.id.value()}, .is_stop = true};
  const bool may_go = !has_leaderships(broker.id) && heartbeats_.is_shutdown_seen(broker.id);
  if (may_go && fence(broker, records, options_.moves_per_turn)) return true;
  if (!may_go && heartbeats_.is_shutting_down(broker.id)) return false;
  if (!broker.in_controlled_shutdown) {
    // What still follows must not come back into an ISR.
    auto change = change_of(broker);
    change.in_controlled_shutdown = kInControlledShutdown;
    records.emplace_back(std::move(change));
  }
  if (may_go) {
    leaving_.insert_or_assign(broker.id, leaving);  // It is in more ISRs than fit into one turn.
  } else {
    leave(broker.id, leaving, at, records);
  }
  return false;
}

}  // namespace penstock::metadata
