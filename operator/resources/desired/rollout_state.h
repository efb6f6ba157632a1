// What the operator remembers about the pod templates of one StatefulSet, to verify and to revert a change.
//
// It is an annotation of the StatefulSet, so it is written atomically with the template.
// docs/adr/0033-canary-rollouts.md explains the design. Threads: These are plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "operator/kube/object/object.h"

namespace penstock::resources {

inline constexpr const char* kRolloutAnnotation = "penstock.dev/rollout";

struct RolloutState {
  struct Revert {
    std::string revision;      // The canary failed with this revision.
    std::string restarted_at;  // Another value requests another attempt.
    std::string config_map;    // The failed template mounts it.
    std::string reason;

    friend bool operator==(const Revert&, const Revert&) = default;
  };

  struct Template {
    std::string revision;
    std::string config_map;
    std::string properties_hash;  // This covers server.properties, and outlives the ConfigMap.

    friend bool operator==(const Template&, const Template&) = default;
  };

  Template previous{};  // A change to the spec of this template is a rollback.
  // Pods of these revisions are suspect, because their rollout failed or was rolled back.
  std::set<std::string> abandoned{};
  bool needs_canary = false;
  std::string last_good{};         // This is the template to revert to, as JSON, until the canary has passed.
  bool has_run_new_image = false;  // A pod has run another image than that of `last_good`.
  std::int64_t failing_since_ms = -1;
  std::optional<Revert> reverted{};

  // Returns the default state if there is no StatefulSet, or if its annotation is missing or invalid.
  static RolloutState of(const kube::Json& stateful_set);
  std::string to_text() const;

  friend bool operator==(const RolloutState&, const RolloutState&) = default;
};

// The argument is a pod or a pod template.
std::string revision_of(const kube::Json& pod);

}  // namespace penstock::resources
