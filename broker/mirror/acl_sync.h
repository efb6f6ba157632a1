// Copies a source's ACLs for topics, groups and transactional IDs, and its revocations. Permissions on the
// cluster stay behind, except IdempotentWrite. It deletes only the bindings that the mirror has created.
//
// For a cutover, users revoke permissions in the source, and that must not lock out the applications that
// have moved. Once a topic is promoted or about to be, only grants follow for it, and for groups and
// transactional IDs.
//
// Threads: It has pure functions, and calls on the reactor of the mirrors.
#pragma once

#include <set>
#include <vector>

#include "broker/mirror/findings.h"
#include "broker/mirror/mirror_context.h"
#include "broker/mirror/source_client.h"

namespace penstock::mirror {

using AclSet = std::set<MirrorAcl>;

struct AclChange {
  bool is_creation = false;
  std::vector<MirrorAcl> acls{};
};

// Returns the changes in an order in which no principal has a permission that it has neither before nor
// after.
std::vector<AclChange> plan_acl_changes(const AclSet& source, const AclSet& local, const AclSet& owned);

// Returns the ACLs that concern the selected topics, with every denial that limits one of their grants. An
// ACL that was copied stays for as long as the source has it, also if its topic is no longer selected.
AclSet select_acls(const AclSet& source, const AclSet& owned, const Spec& spec,
                   const std::set<std::string>& topics);

struct PromotedTopics {
  std::set<std::string> requested{};  // These include the promoted ones.
  std::set<std::string> promoted{};
};
struct WithheldAcls {
  std::int64_t restrictions = 0;
  std::int64_t grants = 0;  // These include the removals of denials.
};
// Removes each change that would lock out an application that moves here, or could allow more than either
// cluster does. The ACLs of promoted topics, and then also those of all groups, no longer change.
WithheldAcls withhold_acl_changes(std::vector<AclChange>& changes, const AclSet& owned,
                                  const PromotedTopics& topics);

class AclSync {
 public:
  AclSync(const MirrorContext& context, SourceClient& source) : context_(context), source_(source) {}

  // A listing that fails changes nothing, and neither does a dry run.
  aio::Task<base::Result<>> sync(const SourceCluster& source);
  // Describes the last sync.
  void account_for(Findings& findings) const;

 private:
  const MirrorContext& context_;
  SourceClient& source_;
  std::int64_t selected_ = 0;
  std::int64_t unselected_ = 0;
  WithheldAcls withheld_;
};

}  // namespace penstock::mirror
