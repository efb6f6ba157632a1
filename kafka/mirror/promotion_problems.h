// Finds the topics whose state contradicts the promotion rules, as after a revert or a rebuild from Git.
//
// Threads: It has pure functions.
#pragma once

#include <optional>
#include <string_view>

#include "kafka/mirror/spec.h"
#include "kafka/mirror/state.h"

namespace penstock::mirror {

// Returns a problem if the spec expects this promoted topic to follow its source. The mirror never takes it
// back by itself, because applications may depend on writing to it.
std::optional<Problem> check_promoted_topic(const Spec& spec, std::string_view topic);

// Returns a problem if a failover rule keeps the mirror from copying this topic of the source, which has no
// copy.
std::optional<Problem> check_uncopied_topic(const Spec& spec, std::string_view topic);

}  // namespace penstock::mirror
