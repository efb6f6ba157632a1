// Commits the offsets of a source's groups here, including rewinds and deletions, but only as far as a
// failover may resume from (safe_offsets.h).
//
// A group that has run here, with members or with commits of its own, is left alone until it is deleted here.
//
// Threads: the reactor of the mirrors. Lifetime: the context outlives it.
// Bounds: It remembers the last commit of each group that the source still has.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/mirror/findings.h"
#include "broker/mirror/safe_offsets.h"
#include "broker/mirror/source_groups.h"
#include "broker/mirror/topic_offsets.h"

namespace penstock::mirror {

class GroupSync {
 public:
  explicit GroupSync(const MirrorContext& context) : context_(context) {}

  // Returns the groups that have offsets here which the mirror has committed.
  std::vector<std::string> copied_groups() const;
  // With `is_forced`, it also commits the start offsets of share groups that have not changed. It adds an
  // obstacle for each deletion that it has yet to confirm. It returns the first error, after it has tried
  // every group. A dry run only writes the findings.
  aio::Task<base::Result<>> sync(SourceGroups& source, const MirrorOffsets& offsets, bool is_forced,
                                 Findings& findings);

 private:
  struct Plan {
    const peers::GroupOffsets* source = nullptr;
    peers::GroupOffsets here{};    // These are its offsets in the topics that are being copied.
    peers::GroupOffsets wanted{};  // These are the source's, up to the copied records.
    peers::GroupOffsets deleted{};
    bool is_read = false;
  };
  struct Commit {
    decltype(peers::GroupOffsets::offsets) offsets;
    base::MonoTime time;
  };

  aio::Task<base::Result<>> find_released_groups(const SourceGroups& source);
  bool release(const std::string& group, std::string_view why) const;
  void forget_commits(const SourceGroups& source);
  aio::Task<base::Result<>> read(Plan& plan, const MirrorOffsets& offsets) const;
  // Returns whether the state has changed, and has to be saved before the plan is applied.
  bool decide(Plan& plan, SourceGroups& source, const MirrorOffsets& ends);
  void find_safe_offsets(const SourceGroups& source, const MirrorOffsets& offsets, Findings& findings);
  void limit_to_safe_offsets(Plan& plan, SourceGroups& source, const MirrorOffsets& offsets) const;
  aio::Task<base::Result<>> apply(const Plan& plan, bool is_forced);
  void account_for(const Plan& plan, Findings& findings) const;

  const MirrorContext& context_;
  SafeOffsets safe_;
  std::set<std::string> ready_for_cutover_;  // The groups of these topics need no other topic's records.
  std::map<std::string, Commit> commits_;
  std::map<std::string, int>
      deletions_;                       // These count the passes in a row in which the source lacks offsets.
  std::set<std::string> local_groups_;  // These groups of the source also exist here.
  std::set<std::string> active_;        // These have members here.
  bool has_unsaved_hashes_ = true;  // The previous coordinator of this broker may have failed to save some.
};

}  // namespace penstock::mirror
