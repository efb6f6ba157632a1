// Declares what a change of each spec field can do. A test fails for a field of a CRD that has no row.
//
// Threads: It has constants and pure functions.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "operator/kube/object/object.h"

namespace penstock::api {

// kRestart restarts pods, and kMove copies replicas. kLoss deletes data, exposes it or leaves it behind.
enum class Effect : std::uint8_t { kNone, kRestart, kMove, kLoss };

struct FieldEffect {
  // These paths below spec are separated by spaces. A path that ends in "/*" includes all fields below it.
  std::string_view paths;
  Effect effect = Effect::kNone;  // This is the worst case.
  // This returns whether a change has the effect. Either value may be null. The function is null where only
  // the live cluster can tell, and cli/plan then predicts the effect.
  bool (*applies)(const kube::Json& before, const kube::Json& after) = nullptr;
  std::string_view consequence{};
};

struct Consequence {
  Effect effect;
  std::string text;
};

// Returns the consequences that follow from the two versions of a resource alone. `before` is null if the
// resource is created, and `after` if it is deleted.
std::vector<Consequence> consequences_of(const kube::Json& before, const kube::Json& after);

}  // namespace penstock::api
