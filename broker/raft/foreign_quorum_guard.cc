#include "broker/raft/foreign_quorum_guard.h"

#include <algorithm>

namespace penstock::raft {

using Verdict = ForeignQuorumGuard::Verdict;

bool ForeignQuorumGuard::is_sole_voter() const {
  if (log_.voters().size() != 1) return false;
  const ReplicaKey& voter = log_.voters().front().key;
  return voter.id == self_.id && (voter.directory.is_zero() || voter.directory == self_.directory);
}

bool ForeignQuorumGuard::is_known(const ReplicaKey& sender) const {
  return !sender.directory.is_zero() && known_.contains(sender);
}

Verdict ForeignQuorumGuard::check_address(const ReplicaKey& to, bool has_higher_epoch) const {
  // Only this quorum knows the directory ID. It may have grown, if this log is a restored backup.
  if (!is_sole_voter() || to == self_) return Verdict::kAccept;
  if (to.id != self_.id) return Verdict::kMisaddressed;
  // A founder has had no earlier disk, and its quorum has always used directory IDs.
  if (is_founder_) return to.directory.is_zero() ? Verdict::kMisaddressed : Verdict::kForeign;
  // A removed voter may remember an earlier disk or a static quorum. It needs a response to find the leader.
  return has_higher_epoch ? Verdict::kMisaddressed : Verdict::kAccept;
}

Verdict ForeignQuorumGuard::check_end(const EndEpochAsk& request, LeaderEpoch epoch) const {
  const auto named = std::ranges::find(request.preferred, self_.id, &ReplicaKey::id);
  return check_address(named == request.preferred.end() ? ReplicaKey{} : *named, request.epoch > epoch);
}

Verdict ForeignQuorumGuard::check_fetch(const FetchAsk& request, LeaderEpoch epoch) const {
  // A replica with an empty log belongs to no quorum yet.
  if (request.offset == Offset(0)) return Verdict::kAccept;
  if (is_known(request.from)) return Verdict::kForeign;
  if (!is_founder_ || !is_sole_voter()) return Verdict::kAccept;
  // No replica can be ahead of a quorum's first leader. In a later epoch, this log may be a restored backup
  // or may have lost its unflushed end, so the sender must already be suspect.
  const bool is_suspect = epoch == LeaderEpoch(1) || known_.contains({.id = request.from.id});
  if (!is_suspect) return Verdict::kAccept;
  const OffsetAndEpoch common = log_.end_of(request.last_fetched_epoch);
  const bool is_ahead = request.offset > log_.start_offset() &&
                        common < OffsetAndEpoch{request.offset, request.last_fetched_epoch};
  return is_ahead ? Verdict::kForeign : Verdict::kAccept;
}

ForeignQuorumGuard::Finding ForeignQuorumGuard::check(const Message& message, LeaderEpoch epoch) const {
  if (const auto* vote = std::get_if<VoteAsk>(&message)) {
    if (is_known(vote->from)) return {Verdict::kForeign, vote->from};
    return {check_address(vote->to, vote->epoch > epoch), vote->from};
  }
  if (const auto* begin = std::get_if<BeginEpochAsk>(&message))
    return {check_address(begin->to, begin->epoch > epoch), {.id = begin->leader}};
  if (const auto* end = std::get_if<EndEpochAsk>(&message))
    return {check_end(*end, epoch), {.id = end->leader}};
  // A fetch without a replica ID comes from a tool.
  if (const auto* fetch = std::get_if<FetchAsk>(&message); fetch && fetch->from.id >= NodeId(0))
    return {check_fetch(*fetch, epoch), fetch->from};
  return {};
}

bool ForeignQuorumGuard::learn(const Message& message, const Finding& finding) {
  if (finding.verdict == Verdict::kForeign)
    return known_.size() < kReplicasMax && known_.insert(finding.sender).second;
  const auto* fetch = std::get_if<FetchAsk>(&message);
  if (fetch == nullptr || fetch->offset != Offset(0)) return false;
  // The node joins this quorum with an empty log.
  return known_.erase(fetch->from) + known_.erase({.id = fetch->from.id}) > 0;
}

}  // namespace penstock::raft
