// The dry runs of `penstock mirror`. They print the account, and fail if it has a gap.
//
// Threads: the client's reactor.
#pragma once

#include <string>

#include "cli/mirror/mirror_options.h"
#include "cli/mirror/mirror_status.h"

namespace penstock::cli {

// Has the brokers check the source for a mirror with this name and spec. It stores the definition under a
// temporary name for that time.
aio::Task<base::Result<Answer>> dry_run_mirror(Asked asked, std::string name, mirror::Spec spec,
                                               MirrorSource source);

// Uses the mirror's current status. `accepted` are the items that the promotion would accept.
Answer dry_run_promotion(const MirrorStatus& status, const mirror::PromotionRule& rule,
                         const std::vector<std::string>& accepted);

}  // namespace penstock::cli
