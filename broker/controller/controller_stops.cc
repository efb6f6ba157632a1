// Brokers that are to be stopped, and brokers whose death somebody knows of.
#include <algorithm>

#include <fmt/format.h>

#include "broker/controller/controller.h"
#include "broker/metadata/logger.h"

namespace penstock::metadata {

namespace {

// A broker that wants to stop asks more often.
constexpr base::Duration kSilentStopper = base::seconds(1);

}  // namespace

std::optional<std::string> Controller::why_not_spared(kafka::NodeId broker) const {
  const QuorumStanding quorum = options_.quorum ? options_.quorum() : QuorumStanding{};
  return metadata::why_not_spared(image(), configs(), quorum, broker);
}

StopReservation::Answer Controller::reserve_stop(kafka::NodeId broker, std::string holder,
                                                 base::MonoTime now) {
  StopReservation::Answer answer = stop_reservation_.take({broker, std::move(holder)}, image(), now,
                                                          [&] { return why_not_spared(broker); });
  if (!answer.is_granted) demotions_.notice_refused_stop(broker, now);
  return answer;
}

bool Controller::is_whole_cluster_stopping() const {
  return std::ranges::all_of(image().brokers(), [this](const auto& entry) {
    return !entry.second->is_active() || heartbeats_.wants_shutdown(entry.first);
  });
}

bool Controller::must_wait_to_stop(const BrokerRegistration& broker, base::MonoTime now) {
  const base::MonoTime since = heartbeats_.note_shutdown_wish(broker.id, now);
  if (must_stop_last(broker.id, now)) return true;
  if (broker.in_controlled_shutdown || heartbeats_.is_shutting_down(broker.id)) return false;
  const bool is_granted = reserve_stop(broker.id, {}, now).is_granted;
  // If all brokers stop, waiting serves no client. It only keeps the records of marked partitions.
  const bool do_all_stop = is_whole_cluster_stopping();
  if (!do_all_stop && !is_granted && now < since + options_.stop_wait_max) return true;
  if (!awaits_handovers(broker, since, /*only_marked=*/do_all_stop)) return false;
  if (now < since + health::kShutdownHandoverTimeout) return true;
  log.warn("Leader handover from broker {} timed out during its shutdown; acks=1 records may be lost",
           broker.id);
  return false;
}

// A broker that is shutting down has no lease. Its ISRs therefore have all that it acknowledged, except in
// the partitions that it had marked by then, and in those where it is alone. It may also have just taken
// over a partition from a replica whose marks are unknown.
bool Controller::awaits_handovers(const BrokerRegistration& broker, base::MonoTime stopping_since,
                                  bool only_marked) {
  const health::HealthTable& reports = demotions_.reports();
  const bool are_marks_final = only_marked || reports.has_report_from_after(broker.id, stopping_since);
  bool is_deferred = false;
  image().for_each_topic([&](const Topic& topic) {
    for (std::int32_t i = 0; i < topic.partition_count(); ++i) {
      const Partition* partition = topic.partition(kafka::PartitionId(i));
      if (partition == nullptr || partition->leader != broker.id.value()) continue;
      const bool is_needed = reports.marks().may_be_marked(broker, topic.id, i, *partition) ||
                             (!only_marked && (partition->isr.size() == 1 ||
                                               reports.marks().lacks_marks_of_replica(*partition, image())));
      if (!is_needed && (are_marks_final || is_deferred)) continue;
      const PartitionChange change =
          view().start_change(topic, {}, i, *partition, {.leaving = broker.id.value()});
      if (demotions_.must_hand_over(image(), change))
        is_deferred |= is_needed ? handovers_.defers_shutdown(change) : Handovers::has_successor(change);
    }
  });
  return is_deferred;
}

bool Controller::must_stop_last(kafka::NodeId broker, base::MonoTime now) const {
  if (broker != options_.self || !is_whole_cluster_stopping()) return false;
  // Without this node there may be no majority any more, and nobody who lets the others go.
  return std::ranges::any_of(image().brokers(), [&](const auto& entry) {
    return entry.first != broker && !entry.second->is_fenced && heartbeats_.was_heard(entry.first) &&
           now < heartbeats_.heard_at(entry.first) + kSilentStopper;
  });
}

DeadBroker Controller::fence_dead(kafka::NodeId id, kafka::BrokerEpoch epoch, base::MonoTime now) {
  const auto refuse = [](std::string reason) { return DeadBroker{.reason = std::move(reason)}; };
  const BrokerRegistration* broker = image().broker(id);
  if (broker == nullptr) return refuse(fmt::format("broker {} is not registered", id));
  if (broker->epoch != epoch) {
    return refuse(
        fmt::format("broker {} is registered with a different broker epoch, {}", id, broker->epoch));
  }
  if (broker->is_fenced) return DeadBroker{.is_fenced = true, .reason = "the broker is already fenced"};
  if (auto reason = fast_fence_.why_not(image(), id, now)) return refuse(std::move(*reason));
  DeadBroker dead;
  dead.is_fenced = fence_lost(*broker, now, dead.work);
  if (!dead.is_fenced) return dead;
  fast_fence_.note(*broker, now);
  dead.work.reason =
      fmt::format("Fencing broker {} because the exit of its process was reported through the admin API", id);
  return dead;
}

DueWork Controller::fence_proved(base::MonoTime now) {
  DueWork work;
  const auto due = fast_fence_.due(image(), now);
  if (!due) return work;
  const BrokerRegistration* broker = image().broker(due->broker);
  if (!fence_lost(*broker, due->since, work, /*has_crashed=*/true)) return work;
  fast_fence_.note(*broker, now);
  work.reason = fmt::format(
      "Fencing broker {} without waiting for its session to time out, because its listener now refuses "
      "connections",
      due->broker);
  return work;
}

}  // namespace penstock::metadata
