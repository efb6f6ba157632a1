// Reads the committed offsets of a source's groups, and the start offsets of its share groups.
//
// It asks the broker that lists a group, because FindCoordinator could make the source create a topic. Only a
// group that is no longer listed is looked up, and that topic then exists.
//
// Threads: the reactor of the mirrors.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/mirror/source_client.h"
#include "broker/peers/group_commits.h"
#include "kafka/mirror/spec.h"

namespace penstock::mirror {

struct SourceGroups {
  std::vector<peers::GroupOffsets> groups;  // These are sorted by name.
  std::vector<std::string> listed;          // These also include the groups that are not selected.
  std::set<std::string> unstable;  // Some offsets of these are absent, because a transaction is open.
  base::Result<> outcome;          // After an error, some groups are absent.
  // A planned cutover of each of these topics has to wait for the value.
  std::map<std::string, std::string> obstacles;
};

// With `requires_stable`, it leaves out the offsets in open transactions, and reports them as obstacles.
// A group in `copied` that the source no longer has is in the result, without offsets.
aio::Task<SourceGroups> read_source_groups(aio::Reactor& reactor, SourceClient& client,
                                           const SourceCluster& source, const Selection& selection,
                                           std::vector<std::string> copied, bool requires_stable);

}  // namespace penstock::mirror
