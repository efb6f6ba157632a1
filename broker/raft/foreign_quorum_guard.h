// Recognizes requests that reach a sole voter from another quorum with the same cluster ID. The sender is a
// misconfigured neighbor, or belongs to the quorum that this node founded before it lost its volume. A
// request cannot tell the two apart. See docs/adr/0007-first-start.md.
//
// Threads: one reactor. Lifetime: the log outlives it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>

#include "broker/raft/raft_log.h"
#include "broker/raft/types.h"

namespace penstock::raft {

// These replicas are known to belong to another quorum. A zero directory ID means that only the node ID is
// known.
using ForeignReplicas = std::set<ReplicaKey>;

class ForeignQuorumGuard {
 public:
  static constexpr std::size_t kReplicasMax = 256;

  enum class Verdict : std::uint8_t {
    kAccept,
    kMisaddressed,  // The sender may also be a removed voter of this quorum.
    kForeign,       // The sender certainly belongs to another quorum.
  };
  struct Finding {
    Verdict verdict = Verdict::kAccept;
    ReplicaKey sender{};
  };

  // `is_founder` says that this replica was formatted as the only initial voter.
  ForeignQuorumGuard(ReplicaKey self, bool is_founder, const RaftLog& log, ForeignReplicas known)
      : self_(self), is_founder_(is_founder), log_(log), known_(std::move(known)) {}

  // Classifies a message that arrives while this node is in `epoch`.
  Finding check(const Message& message, LeaderEpoch epoch) const;
  // Updates known() with the result of check(). Returns whether it has changed.
  bool learn(const Message& message, const Finding& finding);
  const ForeignReplicas& known() const { return known_; }

 private:
  bool is_sole_voter() const;
  bool is_known(const ReplicaKey& sender) const;
  Verdict check_address(const ReplicaKey& to, bool has_higher_epoch) const;
  Verdict check_end(const EndEpochAsk& request, LeaderEpoch epoch) const;
  Verdict check_fetch(const FetchAsk& request, LeaderEpoch epoch) const;

  const ReplicaKey self_;
  const bool is_founder_;
  const RaftLog& log_;
  ForeignReplicas known_;  // Holds at most kReplicasMax.
};

}  // namespace penstock::raft
