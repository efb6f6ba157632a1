// Runs a restore while a RestoreHold keeps its backup from being deleted.
//
// Threads: one reactor. The arguments outlive the call.
#pragma once

#include <functional>
#include <string_view>

#include "broker/backup/job_context.h"
#include "kafka/backup/restore_hold.h"

namespace penstock::backup {

// This starts the last sentence of a manifest's warning, if the restore of a topic had not completed.
inline constexpr std::string_view kPartialTopicsWarning = "The backup has only a part of";

using RestoreSteps = std::function<aio::Task<base::Result<>>(const Contents&)>;

// Acquires the hold, reads the backup's contents, and renews the hold until `steps` return. The caller
// releases it. A dry run has no hold.
aio::Task<base::Result<>> with_held_backup(JobContext& job, RestoreHold* hold, const Manifest& manifest,
                                           RestoreSteps steps);

// Returns whether a later attempt cannot succeed after this error, so that the hold is of no further use.
bool is_final(const base::Error& error);

}  // namespace penstock::backup
