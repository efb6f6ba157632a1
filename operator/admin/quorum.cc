#include "operator/admin/quorum.h"

#include <algorithm>
#include <tuple>

namespace penstock::reconcile {
namespace {

const QuorumReplica* find(const std::vector<QuorumReplica>& replicas, std::int32_t id) {
  const auto found = std::find_if(replicas.begin(), replicas.end(),
                                  [id](const QuorumReplica& replica) { return replica.id == id; });
  return found == replicas.end() ? nullptr : &*found;
}

std::string name_of(std::int32_t id) { return "node " + std::to_string(id); }

std::string why_not_ready(const QuorumState& quorum, const std::set<std::int32_t>& staying) {
  if (quorum.leader < 0) return "the metadata quorum has no leader";
  for (const std::int32_t id : staying) {
    const QuorumReplica* voter = find(quorum.voters, id);
    if (voter == nullptr) return name_of(id) + " has not joined the metadata quorum as a voter yet";
    if (voter->end_offset < quorum.high_watermark)
      return name_of(id) + " has not caught up with the metadata log yet";
  }
  return {};
}

// The next of `leaving` to go: who does not take part first, since a quorum that still counts it is one death
// away from deciding nothing; the leader last.
const QuorumReplica* find_next(const QuorumState& quorum, const std::set<std::int32_t>& leaving,
                               const std::set<std::int32_t>& running) {
  const auto rank = [&](const QuorumReplica& one) {
    const bool takes_part = running.contains(one.id) && one.end_offset >= quorum.high_watermark;
    return std::tuple(!takes_part, one.id != quorum.leader, one.id);
  };
  const QuorumReplica* next = nullptr;
  for (const QuorumReplica& voter : quorum.voters) {
    if (!leaving.contains(voter.id)) continue;
    if (next == nullptr || rank(*next) < rank(voter)) next = &voter;
  }
  return next;
}

std::size_t caught_up_without(const QuorumState& quorum, std::int32_t id) {
  return static_cast<std::size_t>(std::ranges::count_if(quorum.voters, [&](const QuorumReplica& voter) {
    return voter.id != id && voter.end_offset >= quorum.high_watermark;
  }));
}

// The change itself is committed by a majority of those that remain.
bool has_majority_without(const QuorumState& quorum, const QuorumReplica& leaver) {
  return caught_up_without(quorum, leaver.id) * 2 > quorum.voters.size() - 1;
}

}  // namespace

bool are_voters(const QuorumState& quorum, const std::set<std::int32_t>& nodes) {
  // Who has lost its disk is there twice: what was on it votes, and what runs does not.
  return std::all_of(nodes.begin(), nodes.end(), [&](std::int32_t id) {
    const QuorumReplica* voter = find(quorum.voters, id);
    const QuorumReplica* observer = find(quorum.observers, id);
    return voter != nullptr && (observer == nullptr || observer->directory == voter->directory);
  });
}

std::string why_needed(const QuorumState& quorum, std::int32_t id) {
  if (find(quorum.voters, id) == nullptr) return {};
  if (quorum.leader < 0) return "the metadata quorum has no leader";
  const std::size_t voters = quorum.voters.size();
  // One or two have no majority without one: then the other must be there.
  const std::size_t needed = std::min(voters / 2 + 1, voters - 1);
  const std::size_t caught_up = caught_up_without(quorum, id);
  if (caught_up >= needed) return {};
  return "only " + std::to_string(caught_up) +
         " of the other voters are caught up, but the metadata quorum needs " + std::to_string(needed);
}

VoterStep next_voter_step(const QuorumState& quorum, const std::set<std::int32_t>& staying,
                          const std::set<std::int32_t>& leaving, const std::set<std::int32_t>& running) {
  if (std::string reason = why_not_ready(quorum, staying); !reason.empty()) return {{}, std::move(reason)};
  if (const QuorumReplica* next = find_next(quorum, leaving, running)) {
    if (has_majority_without(quorum, *next)) return {*next, {}};
    return {{},
            "removing " + name_of(next->id) +
                " would leave the metadata quorum without a majority of caught-up voters"};
  }
  const QuorumReplica* leader = find(quorum.voters, quorum.leader);
  if (leader == nullptr) return {{}, "the metadata quorum is electing a new leader"};
  for (const std::int32_t id : leaving) {
    const QuorumReplica* replica = find(quorum.observers, id);
    if (!running.contains(id) || (replica != nullptr && replica->end_offset >= leader->end_offset)) continue;
    return {{}, name_of(id) + " has not yet replicated its removal from the metadata quorum"};
  }
  return {};
}

}  // namespace penstock::reconcile
