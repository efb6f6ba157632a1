// One pass over a mirror's source: topics, lag, group offsets, ACLs, the account, and planned cutovers.
//
// Threads: the reactor of the mirrors. Lifetime: the context and the client outlive it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/mirror/acl_sync.h"
#include "broker/mirror/cutover.h"
#include "broker/mirror/disk_check.h"
#include "broker/mirror/group_sync.h"
#include "broker/mirror/lag_tracker.h"
#include "broker/mirror/send_buffer_check.h"
#include "broker/mirror/source_permissions.h"
#include "broker/mirror/topic_sync.h"

namespace penstock::mirror {

class SourceSync {
 public:
  SourceSync(const MirrorContext& context, SourceClient& source)
      : context_(context),
        source_(source),
        topics_(context, source),
        lag_(context),
        groups_(context),
        acls_(context, source),
        permissions_(context.spec, source),
        disk_(context, source),
        send_buffer_(context, source) {}

  // Returns the problems of the whole mirror.
  aio::Task<std::vector<Problem>> run();
  const TopicProblems& topic_problems() const { return topics_.problems(); }
  const LagTracker& lag() const { return lag_; }
  const SendBufferCheck& send_buffer() const { return send_buffer_; }

 private:
  aio::Task<> sync(const SourceCluster& source);
  aio::Task<base::Result<>> sync_groups(const MirrorOffsets& offsets, bool has_cutover, SourceGroups& groups,
                                        Findings& findings);
  aio::Task<> account_for_source(const SourceCluster& source, bool measures_disks, Findings& findings);
  std::optional<Problem> check_identity(const SourceCluster& source) const;
  void report(const std::string& reason, const base::Result<>& outcome);
  aio::Task<> check_cutover(std::size_t rule, const LocalTopics& local, const MirrorOffsets& offsets,
                            const SourceGroups& groups, const Findings& findings,
                            const base::Result<>& synced);

  const MirrorContext& context_;
  SourceClient& source_;
  TopicSync topics_;
  LagTracker lag_;
  GroupSync groups_;
  AclSync acls_;
  SourcePermissions permissions_;
  DiskCheck disk_;
  SendBufferCheck send_buffer_;
  std::map<std::size_t, Cutover> cutovers_;  // The key is the index of the rule.
  MirrorOffsets offsets_;                    // These are from the last pass.
  std::int64_t passes_ = 0;
  base::Result<> acl_outcome_;
  bool has_synced_acls_ = false;
  std::map<std::string, int> failures_;  // These count the passes in a row with each reason.
  std::vector<Problem> problems_;
};

}  // namespace penstock::mirror
