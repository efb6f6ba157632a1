#include "operator/resources/desired/rollout_state.h"

#include <nlohmann/json.hpp>

#include "operator/resources/desired/desired.h"

namespace penstock::resources {

RolloutState RolloutState::of(const Json& stateful_set) {
  const auto parsed = kube::parse_json(kube::annotation_of(stateful_set, kRolloutAnnotation));
  if (!parsed) return {};
  const Json& json = *parsed;
  RolloutState state{.previous = {kube::text_at(json, "/previous"), kube::text_at(json, "/previousConfigMap"),
                                  kube::text_at(json, "/previousProperties")},
                     .needs_canary = kube::flag_at(json, "/needsCanary"),
                     .has_run_new_image = kube::flag_at(json, "/hasRunNewImage"),
                     .failing_since_ms = kube::number_at(json, "/failingSinceMs", -1)};
  for (const Json& revision : kube::list_at(json, "/abandoned")) {
    if (revision.is_string()) state.abandoned.insert(revision.get<std::string>());
  }
  if (const Json& good = kube::object_at(json, "/lastGood"); !good.empty()) state.last_good = good.dump();
  if (const Json& revert = kube::object_at(json, "/reverted"); !revert.empty() && !state.last_good.empty()) {
    state.reverted = {kube::text_at(revert, "/revision"), kube::text_at(revert, "/restartedAt"),
                      kube::text_at(revert, "/configMap"), kube::text_at(revert, "/reason")};
  }
  return state;
}

std::string RolloutState::to_text() const {
  Json json = {{"previous", previous.revision}};
  if (!previous.config_map.empty()) json["previousConfigMap"] = previous.config_map;
  if (!previous.properties_hash.empty()) json["previousProperties"] = previous.properties_hash;
  if (!abandoned.empty()) json["abandoned"] = abandoned;
  if (needs_canary) json["needsCanary"] = true;
  if (has_run_new_image) json["hasRunNewImage"] = true;
  if (failing_since_ms >= 0) json["failingSinceMs"] = failing_since_ms;
  if (!last_good.empty()) json["lastGood"] = Json::parse(last_good);
  if (reverted) {
    json["reverted"] = {{"revision", reverted->revision},
                        {"restartedAt", reverted->restarted_at},
                        {"configMap", reverted->config_map},
                        {"reason", reverted->reason}};
  }
  return json.dump();
}

std::string revision_of(const Json& pod) { return kube::annotation_of(pod, kPodRevisionAnnotation); }

}  // namespace penstock::resources
