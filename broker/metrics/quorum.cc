#include "broker/metrics/quorum.h"

#include <cmath>

namespace penstock::metrics {

namespace {

using base::Family;

const Family state(Family::kGauge, "kafka_server_raftmetrics_current_state", "current_state",
                   "Always 1. The label gives this node's state in the metadata quorum.");
const Family leader(Family::kGauge, "kafka_server_raftmetrics_current_leader", "",
                    "Node ID of the metadata quorum's leader, or -1 if it is unknown.");
const Family vote(Family::kGauge, "kafka_server_raftmetrics_current_vote", "",
                  "ID of the node that this node voted for in the current epoch, or -1 if it has not voted.");
const Family epoch(Family::kGauge, "kafka_server_raftmetrics_current_epoch", "",
                   "Current epoch of the metadata quorum.");
const Family high_watermark(Family::kGauge, "kafka_server_raftmetrics_high_watermark", "",
                            "High watermark of the metadata log.");
const Family end_offset(Family::kGauge, "kafka_server_raftmetrics_log_end_offset", "",
                        "Log end offset of this node's metadata log.");
const Family append_rate(
    Family::kGauge, "kafka_server_raftmetrics_append_records_rate", "",
    "Recent rate of metadata records per second that this node appended as the quorum leader.");
const Family fetch_rate(
    Family::kGauge, "kafka_server_raftmetrics_fetch_records_rate", "",
    "Recent rate of metadata records per second that this node fetched from the quorum leader.");
const Family commit_latency(Family::kGauge, "kafka_server_raftmetrics_commit_latency_avg", "",
                            "Recent average time in milliseconds from a metadata append to its commit. NaN "
                            "if nothing was committed.");

std::string_view state_of(const raft::RaftNode& raft) {
  if (!raft.is_self_voter() && !raft.is_leader()) return "observer";
  switch (raft.role()) {
    case raft::Role::kUnattached:
      return "unattached";
    case raft::Role::kProspective:
      return "prospective";
    case raft::Role::kCandidate:
      return "candidate";
    case raft::Role::kFollower:
      return "follower";
    case raft::Role::kLeader:
      return "leader";
    case raft::Role::kResigned:
      break;
  }
  return "resigned";
}

}  // namespace

void write_quorum(base::Exposition& out, const raft::RaftNode& raft, Window<raft::RaftTally>& window,
                  base::MonoTime now) {
  out.add(state, 1, {state_of(raft)});
  out.add(leader, raft.leader().value());
  out.add(vote, raft.vote().value());
  out.add(epoch, raft.epoch().value());
  out.add_count(high_watermark, raft.high_watermark().value());
  out.add_count(end_offset, raft.end_offset().value());

  const raft::RaftTally& tally = raft.tally();
  const auto& [since, before] = window.begin_for(now, tally);
  const double seconds = std::chrono::duration<double>(now - since).count();
  out.add(append_rate, static_cast<double>(tally.appended_records - before.appended_records) / seconds);
  out.add(fetch_rate, static_cast<double>(tally.fetched_records - before.fetched_records) / seconds);
  const auto commits = static_cast<double>(tally.commits - before.commits);
  const std::chrono::duration<double, std::milli> time = tally.commit_time - before.commit_time;
  out.add(commit_latency, commits > 0 ? time.count() / commits : std::nan(""));
}

}  // namespace penstock::metrics
