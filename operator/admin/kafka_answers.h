// What Kafka's answers mean to the operator.
//
// Threads: pure functions.
#pragma once

#include <vector>

#include "kafka/client/cluster.h"
#include "operator/admin/topic_admin.h"

namespace penstock::reconcile {

// A condition's message starts with the name of the error code, so that a search for it finds the resource.
inline base::Result<> check_answer(std::int16_t code, const std::optional<std::string>& message) {
  if (code == 0) return {};
  return base::fail(
      kafka::response_error(code, message).context(kafka::error_name(static_cast<kafka::ErrorCode>(code))));
}

// Returns the partitions by index, without their reassignments.
std::vector<PartitionState> layout_of(view::Topic topic);

}  // namespace penstock::reconcile
