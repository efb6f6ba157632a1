// Keeps the promotions of a deleted mirror. If it is recreated with its planned cutover, as by a GitOps tool,
// it must not copy a topic again that was promoted and then deleted.
//
// Threads: It has pure functions. Bounds: The kMirrorsMax deleted mirrors that were created last are kept.
#pragma once

#include <string>

#include "kafka/mirror/spec.h"
#include "kafka/mirror/state.h"

namespace penstock::mirror {

void remember_promotions(MirrorStates& states, const std::string& name, const MirrorState& deleted);

// Gives `state` the promotions that its spec still requests, if the deleted mirror had the same source.
void recall_promotions(const MirrorStates& states, const std::string& name, const Spec& spec,
                       const std::string& source_cluster_id, MirrorState& state);

}  // namespace penstock::mirror
