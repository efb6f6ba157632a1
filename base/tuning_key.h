// Marks those of Penstock's own broker configs that users may set in a KafkaCluster's spec.config. The
// operator owns all others. After you add one, run `scripts/checks/manifests.py --update`.
#pragma once

#include "base/config.h"

namespace penstock::base {

template <typename T>
using TuningKey = Key<T>;

}  // namespace penstock::base
