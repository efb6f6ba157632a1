// Describes the progress of a copy in the same fields and words for a KafkaCluster and a KafkaTopic.
//
// Threads: It has only pure functions.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "operator/rebalance/progress.h"

namespace penstock::reconcile {

// Returns text such as "1.0 GiB of 4.0 GiB, 50.0 MiB/s, 1m2s left", or an empty string if the sizes are
// unknown or there is nothing to copy.
std::string copy_summary(const BalanceProgress& progress);

// Adds the figures that are known to status.balancing or status.reassignment.
void add_copy_figures(const BalanceProgress& progress, nlohmann::json& fields);

// Returns the message of the event ReassignmentCancelled. REQUIRES: a move was cancelled.
std::string cancellation_text(const BalanceProgress& progress);

}  // namespace penstock::reconcile
