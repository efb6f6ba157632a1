// Restarts that people ask for, by the annotation with which `kubectl rollout restart` does it: on a
// StatefulSet, or on the KafkaCluster.
//
// It is no part of the pods' revision: an operator that knows nothing of it leaves the pods alone.
// Threads: values and pure functions.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "operator/kube/object/object.h"

namespace penstock::resources {

inline constexpr const char* kRestartedAtAnnotation = "kubectl.kubernetes.io/restartedAt";
// Of the plan (plan.h) that a StatefulSet has.
inline constexpr const char* kFormerRestarts = "formerRestarts";

// What was asked for of a pool.
struct Restarts {
  std::string last{};  // What its pods are to have as that annotation; empty: whatever they have.
  // Asked for under an operator that did nothing for it, so nobody waits for them any more. None: those that
  // are there are of that kind, and not written down yet. At most two.
  std::optional<std::set<std::string>> former{std::in_place};

  friend bool operator==(const Restarts&, const Restarts&) = default;
};

// `pod_template` and `plan`: of the StatefulSet.
Restarts read_restarts(const kube::Json& pod_template, const kube::Json& plan);

// `asked`: the KafkaCluster's annotation, or empty. The later one counts, so that taking one away restarts
// nobody. Text that is no time counts as later: whatever somebody writes restarts the brokers once.
Restarts next_restarts(const std::string& asked, const Restarts& live);

// Whether the pod was made before the last one. `last`: as of Restarts.
bool is_restart_due(const std::string& last, const kube::Json& pod);

}  // namespace penstock::resources
