// Runs a console consumer with the consumer protocol (KIP-848) or in a share group (KIP-932).
//
// Threads: it blocks the calling thread, which becomes the reactor's.
#pragma once

#include "cli/consumer/settings.h"
#include "cli/records/console_consumer.h"
#include "cli/records/record_range.h"

namespace penstock::cli {

// `settings` has the group, the topic and the tool's defaults. `properties` are validated, and override them.
// With a range, the consumer reads that without a group.
// Returns the exit status. ERRORS: those of take_security(), before anything is consumed.
base::Result<int> run_group_protocol_consumer(const Options& options, consumer::Settings settings,
                                              base::Properties properties, std::string_view client_id,
                                              const std::optional<RecordRange>& range = {});

}  // namespace penstock::cli
