// The faults that mean the same for every provider.
//
// Threads: pure functions.
#pragma once

#include "base/objects/object_store.h"

namespace penstock::objects::http {

// Returns the fault of a response without a known error code. It is never kNotFound.
Fault fault_of_status(int status);

// Returns the fault for an error of a transport, a stream or the HTTP parser.
std::unexpected<StoreError> network_failure(const base::Error& error);

// Returns the fault for an error of base/identity.
std::unexpected<StoreError> identity_failure(const base::Error& error);

}  // namespace penstock::objects::http
