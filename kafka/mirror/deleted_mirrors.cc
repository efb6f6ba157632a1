#include "kafka/mirror/deleted_mirrors.h"

#include <algorithm>
#include <utility>

namespace penstock::mirror {

void remember_promotions(MirrorStates& states, const std::string& name, const MirrorState& deleted) {
  MirrorState kept{.source_cluster_id = deleted.source_cluster_id, .created_ms = deleted.created_ms};
  for (const auto& [topic, state] : deleted.topics) {
    if (state.promotion) kept.topics[topic] = {.phase = std::string(kPromoted), .promotion = state.promotion};
  }
  if (kept.topics.empty() || name.starts_with(kDryRunPrefix)) return;
  states.deleted.erase(name);
  if (states.deleted.size() >= kMirrorsMax)
    states.deleted.erase(std::ranges::min_element(states.deleted, {},
                                                  [](const auto& entry) { return entry.second.created_ms; }));
  states.deleted[name] = std::move(kept);
}

void recall_promotions(const MirrorStates& states, const std::string& name, const Spec& spec,
                       const std::string& source_cluster_id, MirrorState& state) {
  const auto deleted = states.deleted.find(name);
  if (deleted == states.deleted.end() || deleted->second.source_cluster_id != source_cluster_id) return;
  for (const auto& [topic, promoted] : deleted->second.topics) {
    if (spec.promotes(topic, kPlanned)) state.topics[topic] = promoted;
  }
}

}  // namespace penstock::mirror
