// A recreated KafkaBackup or KafkaRestore adopts the result of its predecessor, because tools that apply Git
// recreate resources without meaning to repeat their work.
//
// Threads: It has a constant and pure functions.
#pragma once

#include "operator/kube/object/object.h"

namespace penstock::resources {

// With the value "false", the resource does its work or fails.
inline constexpr const char* kAdoptAnnotation = "penstock.dev/adopt";

inline bool may_adopt_result(const kube::Json& resource) {
  return kube::annotation_of(resource, kAdoptAnnotation) != "false";
}

// Only adopted work completes without having started. This needs no field that an outdated CRD would prune.
inline bool is_adopted_result(const kube::Json& status) {
  return kube::text_at(status, "/startTime").empty() && !kube::text_at(status, "/completionTime").empty();
}

}  // namespace penstock::resources
