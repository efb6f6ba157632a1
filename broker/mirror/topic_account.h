// Accounts for a mirror's topics: their records, configs, replicas and tiered storage.
//
// Threads: the reactor of the mirrors. The arguments outlive the calls.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "broker/mirror/findings.h"
#include "broker/mirror/topic_sync.h"

namespace penstock::mirror {

// Returns the replica count of each topic that is yet to be copied for the first time, and is not tiered
// here.
std::map<std::string, std::int64_t> account_for_topics(const MirrorContext& context,
                                                       const SourceCluster& source, const TopicSync& sync,
                                                       Findings& findings);

// Adds what the failovers have left behind. It needs no source.
void account_for_failovers(MirrorState& state);

}  // namespace penstock::mirror
