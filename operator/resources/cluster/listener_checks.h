// Checks the addresses of external listeners, which CEL cannot compare within its cost limit.
//
// Threads: These are pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "operator/resources/cluster/security.h"
#include "operator/resources/schema/schema.h"

namespace penstock::resources {

// Finds a reserved label, or a node port, route host or advertised address that is used twice. It covers the
// brokers that the listeners name. The brokers in `node_ids` are covered too, and must have a host.
std::optional<FieldError> find_listener_fault(const std::vector<Listener>& listeners,
                                              const std::set<std::int32_t>& node_ids = {});

// Returns whether the spec must name a host for this broker, and does not.
bool lacks_host(const Listener& listener, std::int32_t node_id);

// Returns whether the specs of two listeners name a common hostname or load balancer address.
bool share_a_host(const Listener& one, const Listener& other);

}  // namespace penstock::resources
