#include "broker/node/health_service.h"

#include <algorithm>

#include "broker/health/demotion.h"
#include "broker/health/limits.h"
#include "broker/metadata/logger.h"

namespace penstock::metadata {

namespace {

// A faulty node that is elected again keeps the leadership for this long, so that elections cannot loop.
constexpr base::Duration kResignInterval = base::seconds(60);

}  // namespace

health::Limits HealthService::limits(const MetadataImage& image) const {
  return health::limits_of(parts_.configs.broker_properties(image));
}

health::ReportSink::Outlook HealthService::outlook() const {
  const ImagePtr image = parts_.images.current();
  const kafka::NodeId self = parts_.raft.self().id;
  Outlook outlook{
      .incarnation_id = parts_.incarnation_id,
      .silent_brokers = parts_.controller.demotions().reports().silent_brokers(*image, parts_.reactor.now())};
  for (const raft::Voter& voter : parts_.raft.voters()) {
    if (voter.key.id == self) continue;
    if (const auto at = parts_.channel.find(voter.key.id))
      outlook.other_voters.push_back({at->host, at->port});
  }
  outlook.other_voters_needed = parts_.raft.voters().size() / 2 + (parts_.raft.is_self_voter() ? 0 : 1);
  outlook.is_alone = parts_.raft.voters().size() == 1 && parts_.raft.is_self_voter() &&
                     image->brokers().size() == 1 && image->broker(self) != nullptr;
  return outlook;
}

health::Response HealthService::receive(const health::Report& report) {
  const ImagePtr image = parts_.images.current();
  const base::MonoTime now = parts_.reactor.now();
  const kafka::NodeId sender(report.node_id);
  health::Response response;
  response.accepts_health_reports = true;
  response.metadata_offset = image->last_offset().value();
  if (!parts_.controller.demotions().reports().record(report, *image, now)) return response;
  // This precedes any decision, because appending one would block this reactor on a hung disk.
  if (sender == parts_.raft.self().id && parts_.controller.is_active()) resign_if_faulty(*image, now);
  if (parts_.controller.is_active() && parts_.controller.notice(report, now)) parts_.do_due_work();
  if (parts_.controller.is_active()) response.handovers = parts_.controller.handovers().requests_for(sender);

  const BrokerRegistration* broker = image->broker(sender);
  if (broker == nullptr) return response;
  const health::MarkTable& marks = parts_.controller.demotions().reports().marks();
  response.marks_version = marks.versions_of(*broker).held;

  const health::Causes demoted = health::demoted_brokers(*image);
  if (!demoted.contains(sender)) return response;
  const health::Limits in_effect = limits(*image);
  const base::Duration stall = base::milliseconds(report.reactor_stall_ms);
  const auto has_moved = [&](const health::Handover& handover) {
    const Partition* partition =
        image->partition(handover.topic_id, kafka::PartitionId(handover.partition_index));
    return partition == nullptr || partition->leader != report.node_id;
  };
  // A stalled broker that has just handed over would take long to refer its clients to the new leaders.
  const bool has_handed_over =
      !response.handovers.empty() && std::ranges::all_of(response.handovers, has_moved);
  response.should_disconnect_clients = (has_handed_over && stall >= health::kReportInterval) ||
                                       health::is_blocked(demoted.at(sender), stall, in_effect) ||
                                       base::milliseconds(report.disk_wait_ms) >= in_effect.disk_wait;
  response.leads_marked_partitions =
      response.should_disconnect_clients && marks.may_lead_marked(*broker, *image);
  return response;
}

void HealthService::resign_if_faulty(const MetadataImage& image, base::MonoTime now) {
  if (now < may_resign_at_ || parts_.raft.voters().size() < 3) return;
  const health::HealthTable& reports = parts_.controller.demotions().reports();
  const health::Limits in_effect = limits(image);
  std::vector<kafka::NodeId> voters;
  for (const raft::Voter& voter : parts_.raft.voters()) voters.push_back(voter.key.id);
  const auto cause = reports.own_fault(parts_.raft.self().id, voters, in_effect, now);
  if (!cause) return;
  const auto successors = std::ranges::count_if(voters, [&](kafka::NodeId voter) {
    return reports.is_reporting(voter, now) && !reports.own_fault(voter, voters, in_effect, now);
  });
  if (2 * successors <= std::ssize(voters)) return;
  may_resign_at_ = now + kResignInterval;
  parts_.raft.resign();
  // The log may be on the hung disk, so this line waits until the other voters have been sent the
  // resignation.
  parts_.reactor.call_after(health::kReportInterval, [cause = *cause] {
    log.warn("This node resigned as the active controller because {}", describe(cause));
  });
}

}  // namespace penstock::metadata
