// The cluster-wide dynamic config in which the operator records the KafkaRestores that have completed.
//
// Threads: It has a constant.
#pragma once

namespace penstock::kafka {

// Backups include it, unlike the configs that start with "penstock.restore.".
inline constexpr const char* kCompletedRestoresConfig = "penstock.completed.restores";

}  // namespace penstock::kafka
