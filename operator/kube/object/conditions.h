// Conditions as Kubernetes' API conventions have them: a list keyed by type, lastTransitionTime moving only
// when the status does.
//
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>

#include "operator/kube/object/object.h"

namespace penstock::kube {

struct Condition {
  std::string type;
  std::string status;  // "True", "False" or "Unknown".
  std::string reason;  // CamelCase; of our own kinds never empty.
  std::string message;
};

// Of conditions that do not say which generation they are about.
inline constexpr std::int64_t kNoGeneration = -1;

// What an API server takes for a message: our schemas allow as much.
inline constexpr std::size_t kConditionMessageMax = 32'768;

// At most so many bytes of the text, and no half of a character: an API server would store something else.
std::string up_to(std::string text, std::size_t bytes_max);

// Puts `condition` into `conditions` (a JSON array). `now`: RFC 3339.
void set_condition(Json& conditions, const Condition& condition, std::int64_t generation,
                   std::string_view now);

void remove_condition(Json& conditions, std::string_view type);

// The entry of a type in object.status.conditions, or an empty object.
const Json& find_condition(const Json& object, std::string_view type);

// True, and reported for the object's current generation, as `kubectl wait` means it.
bool is_condition_true(const Json& object, std::string_view type);

}  // namespace penstock::kube
