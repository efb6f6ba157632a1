// What the kernel knows of this process. What cannot be read is left out.
//
// Threads: any but a reactor: it may count a hundred thousand descriptors.
// Source: proc(5); the names are those of Prometheus' client libraries.
#pragma once

#include "base/metrics.h"

namespace penstock::metrics {

void write_process(base::Exposition& out);

}  // namespace penstock::metrics
