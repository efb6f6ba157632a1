#include "broker/health/reporter.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/aio/sleep.h"

namespace penstock::health {

namespace {

// A healthy reactor runs its probe within this time, so that the report has its latest values.
constexpr base::Duration kProbeWait = base::milliseconds(25);
constexpr base::Duration kIntervalWhenAlone = base::seconds(5);
constexpr base::Duration kIntervalInShutdown = base::milliseconds(100);
constexpr base::Duration kRequestTimeout = base::seconds(2);
// A voter that ignores reports runs Kafka or an earlier release, until it is upgraded.
constexpr base::Duration kIntervalWhenIgnored = base::seconds(30);

}  // namespace

Reporter::Reporter(Parts parts) : parts_(std::move(parts)), stalls_(parts_.reactor) {
  stalls_.watch(parts_.control, [this] {
    auto topics = parts_.take_busy_topics ? parts_.take_busy_topics() : std::vector<base::Uuid>();
    return [this, outlook = parts_.sink.outlook(), topics = std::move(topics)]() mutable {
      outlook_ = std::move(outlook);
      if (!topics.empty()) busy_topics_ = std::move(topics);
    };
  });
  for (std::size_t lane = 0; lane < parts_.lanes.size(); ++lane) {
    stalls_.watch(*parts_.lanes[lane], [this, lane] {
      return [this, report = parts_.check_lane(lane, *requests())] { merge(report); };
    });
  }
}

void Reporter::start() { aio::spawn(gate_, "health reports", run()); }

void Reporter::begin_shutdown() {
  shutdown_at_ = parts_.reactor.now();
  pause_.cancel();
}

aio::Task<> Reporter::stop() {
  stopping_.cancel();
  pause_.cancel();
  outlook_ = {};
  follow_voters();
  co_await gate_.close();
}

aio::Task<> Reporter::run() {
  disk_ = parts_.disk_activity();
  while (!stopping_.is_cancelled()) {
    pause_ = {};
    stalls_.probe();
    if (!co_await aio::sleep_for(parts_.reactor, kProbeWait, stopping_.token())) co_return;
    if (stopping_.is_cancelled()) co_return;
    const Report report = measure();
    follow_voters();
    publish_contact();
    deliver_locally(report);
    for (const auto& [endpoint, voter] : voters_) {
      if (parts_.reactor.now() >= voter->next_report_at)
        aio::spawn(gate_, "health report", send(voter, report));
    }
    const base::Duration interval = shutdown_at_        ? kIntervalInShutdown
                                    : outlook_.is_alone ? kIntervalWhenAlone
                                                        : kReportInterval;
    (void)co_await aio::sleep_for(parts_.reactor, interval - kProbeWait, pause_.token());
  }
}

void Reporter::merge(const LaneReport& lane) {
  for (const auto& [leader, wait] : lane.overdue)
    lanes_.overdue[leader] = std::max(lanes_.overdue[leader], wait);
  for (const auto& [leader, at] : lane.heard_at)
    lanes_.heard_at[leader] = std::max(lanes_.heard_at[leader], at);
  lanes_.ready_handovers.insert(lanes_.ready_handovers.end(), lane.ready_handovers.begin(),
                                lane.ready_handovers.end());
}

std::shared_ptr<const Response> Reporter::requests() {
  const std::lock_guard lock(mutex_);
  return parts_.reactor.now() < requests_expire_at_ ? requests_ : std::make_shared<Response>();
}

void Reporter::handle(Response response) {
  if (response.should_disconnect_clients && !stopping_.is_cancelled())
    parts_.disconnect_clients(response.leads_marked_partitions);
  if (response.handovers.empty()) return;
  const bool is_new =
      !std::ranges::equal(response.handovers, requests()->handovers, {}, &Handover::id, &Handover::id);
  {
    const std::lock_guard lock(mutex_);
    requests_ = std::make_shared<Response>(std::move(response));
    requests_expire_at_ = parts_.reactor.now() + kRequestTimeout;
  }
  if (is_new) pause_.cancel();
}

Report Reporter::measure() {
  Report report;
  report.node_id = parts_.self.value();
  report.incarnation_id = outlook_.incarnation_id;
  report.reactor_stall_ms = to_ms(stalls_.longest_stall());
  const base::DiskActivity before = std::exchange(disk_, parts_.disk_activity());
  report.disk_wait_ms = to_ms(disk_.oldest_call);
  if (disk_.writes > before.writes)
    report.write_latency_ms = to_ms((disk_.write_time - before.write_time) / (disk_.writes - before.writes));
  report.is_disk_full = parts_.is_disk_full && parts_.is_disk_full();
  report.silent_brokers = std::exchange(outlook_.silent_brokers, {});
  report.busy_topics = std::exchange(busy_topics_, {});
  if (report.busy_topics.size() > kBusyTopicsMax) report.busy_topics.resize(kBusyTopicsMax);
  LaneReport lanes = std::exchange(lanes_, {});
  // A new active controller does not know when the shutdown began.
  report.can_hand_over =
      !shutdown_at_ || parts_.reactor.now() - *shutdown_at_ < kShutdownHandoverTimeout + base::seconds(1);
  report.ready_handovers = std::move(lanes.ready_handovers);
  for (const auto& [leader, at] : lanes.heard_at)
    report.heard_leaders.push_back({.broker_id = leader.value(), .ms = to_ms(parts_.reactor.now() - at)});
  BrokerIds suspects;
  for (const auto& [leader, wait] : lanes.overdue) {
    if (wait >= kReportInterval) suspects.insert(leader);
    if (wait >= kReportedWaitMin)
      report.unreachable_leaders.push_back({.broker_id = leader.value(), .ms = to_ms(wait)});
  }
  if (parts_.prober != nullptr) parts_.prober->probe(std::move(suspects), report);
  return report;
}

void Reporter::publish_contact() {
  if (!parts_.on_contact || stopping_.is_cancelled()) return;
  contact_.set_applied(parts_.applied_offset());
  parts_.on_contact(contact_, stalls_.longest_stall() >= kReportedWaitMin);
}

void Reporter::follow_voters() {
  contact_.set_voters(outlook_.other_voters, outlook_.other_voters_needed, parts_.reactor.now());
  auto former = std::exchange(voters_, {});
  for (const kafka::Endpoint& endpoint : outlook_.other_voters) {
    if (auto known = former.extract(endpoint)) {
      voters_.insert(std::move(known));
      continue;
    }
    const kafka::ConnectionOptions options{.client_id = fmt::format("node-{}-health", parts_.self)};
    auto link = std::make_shared<kafka::Link>(parts_.reactor, parts_.transport, gate_, endpoint, options);
    voters_.emplace(endpoint, std::make_shared<Voter>(std::move(link)));
  }
  for (const auto& [endpoint, voter] : former)
    voter->link->close(base::Error(base::Errc::kCancelled, "the node no longer reports to this voter"));
}

void Reporter::deliver_locally(Report report) {
  if (std::exchange(is_delivering_, true)) return;
  if (parts_.add_marks) parts_.add_marks(report, local_marks_version_);
  parts_.control.post([this, report = std::move(report)] {
    parts_.reactor.post([this, response = parts_.sink.receive(report)]() mutable {
      is_delivering_ = false;
      local_marks_version_ = response.marks_version;
      handle(std::move(response));
    });
  });
}

aio::Task<> Reporter::send(std::shared_ptr<Voter> voter, Report report) {
  voter->next_report_at = base::MonoTime::max();
  const kafka::Endpoint& endpoint = voter->link->endpoint();
  const base::MonoTime deadline = parts_.reactor.now() + kRequestTimeout;
  base::Duration pause{};
  if (const auto connection = co_await voter->link->connection(deadline)) {
    kafka::ApiVersionsRequest request;
    request.client_software_name = "penstock-health";
    request.client_software_version = "1";
    request.health = std::move(report);
    if (parts_.add_marks) parts_.add_marks(request.health, voter->marks_version);
    const base::MonoTime sent_at = parts_.reactor.now();
    auto response = co_await (*connection)->call(std::move(request), deadline);
    if (!response) {
      voter->link->drop(response.error());
    } else if (!response->accepts_health_reports) {
      pause = kIntervalWhenIgnored;
      contact_.on_ignored(endpoint);
    } else {
      contact_.on_response(endpoint, sent_at, kafka::Offset(response->metadata_offset), parts_.reactor.now());
      voter->marks_version = response->marks_version;
      contact_.on_marks(endpoint, response->marks_version);
      handle(std::move(*response));
    }
  } else {
    contact_.on_failure(endpoint, connection.error().is_connection_refused());
  }
  publish_contact();
  voter->next_report_at = parts_.reactor.now() + pause;
}

}  // namespace penstock::health
