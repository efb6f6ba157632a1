#include "operator/topic/pending_deletion.h"

#include <string_view>

#include <fmt/format.h>

#include "kafka/own_topic_configs.h"
#include "kafka/topic_lifecycle.h"
#include "operator/resources/desired/desired.h"

namespace penstock::reconcile {
namespace {

std::string_view config_or_empty(const Configs& configs, std::string_view name) {
  const auto found = configs.find(std::string(name));
  return found == configs.end() ? std::string_view() : found->second;
}

}  // namespace

std::string contents_revision(const Configs& configs) {
  std::string traces;
  for (const std::string_view name :
       {kafka::kRestoreSourceConfig, kafka::kMirrorOriginConfig, kafka::kReadOnlyConfig}) {
    if (const std::string_view value = config_or_empty(configs, name); !value.empty())
      traces += fmt::format("{}={}\n", name, value);
  }
  return traces.empty() ? traces : resources::content_hash(traces);
}

DeletionDecision decide_deletion(const resources::DeletedTopic& mark, const TopicState* live,
                                 bool has_resource) {
  using enum DeletionDecision::Action;
  if (live == nullptr || live->id != mark.topic_id) return {kForget};
  if (!mark.is_waiting() && mark.state != resources::DeletedTopic::kDeleting) return {kForget};
  if (has_resource) return {kTakeBack};
  if (kafka::is_deletion_protected(live->configs)) return {kCancel, "it has deletion protection"};
  // This includes a stopped mirror, whose copy may be the last one and can be promoted at any moment.
  const std::string_view owner = config_or_empty(live->configs, kafka::kReadOnlyConfig);
  const auto state = kafka::lifecycle::state_of(owner, config_or_empty(mark.config, kafka::kReadOnlyConfig));
  if (!kafka::lifecycle::next(state, kafka::lifecycle::Event::kPrune)) {
    if (state == kafka::lifecycle::State::kRestoring) return {kCancel, "it is read-only for a restore"};
    return {kCancel, fmt::format("it belongs to the mirror {}", kafka::mirror_of_owner(owner))};
  }
  if (contents_revision(live->configs) != mark.contents_revision)
    return {kCancel, "it was restored or promoted after its KafkaTopic was last reconciled"};
  return {kDelete};
}

}  // namespace penstock::reconcile
