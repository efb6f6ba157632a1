#include "operator/kube/object/conditions.h"

#include <nlohmann/json.hpp>

namespace penstock::kube {

std::string up_to(std::string text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  // Bytes that go on with a character begin with the bits 10.
  while (bytes_max > 0 && (static_cast<unsigned char>(text[bytes_max]) & 0xc0) == 0x80) --bytes_max;
  text.resize(bytes_max);
  return text;
}

void set_condition(Json& conditions, const Condition& condition, std::int64_t generation,
                   std::string_view now) {
  if (!conditions.is_array()) conditions = Json::array();
  Json* slot = nullptr;
  for (Json& one : conditions) {
    if (text_at(one, "/type") == condition.type) slot = &one;
  }
  if (slot == nullptr) {
    conditions.push_back(Json::object({{"type", condition.type}}));
    slot = &conditions.back();
  }
  if (text_at(*slot, "/status") != condition.status || !slot->contains("lastTransitionTime")) {
    (*slot)["lastTransitionTime"] = now;
  }
  (*slot)["status"] = condition.status;
  (*slot)["reason"] = condition.reason;
  (*slot)["message"] = up_to(condition.message, kConditionMessageMax);
  if (generation != kNoGeneration) (*slot)["observedGeneration"] = generation;
}

void remove_condition(Json& conditions, std::string_view type) {
  if (!conditions.is_array()) return;
  std::erase_if(conditions.get_ref<Json::array_t&>(),
                [&](const Json& one) { return text_at(one, "/type") == type; });
}

const Json& find_condition(const Json& object, std::string_view type) {
  static const Json kNone = Json::object();
  for (const Json& one : list_at(object, "/status/conditions")) {
    if (text_at(one, "/type") == type) return one;
  }
  return kNone;
}

bool is_condition_true(const Json& object, std::string_view type) {
  const Json& condition = find_condition(object, type);
  return text_at(condition, "/status") == "True" &&
         number_at(condition, "/observedGeneration", 0) == number_at(object, "/metadata/generation", 0);
}

}  // namespace penstock::kube
