// A transport whose streams count their bytes.
//
// Threads: those of the transport beneath. Lifetime: it and the counters outlive the streams.
#pragma once

#include <memory>

#include "base/aio/transport.h"
#include "base/metrics.h"

namespace penstock::aio {

std::unique_ptr<Transport> count_bytes(Transport& beneath, base::Counter& read, base::Counter& written);

// Returns the stream whose bytes `stream` counts, or `stream` itself if it did not come from count_bytes().
const Stream& uncounted(const Stream& stream);

}  // namespace penstock::aio
