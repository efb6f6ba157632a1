// Tells a backup how far each mirrored topic was copied. The cut of a standby is not consistent by itself,
// because a mirror copies each partition at its own pace.
//
// Threads: one reactor. The arguments outlive the call.
#pragma once

#include <vector>

#include "broker/backup/cut.h"
#include "kafka/backup/history.h"
#include "kafka/mirror/state.h"

namespace penstock::backup {

// Call it before the cut, so that the cut has everything that the state says was copied. The result has no
// mirrors if the state cannot be read, because a backup must not depend on it.
aio::Task<mirror::MirrorStates> read_mirror_states(ClusterClient& cluster);

std::vector<MirroredTopic> mirrored_topics_of(const Cut& cut, const mirror::MirrorStates& states);

}  // namespace penstock::backup
