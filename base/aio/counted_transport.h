// A transport whose streams count their bytes.
//
// Threads: those of the transport beneath. Lifetime: it and the counters outlive the streams.
#pragma once

#include <memory>

#include "base/aio/transport.h"
#include "base/metrics.h"

namespace penstock::aio {

std::unique_ptr<Transport> count_bytes(Transport& beneath, base::Counter& read, base::Counter& written);

}  // namespace penstock::aio
