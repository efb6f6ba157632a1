// Converts a request's RecordRange to offsets, and starts the consumer there.
//
// Threads: the consumer's thread. It blocks while it looks up offsets and counts the last records.
#pragma once

#include "cli/records/topic_consumer.h"

namespace penstock::cli {

// REQUIRES: the request has a range, and is the consumer's.
// ERRORS: those of TopicConsumer::poll(); kUnavailable; kTimedOut after --timeout-ms without progress;
// kCancelled after an interrupt.
base::Result<> start_at_range(TopicConsumer& consumer, const ConsumeRequest& request);

}  // namespace penstock::cli
