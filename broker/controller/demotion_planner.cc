#include "broker/controller/demotion_planner.h"

#include <algorithm>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "broker/controller/broker_records.h"
#include "broker/controller/decide/decide.h"

namespace penstock::metadata {

void DemotionPlanner::activate(const MetadataImage& image, base::MonoTime now) {
  demotions_.reset(image, now);
  is_due_ = true;
  relieved_at_ = kafka::kNoOffset;
}

bool DemotionPlanner::notice(const health::Report& report) {
  const base::Duration wait = base::milliseconds(std::max(report.reactor_stall_ms, report.disk_wait_ms));
  // The controller's own report arrives at every interval, which suffices for slow disks and for probation.
  is_due_ = is_due_ || report.node_id == self_.value() || wait >= health::kReportedWaitMin ||
            !report.silent_brokers.empty() || !report.unreachable_leaders.empty() ||
            !report.ready_handovers.empty();
  return is_due_;
}

void DemotionPlanner::notice_refused_stop(kafka::NodeId broker, base::MonoTime now) {
  if (demoted().size() > demoted().count(broker)) demotions_.tolerate_slow_brokers(now);
}

bool DemotionPlanner::is_hung(kafka::NodeId broker, base::MonoTime now) const {
  return demotions_.is_unresponsive(broker) && reports_.stall_of(broker, now) >= health::kReportedWaitMin;
}

bool DemotionPlanner::must_hand_over(const MetadataImage& image, const PartitionChange& change) const {
  const BrokerRegistration* broker = image.broker(kafka::NodeId(change.partition.leader));
  return broker != nullptr && broker->is_active() && reports_.supports_handover(*broker) &&
         (!demotions_.cannot_serve(broker->id) || may_be_marked(image, change.partition.leader, change));
}

bool DemotionPlanner::may_be_marked(const MetadataImage& image, std::int32_t leader,
                                    const PartitionChange& change) const {
  const BrokerRegistration* broker = image.broker(kafka::NodeId(leader));
  return broker != nullptr &&
         reports_.marks().may_be_marked(*broker, change.topic_id, change.partition_index, change.partition);
}

DueWork DemotionPlanner::plan(const ControllerView& view, const BrokerHeartbeats& heartbeats, const At& at) {
  if (!is_due_) return {};
  std::vector<kafka::NodeId> voters;
  if (view.options.quorum) {
    for (const QuorumStanding::Voter& voter : view.options.quorum().voters) voters.push_back(voter.id);
  }
  const Demotions::Changes changes =
      demotions_.update({.image = view.image,
                         .reports = reports_,
                         .heartbeats = heartbeats,
                         .voters = std::move(voters),
                         .limits = health::limits_of(view.configs.broker_properties(view.image))},
                        at.now);
  has_restored_ = has_restored_ || !changes.restored.empty();
  DueWork work = store_and_relieve(view, changes, at);
  if (work.records.empty()) work = fence_unresponsive(view.image);
  is_due_ = !work.records.empty();
  return work;
}

DueWork DemotionPlanner::store_and_relieve(const ControllerView& view, const Demotions::Changes& changes,
                                           const At& at) {
  DueWork work{.is_routine = changes.demoted.empty()};
  if (auto record = record_demotions(view)) work.records.push_back(std::move(*record));
  const bool has_changed = !work.records.empty() || relieved_at_ != at.next_offset;
  const std::uint64_t deferrals = view.handovers.deferrals();
  if (has_changed && !demoted().empty() && relieve_demoted(view, work.records) &&
      view.handovers.deferrals() == deferrals)
    relieved_at_ = at.next_offset + std::ssize(work.records);

  std::vector<std::string> sentences;
  for (const kafka::NodeId id : changes.demoted) {
    sentences.push_back(fmt::format("Demoting broker {} because {}", id, describe(demoted().at(id))));
    const base::Duration outage = std::max(reports_.silence_of(id, at.now), reports_.stall_of(id, at.now));
    if (outage >= health::kReportedWaitMin && std::ranges::any_of(work.records, moves_leader))
      work.failover = Failover{id, at.now - outage};
  }
  for (const kafka::NodeId id : changes.restored) {
    if (const BrokerRegistration* broker = view.image.broker(id); broker != nullptr && broker->is_active())
      sentences.push_back(fmt::format("Ending the demotion of broker {}", id));
  }
  work.reason = sentences.empty() ? "Updating the list of demoted brokers and their partitions"
                                  : fmt::to_string(fmt::join(sentences, ". "));
  return work;
}

DueWork DemotionPlanner::fence_unresponsive(const MetadataImage& image) const {
  for (const auto& [id, cause] : demoted()) {
    const BrokerRegistration& broker = *image.broker(id);
    // Fencing removes a broker from every ISR, so it waits for the session timeout while a partition needs
    // it.
    if (broker.is_fenced || !demotions_.is_unresponsive(id) || is_in_any_isr(image, id)) continue;
    auto change = change_of(broker);
    change.fenced = kFence;
    return {.records = {std::move(change)},
            .reason = fmt::format("Fencing broker {} without waiting for its session to time out, because {}",
                                  id, describe(cause))};
  }
  return {};
}

}  // namespace penstock::metadata
