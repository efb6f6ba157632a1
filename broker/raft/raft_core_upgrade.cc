// The upgrade of a static quorum to kraft.version 1 (KIP-853).
//
// The first VotersRecord needs the directory ID of every voter, which controller.quorum.voters does not have.
// So each follower reports itself to each new leader with UpdateRaftVoter, and the leader keeps the reports
// in memory.
#include <utility>

#include <fmt/format.h>

#include "broker/raft/raft_core.h"
#include "broker/raft/voters.h"

namespace penstock::raft {

void RaftCore::report_to_leader(base::MonoTime now) {
  if (has_reported_ || !is_self_voter()) return;
  mend_at_ = now + options_.fetch_wait;
  effects_.emplace_back(
      Send{.to = {.id = election_.leader},
           .message = UpdateVoterAsk{
               .id = ++change_id_, .from = options_.self, .epoch = election_.epoch, .voter = as_voter()}});
}

void RaftCore::take_report(const UpdateVoterAsk& ask) {
  const auto peer = peers_.find(ReplicaKey{.id = ask.voter.key.id});
  Refusal refusal = Refusal::kNone;
  if (ask.voter.kraft_version_min > 0) {
    refusal = Refusal::kInvalid;
  } else if (peer == peers_.end() || !is_voter(peer->first)) {
    refusal = Refusal::kVoterNotFound;
  } else {
    peer->second.reported = ask.voter;
  }
  answer_change(ask.id, ask.from, {.refusal = refusal});
}

base::Result<VoterSet> RaftCore::voters_for_upgrade() const {
  if (!is_active_ || log_.kraft_version() != 0)
    return base::fail(base::Errc::kConflict, "This node is not the active leader of a static quorum.");
  VoterSet upgraded;
  for (const Voter& voter : voters()) {
    if (voter.key.id == options_.self.id) {
      upgraded.push_back(as_voter());
      continue;
    }
    const Peer& peer = peers_.at(voter.key);
    // A report from before the voter's disk was replaced would record a directory that no longer exists.
    if (!peer.reported || (peer.directory && *peer.directory != peer.reported->key.directory)) {
      return base::fail(base::Errc::kUnavailable,
                        fmt::format("Voter {} has not reported its directory ID to the leader. Check that "
                                    "every controller is running, then try again.",
                                    voter.key.id));
    }
    if (peer.reported->kraft_version_max < kKraftVersion) {
      return base::fail(base::Errc::kUnsupported, fmt::format("Voter {} does not support kraft.version {}.",
                                                              voter.key.id, kKraftVersion));
    }
    upgraded.push_back(*peer.reported);
  }
  return upgraded;
}

void RaftCore::identify_static_peers() {
  for (const Voter& voter : voters()) {
    auto peer = peers_.extract(ReplicaKey{.id = voter.key.id});
    if (peer.empty()) continue;
    // A replica without a directory ID that is not this voter is an observer, and keeps its key.
    if (std::exchange(peer.mapped().reported, std::nullopt)) peer.key() = voter.key;
    peers_.insert(std::move(peer));
  }
}

}  // namespace penstock::raft
