// Judges the pods of a KafkaConnect.
//
// Threads: It has pure functions.
#pragma once

#include <string>
#include <vector>

#include "operator/controller/report.h"

namespace penstock::reconcile {

// Returns whether the pod was created from an earlier template of the StatefulSet.
bool is_outdated_worker(const Json& set, const Json& pod);

Verdict judge_workers(const Json& set, const std::vector<const Json*>& pods);

}  // namespace penstock::reconcile
