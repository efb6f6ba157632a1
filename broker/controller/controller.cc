#include "broker/controller/controller.h"

#include <algorithm>

#include <fmt/format.h>

#include "broker/metadata/features.h"
#include "broker/metadata/min_isr.h"

namespace penstock::metadata {

namespace {

// A restored broker has usually rejoined its ISRs after this time, and can lead again.
constexpr base::Duration kRejoinTime = base::seconds(5);

}  // namespace

Controller::Controller(ControllerOptions options, base::Random& random)
    : options_(std::move(options)),
      default_configs_(options_.self, {}, {&topic_defaults_}),
      random_(random),
      heartbeats_(options_.session_timeout),
      fast_fence_(options_.session_timeout),
      demotions_(options_.self) {}

void Controller::activate(const ImageBuilder& committed, base::MonoTime now) {
  builder_.emplace(committed);
  heartbeats_.reset(committed.image(), now);
  stop_reservation_.clear();
  resting_.clear();
  is_relieving_ = true;
  handovers_.activate(committed.image().last_epoch());
  fast_fence_.forget_decisions();
  demotions_.activate(committed.image(), now);
  recovery_.activate(view());
  leaving_.clear();
  half_moved_.reset();
  is_electing_ = true;  // The last leader may not have got round to all.
  next_balance_ = base::MonoTime::max();
  if (options_.leader_balance_interval) next_balance_ = now + *options_.leader_balance_interval;
  next_unclean_election_ = now + options_.unclean_election_interval;
}

void Controller::deactivate() {
  builder_.reset();
  recovery_ = {};
}

base::Result<> Controller::replay(const Record& record) {
  TRY(builder_->replay(record));
  recovery_.notice(view(), record);
  return {};
}

Decision<kafka::AlterPartitionResponse> Controller::decide(const kafka::AlterPartitionRequest& request,
                                                           const At& /*at*/) {
  recovery_.record(view(), request);
  return metadata::decide(view(), request);
}

bool Controller::notice(const health::Report& report, base::MonoTime now) {
  const bool is_own = report.node_id == options_.self.value();
  if (!handovers_.is_empty() && (is_own || !report.ready_handovers.empty())) is_relieving_ = true;
  handovers_.record(report, now);
  if (is_own) handovers_.expire(demotions_.demoted(), now);
  return demotions_.notice(report);
}

ImageUpdate Controller::publish(kafka::Offset offset, kafka::LeaderEpoch epoch) {
  builder_->set_position(offset, epoch);
  return builder_->publish();
}

Records Controller::activation_records(const Records& bootstrap) const {
  Records records;
  if (builder_->is_in_transaction()) {
    kafka::AbortTransactionRecord abort;
    abort.reason = "controller failover";
    records.emplace_back(std::move(abort));
  }
  if (image().feature_level(kMetadataVersion) == 0) {
    kafka::BeginTransactionRecord begin;
    begin.name = "Bootstrap records";
    records.emplace_back(std::move(begin));
    records.insert(records.end(), bootstrap.begin(), bootstrap.end());
    ImageBuilder begun;
    for (const Record& record : bootstrap) {
      if (const auto replayed = begun.replay(record); !replayed) break;
    }
    // With the ELR on, min.insync.replicas must be the same for all brokers: it comes from the cluster.
    if (begun.image().feature_level(kElrVersion) > 0) {
      records.push_back(cluster_min_isr_record(configs().topic_value(begun.image(), "", kMinIsr).text));
    }
    records.emplace_back(kafka::EndTransactionRecord{});
  }
  return records;
}

base::MonoTime Controller::next_deadline() const {
  if (is_electing_ || is_relieving_ || !leaving_.empty()) return {};
  return std::min({heartbeats_.next_deadline(), fast_fence_.next_deadline(), resting_.next_deadline(),
                   recovery_.next_deadline(), next_balance_, next_unclean_election_});
}

DueWork Controller::due_work(const At& at) {
  const base::MonoTime now = at.now;
  if (DueWork work = fence_proved(now); !work.records.empty()) return work;
  if (DueWork work = fence_silent_broker(now); !work.records.empty()) return work;
  if (DueWork work = demotions_.plan(view(), heartbeats_, at); !work.records.empty()) return work;
  if (demotions_.take_restored()) balance_soon(now + kRejoinTime);
  if (DueWork work = go_on_leaving(at); !work.records.empty()) return work;
  if (DueWork work = elect_leaderless(); !work.records.empty()) return work;
  if (DueWork work = recovery_.plan(view(), heartbeats_, now); !work.records.empty()) return work;
  if (DueWork work = relieve_resting(now); !work.records.empty()) return work;
  // A full round may have left some: then the next one follows at once.
  if (now >= next_balance_) {
    const std::uint64_t deferrals = handovers_.deferrals();
    Records records = balance_leaders(view(), heartbeats_, now);
    if (records.size() < kElectionsPerRound)
      next_balance_ = std::min(now + *options_.leader_balance_interval, heartbeats_.next_found(now));
    if (handovers_.deferrals() > deferrals) balance_soon(now + health::kReportInterval);
    if (!records.empty()) {
      const auto moved = records.size();
      return {.records = std::move(records),
              .reason = fmt::format("Running preferred leader election for {} partitions", moved),
              .is_routine = true};
    }
  }
  if (now >= next_unclean_election_) {
    Records records = elect_uncleanly(view());
    if (records.size() < kElectionsPerRound)
      next_unclean_election_ = now + options_.unclean_election_interval;
    if (!records.empty()) {
      const auto elected = records.size();
      return {std::move(records),
              fmt::format(
                  "Running unclean leader election for {} offline partitions; committed records may be lost",
                  elected)};
    }
  }
  return {};
}

}  // namespace penstock::metadata
