// Sizes the broker's caches for the memory that its container may use.
//
// Threads: This is a pure function.
#pragma once

#include <cstddef>

#include "base/config.h"

namespace penstock::server {

// Sets each cache that `properties` leaves unset to its share of the memory, if that is less than its
// default.
void fit_caches_to_memory(std::size_t memory_bytes, base::Properties& properties);

}  // namespace penstock::server
